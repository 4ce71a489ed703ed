/** Productions for rollups. They reserve no word. */
import type * as ast from '../ast/rollup.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration } from './duration.ts';
import { parseIfExists, parseIfNotExists, parseName, parseSigned, parseTableName } from './name.ts';
import { parseKeepDays } from './table-options.ts';

/**
 * createRollup ::= 'recursive'? 'tsma' ifNotExists name 'on' tableName functions? 'interval' '('
 * duration ')' ('keep' days)? ('since' signed)? from?
 */
export function parseCreateRollup(cursor: Cursor, start: number): ast.CreateRollup {
  const isRecursive = cursor.optionalWord('recursive');
  cursor.expectWord('tsma');
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'a name for the rollup');
  if (cursor.kind === TokenKind.DOT) cursor.fail('on (a rollup is in the database of its table)');
  cursor.expectWord('on');
  const on = parseTableName(cursor);
  if (isRecursive && cursor.atWord('function'))
    cursor.fail('interval (a recursive rollup has the functions of its base)');
  const functions = isRecursive ? undefined : parseFunctions(cursor);
  cursor.expectKeyword('interval');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const { amount, unit } = parseDuration(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ') (the windows of a rollup have no offset)');
  const keep = cursor.optionalKeyword('keep') ? parseKeepDays(cursor) : undefined;
  const since = cursor.optionalWord('since') ? parseSigned(cursor) : undefined;
  const from = parseFrom(cursor);
  const end = cursor.previousEnd;
  return {
    kind: 'createRollup',
    ifNotExists,
    name,
    on,
    functions,
    interval: { amount, unit },
    keep,
    since,
    ...from,
    start,
    end,
  };
}

/** functions ::= 'function' '(' function from? (',' function from?)* ')' */
function parseFunctions(cursor: Cursor): ast.RollupFunction[] {
  if (!cursor.optionalWord('function'))
    cursor.fail('function(…) (to build on a rollup, write create recursive tsma)');
  return cursor.listInParens(() => ({ ...parseFunction(cursor), ...parseFrom(cursor) }));
}

/** from ::= 'from' signed */
function parseFrom(cursor: Cursor): { readonly from?: number } {
  return cursor.optionalKeyword('from') ? { from: parseSigned(cursor) } : {};
}

/** function ::= name '(' ('*' | name) ')' */
function parseFunction(cursor: Cursor): ast.RollupFunction {
  const name = parseName(cursor, 'a function such as avg(v)');
  cursor.expect(TokenKind.LEFT_PAREN, '( (a rollup lists functions such as avg(v))');
  const column = cursor.optional(TokenKind.STAR) ? undefined : parseName(cursor, 'a column name');
  cursor.expect(TokenKind.RIGHT_PAREN, ') (a function of a rollup takes one plain column)');
  return { name, column };
}

/** alterRollup ::= tableName ('keep' days | 'add' 'function' (function | '(' function (',' function)* ')')) */
export function parseAlterRollup(cursor: Cursor, start: number): ast.AlterRollup {
  const rollup = parseTableName(cursor);
  const change = parseChange(cursor);
  return { kind: 'alterRollup', rollup, change, start, end: cursor.previousEnd };
}

function parseChange(cursor: Cursor): ast.AlterRollup['change'] {
  if (cursor.optionalKeyword('keep')) return { kind: 'keep', days: parseKeepDays(cursor) };
  if (!cursor.optionalKeyword('add')) cursor.fail('keep or add function');
  cursor.expectWord('function');
  const isList = cursor.kind === TokenKind.LEFT_PAREN;
  const functions = isList ? cursor.listInParens(parseFunction) : [parseFunction(cursor)];
  return { kind: 'addFunctions', functions };
}

/** dropRollup ::= ifExists tableName */
export function parseDropRollup(cursor: Cursor, start: number): ast.DropRollup {
  const ifExists = parseIfExists(cursor);
  const rollup = parseTableName(cursor);
  return { kind: 'dropRollup', ifExists, rollup, start, end: cursor.previousEnd };
}
