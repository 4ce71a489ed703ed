/** What the records of undrop, split and restore do to the state. */
import { assert } from '@tdnode/common';
import type { RecordOf } from '@tdnode/contracts';
import {
  vgroupOf,
  countTables,
  schemaOfTable,
  type DbState,
  type SchemaState,
} from './db-state.ts';
import { purge, putDropped, softDrop, softDropChildren, undrop, type Apply } from './dropped.ts';
import { stageUndrop } from './renamed-children.ts';
import type { SdbState } from './state.ts';
import { visitTableRows } from './table-rows.ts';
import { inheritTagValues } from './tag-values.ts';

type OperationRecord = RecordOf<
  | 'softDrop'
  | 'softDropChildren'
  | 'stageUndrop'
  | 'undrop'
  | 'purge'
  | 'putDropped'
  | 'putTables'
  | 'moveTables'
  | 'setMarks'
  | 'queueChange'
  | 'reserveIds'
>;

/**
 * Applies an undrop, split or restore record. Some expand to other records, which are passed to
 * `apply`.
 */
export function applyOperation(state: SdbState, record: OperationRecord, apply: Apply): void {
  const db = state.dbs.get(record.db);
  assert(db !== undefined || record.db === '', `${record.kind} must name an existing database`);
  switch (record.kind) {
    case 'softDrop':
      return softDrop(state, db!, record, apply);
    case 'softDropChildren':
      return softDropChildren(state, db!, record, apply);
    case 'stageUndrop':
      return stageUndrop(state, db!, db!.dropped.get(record.id)!, record.name);
    case 'undrop':
      return undrop(state, db, record, apply);
    case 'purge':
      return purge(state, db, record.ids);
    case 'putDropped':
      return putDropped(state, db, record.dropped);
    case 'putTables':
      return putTables(db!, record.rows);
    case 'moveTables':
      return moveTables(db!, record);
    case 'setMarks':
      vgroupOf(db!, record.vgId).marks = record.marks;
      return;
    case 'queueChange': // `queueChanges` in change-queue.ts applies this record.
      return;
    case 'reserveIds':
      state.nextVgId = Math.max(state.nextVgId, record.nextVgId);
      state.nextUid = Math.max(state.nextUid, record.nextUid);
  }
}

function moveTables(db: DbState, { from, to, uids }: RecordOf<'moveTables'>): void {
  const source = vgroupOf(db, from);
  const target = vgroupOf(db, to);
  // A vgroup that is restored in place of a lost one has the tags of its backup, which may be older.
  if (target.marks.parent === from) inheritTagValues(source.tagValues, target.tagValues);
  let schema: SchemaState | undefined;
  db.tables.locate(Float64Array.from(uids).sort(), (ordinal) => {
    if (schema?.uid !== db.tables.schemaUid(ordinal)) schema = schemaOfTable(db, ordinal);
    db.tables.setVgroup(ordinal, to);
    countTables(schema, source, -1);
    countTables(schema, target, 1);
  });
}

/** Skips tables whose vgroup was removed by `drop vgroup`, and undoes their earlier `setCreator`. */
function putTables(db: DbState, rows: Uint8Array): void {
  visitTableRows(rows, ({ name, uid, vgId, schemaUid, created }) => {
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup === undefined) {
      db.creators.delete(uid);
      return;
    }
    const schema = db.schemaByUid.get(schemaUid);
    assert(schema !== undefined, 'a schema must exist before its tables');
    db.tables.add(name, { uid, vgId, schemaUid, created });
    countTables(schema, vgroup, 1);
  });
}
