/** Productions for undrop, undo, backup, restore, split, balance and trim. They reserve no word. */
import type * as ast from '../ast/operations.ts';
import type { Span } from '../ast/span.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseId } from './cluster.ts';
import {
  optionalDroppedKeyword,
  parseLiteral,
  parseName,
  parseNewTableName,
  parseTableName,
} from './name.ts';
import { atDuration, parseKeep } from './option-durations.ts';

type Production = (cursor: Cursor, start: number) => ast.OperationStatement;

const productions: ReadonlyMap<string, Production> = new Map<string, Production>([
  ['undrop', parseUndrop],
  ['undo', parseUndo],
  ['purge', parsePurge],
  ['backup', parseBackup],
  ['verify', parseVerify],
  ['restore', parseRestore],
  ['split', parseSplit],
  ['balance', parseBalance],
  ['trim', parseTrim],
]);

/**
 * operation ::= undrop | undo | purge | backup | verify | restore | split | balance | trim — undefined
 * if another word comes first
 */
export function parseOperation(cursor: Cursor): ast.OperationStatement | undefined {
  const { start, kind } = cursor;
  const parse = kind === TokenKind.ID ? productions.get(cursor.text().toLowerCase()) : undefined;
  if (parse === undefined) return undefined;
  cursor.next();
  return parse(cursor, start);
}

/** trim ::= 'trim' 'database' name */
function parseTrim(cursor: Cursor, start: number): ast.TrimDatabase {
  cursor.expectKeyword('database');
  return { kind: 'trimDatabase', name: parseDatabaseName(cursor), start, end: cursor.previousEnd };
}

/** explainBalance ::= 'explain' 'balance' ('database' name)? */
export function parseExplainBalance(cursor: Cursor, start: number): ast.ExplainBalance {
  cursor.expectWord('balance');
  const name = cursor.optionalKeyword('database') ? parseDatabaseName(cursor) : undefined;
  return { kind: 'explainBalance', name, start, end: cursor.previousEnd };
}

/** undrop ::= 'undrop' droppedObject ('as' name)? */
function parseUndrop(cursor: Cursor, start: number): ast.Undrop {
  const object = parseDropped(cursor, 'database, stable, table or tsma');
  const from = cursor.start;
  const newName = parseNewName(cursor, object);
  if (newName?.db !== undefined) cursor.failAt(from, 'a new name without a database');
  return { kind: 'undrop', object, newName: newName?.name, start, end: cursor.previousEnd };
}

/** undo ::= 'undo' 'change'? (INTEGER | 'last') ('into' tableName | 'as' name)? */
export function parseUndo(cursor: Cursor, start: number): ast.Undo {
  optionalDroppedKeyword(cursor, 'change');
  const id = cursor.optionalWord('last') ? 'last' : parseChangeId(cursor);
  const table = cursor.optionalKeyword('into') ? parseNewTableName(cursor) : undefined;
  const into = table && { db: table.db, name: table.name };
  const isRenamed = into === undefined && cursor.optionalKeyword('as');
  const newName = isRenamed ? parseName(cursor, 'a column or tag name') : undefined;
  return { kind: 'undo', id, into, newName, start, end: cursor.previousEnd };
}

function parseChangeId(cursor: Cursor): number {
  if (cursor.kind !== TokenKind.INTEGER || !Number.isSafeInteger(Number(cursor.text())))
    cursor.fail('the id of a change, as in show dropped');
  return Number(parseId(cursor));
}

/** purge ::= 'purge' ('dropped' | 'change' INTEGER | droppedObject) */
function parsePurge(cursor: Cursor, start: number): ast.Purge | ast.PurgeChange {
  if (optionalDroppedKeyword(cursor, 'change'))
    return { kind: 'purgeChange', id: parseChangeId(cursor), start, end: cursor.previousEnd };
  const isAll = cursor.optionalWord('dropped');
  const object = isAll
    ? undefined
    : parseDropped(cursor, 'dropped, change, database, stable, table or tsma');
  return { kind: 'purge', object, start, end: cursor.previousEnd };
}

/** backup ::= 'backup' ('cluster' | 'database' name) 'async'? */
function parseBackup(cursor: Cursor, start: number): ast.Backup {
  const isCluster = cursor.optionalKeyword('cluster');
  if (!isCluster && !cursor.optionalKeyword('database')) cursor.fail('database or cluster');
  const db = isCluster ? undefined : parseDatabaseName(cursor);
  return { kind: 'backup', db, ...parseJobEnd(cursor, start) };
}

/** verify ::= 'verify' 'backup' STRING? 'async'? */
function parseVerify(cursor: Cursor, start: number): ast.VerifyBackup {
  cursor.expectWord('backup');
  const backupId = cursor.kind === TokenKind.STRING ? parseBackupId(cursor) : undefined;
  return { kind: 'verifyBackup', backupId, ...parseJobEnd(cursor, start) };
}

