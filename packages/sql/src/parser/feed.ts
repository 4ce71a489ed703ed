/** Productions for topics, consumer groups, named streams and `subscribe`. They reserve no word. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type * as ast from '../ast/feed.ts';
import type { CreateDatabase } from '../ast/admin.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLegacyTopic } from './database.ts';
import { parseExpression } from './expression.ts';
import { parseIfExists, parseIfNotExists } from './name.ts';
import { parseName, parseTableName } from './name.ts';
import { parseSelectStatement } from './select.ts';

/**
 * createTopic ::= ifNotExists name ('as' (union | 'stable' tableName ('where' expression)? |
 * 'database' name) | option*)
 */
export function parseCreateTopic(cursor: Cursor, start: number): ast.CreateTopic | CreateDatabase {
  const ifNotExists = parseIfNotExists(cursor);
  const quoted = cursor.kind === TokenKind.QUOTED_NAME;
  const name = parseName(cursor, 'a topic name');
  if (cursor.atWord('with') || cursor.atWord('only'))
    throw unsupported(`${cursor.text().toLowerCase()} meta`, 'topics deliver rows only');
  if (!cursor.optionalKeyword('as'))
    return parseLegacyTopic(cursor, { ifNotExists, name, quoted, start });
  const source = parseTopicSource(cursor);
  return { kind: 'createTopic', ifNotExists, name, source, start, end: cursor.previousEnd };
}

function parseTopicSource(cursor: Cursor): ast.TopicSource {
  if (cursor.optionalKeyword('database'))
    return { what: 'database', db: parseName(cursor, 'a database name') };
  if (!cursor.optionalKeyword('stable'))
    return { what: 'select', select: parseSelectStatement(cursor) };
  const table = parseTableName(cursor);
  const where = cursor.optionalKeyword('where') ? parseExpression(cursor) : undefined;
  return { what: 'stable', table, where };
}

/** dropTopic ::= ifExists 'force'? name */
export function parseDropTopic(cursor: Cursor, start: number): ast.DropTopic {
  const ifExists = parseIfExists(cursor);
  const isForced = parseForce(cursor);
  const name = parseName(cursor, 'a topic name');
  return { kind: 'dropTopic', ifExists, isForced, name, start, end: cursor.previousEnd };
}

/** dropConsumerGroup ::= 'group' ifExists 'force'? (name | STRING) 'on' name */
export function parseDropConsumerGroup(cursor: Cursor, start: number): ast.DropConsumerGroup {
  cursor.expectKeyword('group');
  const ifExists = parseIfExists(cursor);
  const isForced = parseForce(cursor);
  // Clients choose group ids, so they are case-sensitive.
  const written = cursor.kind === TokenKind.ID ? cursor.text() : undefined;
  const quoted = cursor.kind === TokenKind.STRING ? cursor.stringValue() : undefined;
  if ((written ?? quoted) !== undefined) cursor.next();
  const group = written ?? quoted ?? parseName(cursor, 'a consumer group');
  cursor.expectWord('on');
  const topic = parseName(cursor, 'a topic name');
  const end = cursor.previousEnd;
  return { kind: 'dropConsumerGroup', ifExists, isForced, group, topic, start, end };
}

/** A topic or group may be called `force`. */
function parseForce(cursor: Cursor): boolean {
  if (!cursor.atWord('force')) return false;
  const { kind, word } = cursor.peek();
  if (kind === TokenKind.END || kind === TokenKind.SEMICOLON || word === 'on') return false;
  cursor.next();
  return true;
}

/** subscribe ::= 'subscribe' ('topic' name ('from' ('earliest' | 'latest'))? | union) */
export function parseSubscribe(cursor: Cursor): ast.Subscribe {
  const { start } = cursor;
  cursor.next();
  if (!cursor.optionalKeyword('topic')) {
    if (!cursor.atKeyword('select')) cursor.fail('topic or select');
    const source = { select: parseSelectStatement(cursor) };
    return { kind: 'subscribe', source, from: 'latest', start, end: cursor.previousEnd };
  }
  const source = { topic: parseName(cursor, 'a topic name') };
  const from = cursor.optionalKeyword('from')
    ? parseChoice(cursor, ['earliest', 'latest'])
    : 'latest';
  return { kind: 'subscribe', source, from, start, end: cursor.previousEnd };
}

/** dropStream ::= ifExists name */
export function parseDropStream(cursor: Cursor, start: number): ast.DropStream {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, 'a stream name');
  return { kind: 'dropStream', ifExists, name, start, end: cursor.previousEnd };
}

/** recalculate ::= 'recalculate' ('stream' | 'tsma') tableName 'from' expression ('to' expression)? */
export function parseRecalculate(cursor: Cursor): ast.Recalculate {
  const { start } = cursor;
  cursor.expectWord('recalculate');
  const what = parseChoice(cursor, ['stream', 'tsma']);
  const target = parseTableName(cursor);
  cursor.expectKeyword('from');
  const from = parseExpression(cursor);
  const to = cursor.optionalWord('to') ? parseExpression(cursor) : undefined;
  return { kind: 'recalculate', what, target, from, to, start, end: cursor.previousEnd };
}

/** One of these words, in any case. */
export function parseChoice<const Word extends string>(
  cursor: Cursor,
  words: readonly Word[],
): Word {
  const text = cursor.text().toLowerCase();
  const word = words.find((one) => one === text);
  if (word === undefined) return cursor.fail(`${words.slice(0, -1).join(', ')} or ${words.at(-1)}`);
  cursor.next();
  return word;
}

/** The error for a clause of TDengine 3 that is refused. */
export function unsupported(option: string, reason: string): TaosError {
  return new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `${option} is not supported: ${reason}`,
  });
}
