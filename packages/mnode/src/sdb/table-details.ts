/** The records of a database's `TableDetails`. Each table may have some, so there can be millions. */
import type { RecordOf, SdbRecord } from '@tdnode/contracts';
import type { SchemaState, TableDetails, Ttl } from './db-state.ts';
import type { LateRecords } from './frozen-records.ts';

/** Returns the records that recreate the details as they are now, without the supertables. */
export function detailRecords(
  db: string,
  { schemaByUid, comments, ttls }: TableDetails,
): LateRecords {
  const normals: SchemaState[] = [];
  for (const entry of schemaByUid.values()) if (!entry.isStable) normals.push({ ...entry });
  return lateRecords(db, normals, columnsOf(comments), columnsOf(ttls));
}

/** A map's keys and its values. These are much faster to copy than its entries. */
type Columns<Value> = readonly [uids: readonly number[], values: readonly Value[]];

function columnsOf<Value>(byUid: ReadonlyMap<number, Value>): Columns<Value> {
  return [[...byUid.keys()], [...byUid.values()]];
}

function* lateRecords(
  db: string,
  normals: readonly SchemaState[],
  [commented, comments]: Columns<string>,
  [expiring, ttls]: Columns<Ttl>,
): LateRecords {
  for (const { uid, name, created, nextColId, nextTagId, schema } of normals)
    yield {
      kind: 'putSchema',
      db,
      uid,
      name,
      isStable: false,
      created,
      nextColId,
      nextTagId,
      schema,
    };
  for (const [at, uid] of commented.entries())
    yield { kind: 'setComment', db, uid, comment: comments[at]! };
  for (const [at, uid] of expiring.entries()) yield { kind: 'setTtl', db, uid, ...ttls[at]! };
}

/** Adds a record to the details if it is one of `detailRecords`, and returns whether it is. */
export function addDetail(
  { schemaByUid, comments, ttls }: TableDetails,
  record: SdbRecord,
): boolean {
  if (record.kind === 'setComment') comments.set(record.uid, record.comment);
  else if (record.kind === 'setTtl')
    ttls.set(record.uid, { days: record.days, setAt: record.setAt });
  else if (record.kind === 'putSchema' && !record.isStable)
    schemaByUid.set(record.uid, newSchema(record));
  else return false;
  return true;
}

/** The schema that a record creates. It has no table yet. */
export function newSchema(record: RecordOf<'putSchema'>): SchemaState {
  const { uid, name, isStable, created, schema, nextColId, nextTagId } = record;
  return { uid, name, isStable, created, schema, nextColId, nextTagId, tables: 0, keep: undefined };
}
