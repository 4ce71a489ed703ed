/** Productions for alert rules. They reserve no word. */
import type * as ast from '../ast/alert.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration } from './duration.ts';
import { parseExpression } from './expression.ts';
import { parseIfExists, parseIfNotExists, parseName, parseTableName } from './name.ts';
import { parseSelectStatement } from './select.ts';

/** The names that Alertmanager accepts, without those that Prometheus reserves. */
const PAIR_NAME = /^(?!__)[a-z_]\w*$/i;

/**
 * createAlert ::= ifNotExists name 'every' duration ('for' duration)? ('labels' pairs)?
 * ('annotations' pairs)? ('notify' name (',' name)*)? 'as' (union | noData)
 */
export function parseCreateAlert(cursor: Cursor, start: number): ast.CreateAlert {
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'an alert name');
  cursor.expectWord('every');
  const every = parseDuration(cursor);
  const pendingFor = cursor.optionalKeyword('for') ? parseDuration(cursor) : undefined;
  const labels = cursor.optionalWord('labels') ? parsePairs(cursor) : [];
  const annotations = cursor.optionalWord('annotations') ? parsePairs(cursor) : [];
  const targets = cursor.optionalWord('notify')
    ? cursor.list((at) => parseName(at, 'a target name'))
    : [];
  if (!cursor.optionalKeyword('as'))
    cursor.fail('for, labels, annotations, notify or as, in this order');
  const source: ast.AlertSource = cursor.optionalWord('no')
    ? parseNoData(cursor)
    : { what: 'select', select: parseSelectStatement(cursor) };
  const clauses = { every, pendingFor, labels, annotations, targets, source };
  return { kind: 'createAlert', ifNotExists, name, ...clauses, start, end: cursor.previousEnd };
}

/** noData ::= 'no' 'data' 'from' tableName ('where' expression)? 'for' duration */
function parseNoData(cursor: Cursor): ast.NoDataSource {
  cursor.expectWord('data');
  cursor.expectKeyword('from');
  const table = parseTableName(cursor);
  const where = cursor.optionalKeyword('where')
    ? { start: cursor.start, condition: parseExpression(cursor), end: cursor.previousEnd }
    : undefined;
  cursor.expectKeyword('for');
  return { what: 'noData', table, where, silence: parseDuration(cursor) };
}

/** pairs ::= '(' word STRING (',' word STRING)* ')' — any word is accepted, even a keyword */
function parsePairs(cursor: Cursor): ast.AlertPair[] {
  const names = new Set<string>();
  return cursor.listInParens(() => {
    const name = cursor.text();
    if (!PAIR_NAME.test(name))
      cursor.fail('a name of ASCII letters, digits and _ that does not begin with __');
    if (names.has(name)) cursor.fail('a name that is not in the list yet');
    names.add(name);
    cursor.next();
    if (cursor.kind !== TokenKind.STRING) cursor.fail(`the value of ${name} as a string`);
    const value = cursor.stringValue();
    cursor.next();
    return { name, value };
  });
}

/** alterAlert ::= ('pause' | 'resume') 'alert' name */
export function parseAlterAlert(cursor: Cursor): ast.AlterAlert {
  const { start } = cursor;
  const isPaused = cursor.atWord('pause');
  cursor.next();
  cursor.expectWord('alert');
  const name = parseName(cursor, 'an alert name');
  return { kind: 'alterAlert', name, isPaused, start, end: cursor.previousEnd };
}

/** dropAlert ::= ifExists name */
export function parseDropAlert(cursor: Cursor, start: number): ast.DropAlert {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, 'an alert name');
  return { kind: 'dropAlert', ifExists, name, start, end: cursor.previousEnd };
}
