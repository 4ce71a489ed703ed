/** Productions for topics, consumer groups, named streams and `subscribe`. They reserve no word. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type * as ast from '../ast/feed.ts';
import type { CreateDatabase } from '../ast/admin.ts';
import type { CreateStream, StreamClauses } from '../ast/table.ts';
import { millisecondsOf } from '../lexer/duration.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLegacyTopic } from './database.ts';
import { parseDuration } from './duration.ts';
import { parseExpression } from './expression.ts';
import { parseColumnList, parseIfExists, parseIfNotExists } from './name.ts';
import { parseName, parseNewTableName, parseTableName } from './name.ts';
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

/** createStream ::= ifNotExists name streamOption* 'into' tableName (columns ('tags' columns)?)? 'as' union */
export function parseCreateStream(cursor: Cursor, start: number): CreateStream {
  const ifNotExists = parseIfNotExists(cursor);
  let options: StreamClauses = { name: parseName(cursor, 'a stream name'), fillsHistory: false };
  while (!cursor.optionalKeyword('into')) options = { ...options, ...parseStreamOption(cursor) };
  const table = parseNewTableName(cursor);
  const columns = cursor.kind === TokenKind.LEFT_PAREN ? parseColumnList(cursor) : undefined;
  if (columns === undefined && cursor.atKeyword('tags'))
    throw unsupported(
      'tags',
      'with partition by tbname, the results have the tags of their source',
    );
  const tags = cursor.optionalKeyword('tags') ? parseColumnList(cursor) : undefined;
  if (cursor.atWord('subtable'))
    throw unsupported('subtable', 'subtables are named <result table>_<source table>');
  cursor.expectKeyword('as');
  const select = parseSelectStatement(cursor);
  const end = cursor.previousEnd;
  return { kind: 'createStream', ifNotExists, table, columns, tags, select, options, start, end };
}

/**
 * streamOption ::= 'trigger' 'window_close' | 'watermark' duration | 'fill_history' (0 | 1)
 * 'async'? | 'ignore' ('expired' | 'update') 0
 */
function parseStreamOption(cursor: Cursor): Partial<StreamClauses> {
  const { start } = cursor;
  switch (
    parseChoice(cursor, ['trigger', 'watermark', 'fill_history', 'ignore', 'delete_mark', 'into'])
  ) {
    case 'trigger': {
      const mode = parseChoice(cursor, [
        'window_close',
        'at_once',
        'max_delay',
        'force_window_close',
        'continuous_window_close',
      ]);
      if (mode === 'window_close') return {};
      throw unsupported(
        `trigger ${mode}`,
        'a window is written when it closes: use trigger window_close',
      );
    }
    case 'watermark': {
      const watermarkMs = millisecondsOf(parseDuration(cursor));
      if (!Number.isSafeInteger(watermarkMs))
        cursor.failAt(start, 'a watermark from milliseconds to weeks');
      return { watermarkMs: watermarkMs! };
    }
    case 'fill_history': {
      const fillsHistory = parseChoice(cursor, ['0', '1']) === '1';
      if (fillsHistory && cursor.atWord('async')) cursor.next();
      return { fillsHistory };
    }
    case 'ignore': {
      const what = parseChoice(cursor, ['expired', 'update']);
      if (parseChoice(cursor, ['0', '1']) === '0') return {};
      throw unsupported(`ignore ${what} 1`, 'late and updated rows always correct their windows');
    }
    default:
      throw unsupported('delete_mark', 'a stream keeps no window state');
  }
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

function parseChoice<const Word extends string>(cursor: Cursor, words: readonly Word[]): Word {
  const text = cursor.text().toLowerCase();
  const word = words.find((one) => one === text);
  if (word === undefined) return cursor.fail(`${words.slice(0, -1).join(', ')} or ${words.at(-1)}`);
  cursor.next();
  return word;
}

function unsupported(option: string, reason: string): TaosError {
  return new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `${option} is not supported: ${reason}`,
  });
}
