/** Productions for pipes, and those that sources share with them. They reserve no word. */
import { invalidOperation } from '@tdnode/common';
import type * as ast from '../ast/transfer.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseIfExists, parseIfNotExists, parseName, parseSigned, parseTableName } from './name.ts';

const KINDS = ['source', 'pipe'] as const;

/** Consumes `source` or `pipe`, if it is next. */
export function optionalTransferKind(cursor: Cursor): ast.TransferKind | undefined {
  return KINDS.find((word) => cursor.optionalWord(word));
}

/**
 * createPipe ::= ifNotExists name 'from' copied 'to' name ('.' name)? pipeNaming ('with'
 * 'deletes')? ('rate' signed)?
 */
export function parseCreatePipe(cursor: Cursor, start: number): ast.CreatePipe {
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'a pipe name');
  cursor.expectKeyword('from');
  const source = parseCopied(cursor);
  cursor.expectWord('to');
  const target = parseName(cursor, 'the name of a pipeTarget');
  const targetDb = cursor.optional(TokenKind.DOT)
    ? parseName(cursor, 'a database name')
    : undefined;
  const { tag, prefix } = parsePipeNaming(cursor);
  const withDeletes = cursor.optionalWord('with');
  if (withDeletes) cursor.expectWord('deletes');
  const rateKiB = cursor.optionalWord('rate') ? parseSigned(cursor) : undefined;
  if (cursor.kind !== TokenKind.END && cursor.kind !== TokenKind.SEMICOLON)
    cursor.fail('tag, prefix, with deletes or rate, in this order');
  const clauses = { source, target, targetDb, tag, prefix, withDeletes, rateKiB };
  return { kind: 'createPipe', ifNotExists, name, ...clauses, start, end: cursor.previousEnd };
}

/** copied ::= 'database' name | 'stable' tableName */
function parseCopied(cursor: Cursor): ast.CreatePipe['source'] {
  if (cursor.optionalKeyword('stable')) return { what: 'stable', table: parseTableName(cursor) };
  if (!cursor.optionalKeyword('database')) cursor.fail('database or stable');
  return { what: 'database', db: parseName(cursor, 'a database name') };
}

/** pipeNaming ::= ('tag' name STRING)? ('prefix' STRING)? */
export function parsePipeNaming(cursor: Cursor): Pick<ast.CreatePipe, 'tag' | 'prefix'> {
  const tag = cursor.optionalKeyword('tag') ? parsePipeTag(cursor) : undefined;
  const prefix = cursor.optionalWord('prefix') ? parseString(cursor, 'the prefix') : undefined;
  return { tag, prefix };
}

function parsePipeTag(cursor: Cursor): ast.CreatePipe['tag'] {
  const isQuoted = cursor.kind === TokenKind.QUOTED_NAME;
  const name = parseName(cursor, 'a tag name');
  if (!isQuoted && !isIdentifier(name)) throw invalidOperation('invalid tag name', name);
  return { name, value: parseString(cursor, `the value of ${name}`) };
}

function parseString(cursor: Cursor, what: string): string {
  if (cursor.kind !== TokenKind.STRING) cursor.fail(`${what} as a string`);
  const value = cursor.stringValue();
  cursor.next();
  return value;
}

/** checkPipe ::= 'check' 'pipe' name | 'repair' 'pipe' name repair */
export function parseCheckPipe(cursor: Cursor): ast.CheckPipe {
  const { start } = cursor;
  const repairs = cursor.atWord('repair');
  cursor.next();
  cursor.expectWord('pipe');
  const name = parseName(cursor, 'a pipe name');
  const repair = repairs ? parseRepair(cursor) : undefined;
  return { kind: 'checkPipe', name, repair, start, end: cursor.previousEnd };
}

/** repair ::= ('with' 'deletes' | 'from' 'target')? */
function parseRepair(cursor: Cursor): ast.CheckPipe['repair'] {
  if (cursor.optionalWord('with')) {
    cursor.expectWord('deletes');
    return 'mirror';
  }
  if (cursor.optionalKeyword('from')) {
    cursor.expectWord('target');
    return 'refill';
  }
  return 'overwrite';
}

/** alterTransfer ::= ('pause' | 'resume') ('source' | 'pipe') name */
export function parseAlterTransfer(cursor: Cursor): ast.AlterTransfer {
  const { start } = cursor;
  const isPaused = cursor.atWord('pause');
  cursor.next();
  const what = optionalTransferKind(cursor) ?? cursor.fail('alert, inflow, source or pipe');
  const name = parseName(cursor, `a ${what} name`);
  return { kind: 'alterTransfer', what, name, isPaused, start, end: cursor.previousEnd };
}

/** dropTransfer ::= ifExists name ('keep' 'session')? */
export function parseDropTransfer(
  cursor: Cursor,
  start: number,
  what: ast.TransferKind,
): ast.DropTransfer {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, `a ${what} name`);
  const keepsSession = what === 'source' && cursor.optionalKeyword('keep');
  if (keepsSession) cursor.expectKeyword('session');
  return {
    kind: 'dropTransfer',
    what,
    ifExists,
    name,
    keepsSession,
    start,
    end: cursor.previousEnd,
  };
}