/** restore ::= 'restore' restored ('from' STRING)? ('until' (STRING | INTEGER))? ('keep' days)? ('with' 'grants')? 'async'? */
function parseRestore(cursor: Cursor, start: number): ast.Restore {
  const { object, newName } = parseRestored(cursor);
  const backupId = cursor.optionalKeyword('from') ? parseBackupId(cursor) : undefined;
  const hasTime = cursor.optionalWord('until');
  if (hasTime && cursor.kind !== TokenKind.STRING && cursor.kind !== TokenKind.INTEGER)
    cursor.fail('a time in quotes');
  const until = hasTime ? parseLiteral(cursor) : undefined;
  const takesKeep = object?.what !== 'vgroup' && object?.what !== 'users';
  const keep =
    takesKeep && cursor.optionalKeyword('keep') ? { keep: parseRestoredKeep(cursor) } : {};
  // Restored users bring their own grants, and a vgroup's tables have kept theirs.
  const withGrants = object !== undefined && takesKeep && cursor.optionalWord('with');
  if (withGrants) cursor.expectKeyword('grants');
  return {
    kind: 'restore',
    object,
    newName,
    backupId,
    until,
    ...keep,
    ...(withGrants && { withGrants }),
    ...parseJobEnd(cursor, start),
  };
}

/** restored ::= 'cluster' | 'users' | 'vgroup' INTEGER | object ('as' tableName)? */
function parseRestored(cursor: Cursor): Pick<ast.Restore, 'object' | 'newName'> {
  if (cursor.optionalKeyword('cluster')) return { object: undefined, newName: undefined };
  if (cursor.optionalKeyword('users')) return { object: { what: 'users' }, newName: undefined };
  if (cursor.optionalWord('vgroup'))
    return { object: { what: 'vgroup', vgId: Number(parseId(cursor)) }, newName: undefined };
  const object = parseObject(cursor, 'cluster, users, vgroup, database, stable or table');
  return { object, newName: parseNewName(cursor, object) };
}

/** split ::= 'split' 'vgroup' INTEGER 'async'? */
function parseSplit(cursor: Cursor, start: number): ast.SplitVgroup {
  cursor.expectWord('vgroup');
  return { kind: 'splitVgroup', vgId: Number(parseId(cursor)), ...parseJobEnd(cursor, start) };
}

/** balance ::= 'balance' 'database' name 'async'? */
function parseBalance(cursor: Cursor, start: number): ast.BalanceDatabase {
  cursor.expectKeyword('database');
  return {
    kind: 'balanceDatabase',
    name: parseDatabaseName(cursor),
    ...parseJobEnd(cursor, start),
  };
}

/** object ::= 'database' name | ('table' | 'stable') tableName */
function parseObject(cursor: Cursor, expected: string): ast.DataObject {
  if (cursor.optionalKeyword('database'))
    return { what: 'database', name: parseDatabaseName(cursor) };
  const what = cursor.optionalKeyword('stable') ? 'stable' : 'table';
  if (what === 'table' && !cursor.optionalKeyword('table')) cursor.fail(expected);
  const { db, name } = parseTableName(cursor);
  return { what, db, name };
}

/** droppedObject ::= object | 'tsma' tableName */
function parseDropped(cursor: Cursor, expected: string): ast.DataObject {
  if (!cursor.optionalWord('tsma')) return parseObject(cursor, expected);
  const { db, name } = parseTableName(cursor);
  return { what: 'tsma', db, name };
}

function parseNewName(cursor: Cursor, { what }: ast.DataObject): ast.Restore['newName'] {
  if (!cursor.optionalKeyword('as')) return undefined;
  const from = cursor.start;
  const { db, name } = parseNewTableName(cursor);
  if (what === 'database' && db !== undefined) cursor.failAt(from, 'a database name');
  return { db, name };
}

function parseDatabaseName(cursor: Cursor): string {
  return parseName(cursor, 'a database name');
}

function parseRestoredKeep(cursor: Cursor): number {
  if (cursor.kind !== TokenKind.INTEGER && !atDuration(cursor)) cursor.fail('a number of days');
  return Number(parseKeep(cursor).text);
}

function parseBackupId(cursor: Cursor): string {
  if (cursor.kind !== TokenKind.STRING) cursor.fail('the id of a backup in quotes');
  return parseLiteral(cursor).text;
}

function parseJobEnd(cursor: Cursor, start: number): Span & { readonly isAsync: boolean } {
  return { isAsync: cursor.optionalWord('async'), start, end: cursor.previousEnd };
}
