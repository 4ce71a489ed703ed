/** Productions for inflows. They reserve no word. */
import type * as ast from '../ast/inflow.ts';
import type { Cursor } from './cursor.ts';
import { parseIfExists, parseName } from './name.ts';
import { parsePipeNaming } from './transfer.ts';

/** alterInflow ::= ('pause' | 'resume') 'inflow' name */
export function parseAlterInflow(cursor: Cursor): ast.AlterInflow {
  const { start } = cursor;
  const isPaused = cursor.atWord('pause');
  cursor.next();
  cursor.expectWord('inflow');
  const name = parseName(cursor, 'an inflow name');
  return { kind: 'alterInflow', name, isPaused, start, end: cursor.previousEnd };
}

/** dropInflow ::= ifExists name */
export function parseDropInflow(cursor: Cursor, start: number): ast.DropInflow {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, 'an inflow name');
  return { kind: 'dropInflow', ifExists, name, start, end: cursor.previousEnd };
}

/** inflowClause ::= 'inflow' 'into' name pipeNaming */
export function parseInflowClause(cursor: Cursor): ast.InflowClause {
  cursor.expectWord('inflow');
  cursor.expectKeyword('into');
  const db = parseName(cursor, 'a database name');
  return { db, ...parsePipeNaming(cursor) };
}
