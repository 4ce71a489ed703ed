/**
 * Builds the records for lists that grow with the number of tables. A batch may have any size, but
 * each of its records must fit into a WAL record, so such a list is spread over many.
 */
import { inPieces } from '@tdnode/common';
import type { DroppedTable, RecordOf, SdbRecord } from '@tdnode/contracts';
import type { NamedTable } from '../pages/table-list.ts';
import { encodeTableRows } from './table-rows.ts';

/** The most tables that a record lists with their names: about 2 MiB with the longest names. */
export const TABLES_PER_RECORD = 10_000;
/** The most uids in a record: 4 MiB. */
const UIDS_PER_RECORD = 500_000;

/** The records that add tables which their vnodes already have. */
export function putTablesRecords(
  db: string,
  tables: readonly NamedTable[],
): RecordOf<'putTables'>[] {
  return inPieces(tables, TABLES_PER_RECORD).map((piece) => ({
    kind: 'putTables',
    db,
    rows: encodeTableRows((add) => piece.forEach(add)),
  }));
}

/** The records that drop tables for good. */
export function dropTablesRecords(db: string, all: readonly DroppedTable[]): SdbRecord[] {
  return inPieces(all, TABLES_PER_RECORD).map((tables) => ({ kind: 'dropTables', db, tables }));
}

/** The records that move tables to another vgroup. */
export function moveTablesRecords(move: Omit<RecordOf<'moveTables'>, 'kind'>): SdbRecord[] {
  return inPieces(move.uids, UIDS_PER_RECORD).map((uids) => ({
    ...move,
    kind: 'moveTables',
    uids,
  }));
}

/** The records that replace a vgroup's queue of changes. */
export function setChangesRecords(queue: Omit<RecordOf<'setChanges'>, 'kind'>): SdbRecord[] {
  const { db, vgId, trimmed, payloads } = queue;
  return [
    { kind: 'setChanges', db, vgId, trimmed, payloads: payloads.slice(0, 1) },
    ...payloads.slice(1).map((payload): SdbRecord => ({ kind: 'queueChange', db, vgId, payload })),
  ];
}
