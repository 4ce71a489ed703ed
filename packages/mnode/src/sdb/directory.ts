/**
 * A database's *directory* holds the entries of its tables and dropped objects, in pages. A dropped
 * database and a checkpoint use those pages as they are. For backups, the directory is converted
 * to records.
 */
import { ByteWriter, assert, isStateTableName } from '@tdnode/common';
import type { Dropped, RecordOf, SdbRecord } from '@tdnode/contracts';
import { DroppedObjects, droppedObjectsIn, type FrozenDropped } from '../pages/dropped-objects.ts';
import { OWN_SCHEMA, type Owner } from '../pages/table-groups.ts';
import { TableIndex, listOf, type FrozenIndex } from '../pages/table-index.ts';
import type { TableList } from '../pages/table-list.ts';
import { decodeBatch, encodeBatch } from './batch.ts';
import { TABLES_PER_RECORD } from './bounded-records.ts';
import {
  vgroupOf,
  type Contents,
  type DbState,
  type Directory,
  type SchemaState,
} from './db-state.ts';
import {
  FrozenRecords,
  PAUSE,
  joinedInSteps,
  pausing,
  type LateRecords,
} from './frozen-records.ts';
import { addDetail, detailRecords } from './table-details.ts';
import { visitTableRows, writeTableRow } from './table-rows.ts';

/** A directory as it was at one moment. */
export interface FrozenDirectory {
  readonly tables: FrozenIndex;
  readonly dropped: FrozenDropped;
}

export function emptyContents(): Contents {
  const details = { schemaByUid: new Map(), comments: new Map(), ttls: new Map() };
  return { tables: new TableIndex(), dropped: new DroppedObjects(), ...details };
}

/** Returns the contents of a database that is about to leave the catalog. */
export function contentsOf({ tables, dropped, schemaByUid, comments, ttls }: DbState): Contents {
  return { tables, dropped, schemaByUid, comments, ttls };
}

/** Gives contents to a database that has just been created from `databaseDefinitions`. */
export function adoptContents(db: DbState, contents: Contents): void {
  for (const supertable of db.supertables.values())
    contents.schemaByUid.set(supertable.uid, supertable);
  Object.assign(db, contents);
  adoptDirectory(db, contents);
}

export function freezeDirectory({ tables, dropped }: Directory): FrozenDirectory {
  return { tables: tables.freeze(), dropped: dropped.freeze() };
}

/** Gives a directory to a database that has its vgroups and schemas, but no tables yet. */
export function adoptDirectory(db: DbState, { tables, dropped }: Directory): void {
  db.tables = tables;
  db.dropped = dropped;
  for (const entry of dropped.others) noteDroppedRollup(db, entry);
  countListed(db, tables.list());
}

/** Adds tables that have entered the catalog to the counts of their schemas and vgroups. */
export function countListed(db: DbState, list: TableList): void {
  const schemaOf = (uid: number): SchemaState => {
    const schema = db.schemaByUid.get(uid);
    assert(schema !== undefined, 'a schema must exist before its tables');
    return schema;
  };
  const normals = list.where({ supertable: (uid) => uid === OWN_SCHEMA });
  normals.visitAtOnce(({ uid }) => (schemaOf(uid).tables = 1));
  const children = list.where({ supertable: (uid) => uid !== OWN_SCHEMA });
  for (const [uid, count] of children.countBySupertable()) schemaOf(uid).tables += count;
  // The tables of rollups take none of a vgroup's capacity.
  const placed = list.where({
    supertable: (uid) => uid === OWN_SCHEMA || !isStateTableName(schemaOf(uid).name),
  });
  for (const [vgId, count] of placed.countByVgroup()) vgroupOf(db, vgId).tables += count;
}

/** Adds the entry in `droppedRollups` for a dropped object that is a rollup. */
export function noteDroppedRollup(db: DbState, { id: uid, name, records: batch }: Dropped): void {
  if (!isStateTableName(name)) return;
  const records = decodeBatch(batch);
  const definition = records.find((record) => record.kind === 'setRollup')?.rollup;
  const keep = records.find((record) => record.kind === 'setStableKeep')?.days;
  if (definition !== undefined) db.droppedRollups.set(uid, { uid, name, keep, definition });
}

/**
 * Adds a dropped object in the form that `droppedRecords` yields. The children of a supertable are
 * moved from its records into the table index.
 */
export function addDroppedRecord({ tables, dropped }: Directory, entry: Dropped): void {
  if (entry.what !== 'stable') return dropped.add({ ...entry, records: entry.records.slice() });
  const rest: SdbRecord[] = [];
  for (const record of decodeBatch(entry.records)) {
    if (record.kind === 'putTables') addRows(tables, record, 'dropped');
    else rest.push(record);
  }
  return dropped.add({ ...entry, records: encodeBatch(rest) });
}

/** Divides the records of a whole database into its contents, and the batch of all others. */
export function splitOffContents(batch: Uint8Array): {
  readonly contents: Contents;
  readonly records: Uint8Array;
} {
  const contents = emptyContents();
  const rest: SdbRecord[] = [];
  for (const record of decodeBatch(batch)) {
    if (record.kind === 'putTables') addRows(contents.tables, record, 'catalog');
    else if (record.kind === 'putDropped') addDroppedRecord(contents, record.dropped);
    else if (!addDetail(contents, record)) rest.push(record);
  }
  return { contents, records: encodeBatch(rest) };
}

function addRows(tables: TableIndex, { rows }: RecordOf<'putTables'>, owner: Owner): void {
  visitTableRows(rows, (table) => tables.add(table.name, table, owner));
}

/** Returns the records that recreate contents as they are now, in a database that has its definitions. */
export function contentRecords(db: string, contents: Contents): LateRecords[] {
  return [detailRecords(db, contents), directoryRecords(db, freezeDirectory(contents))];
}

function* directoryRecords(db: string, directory: FrozenDirectory): LateRecords {
  yield* droppedRecords(db, directory);
  yield* tableRecords(db, listOf(directory.tables));
}

/** The records that recreate only the dropped objects of a directory. */
export function* droppedRecords(db: string, { tables, dropped }: FrozenDirectory): LateRecords {
  for (const entry of droppedObjectsIn(dropped)) {
    if (entry.what !== 'stable') {
      yield { kind: 'putDropped', db, dropped: entry };
      continue;
    }
    const children = listOf(tables, 'dropped').where({ supertable: (uid) => uid === entry.id });
    yield* droppedRecordWith(db, entry, [tableRecords('', children)]);
  }
}

/** The record of a dropped supertable or database that has `contents` among its own records. */
export function* droppedRecordWith(
  db: string,
  entry: Dropped,
  contents: readonly LateRecords[],
): LateRecords {
  const pieces = yield* pausing(
    new FrozenRecords([...decodeBatch(entry.records), ...contents]).encode(),
  );
  const records = yield* pausing(joinedInSteps(pieces));
  yield { kind: 'putDropped', db, dropped: { ...entry, records } };
}

/** The tables are divided among the records by their number alone, so equal lists give equal bytes. */
function* tableRecords(db: string, list: TableList): LateRecords {
  const writer = new ByteWriter(256);
  let count = 0;
  let isFirstSlice = true;
  for (const table of list.slices()) {
    if (!isFirstSlice) yield PAUSE;
    isFirstSlice = false;
    while (table.next()) {
      writeTableRow(writer, table);
      if (++count % TABLES_PER_RECORD !== 0) continue;
      yield { kind: 'putTables', db, rows: writer.copy() };
      writer.reset();
    }
  }
  if (writer.length > 0) yield { kind: 'putTables', db, rows: writer.copy() };
}
