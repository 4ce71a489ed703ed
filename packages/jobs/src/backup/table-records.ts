import type { RecordOf } from '@tdnode/contracts';
import { creatorRecords, putTablesRecords, type DbState } from '@tdnode/mnode';
import type { RestoredTable } from './restore-plan.ts';

const encoder = new TextEncoder();

/** A table of a backup, as it is restored. */
export interface TableCopy extends RestoredTable {
  /** Its uid in the backup. */
  readonly oldUid: number;
  /** The user for whose `max_tables` it counts. Undefined for root. */
  readonly creator: string | undefined;
}

/** The records that restore tables, by what they restore. */
export interface TableRecords {
  readonly tables: readonly RecordOf<'putTables'>[];
  readonly creators: readonly RecordOf<'setCreator'>[];
  readonly comments: readonly RecordOf<'setComment'>[];
  /** Their `setAt` is that of the backup. */
  readonly ttls: readonly RecordOf<'setTtl'>[];
}

/** Returns the records that add up to `TABLES_PER_RECORD` tables of the backup `saved` to the database `db`. */
export function tableRecords(
  saved: DbState,
  db: string,
  copies: readonly TableCopy[],
): TableRecords {
  const comments: RecordOf<'setComment'>[] = [];
  const ttls: RecordOf<'setTtl'>[] = [];
  for (const { oldUid, uid } of copies) {
    const comment = saved.comments.get(oldUid);
    if (comment !== undefined) comments.push({ kind: 'setComment', db, uid, comment });
    const ttl = saved.ttls.get(oldUid);
    if (ttl !== undefined) ttls.push({ kind: 'setTtl', db, uid, ...ttl });
  }
  const entries = copies.map(({ name, uid, vgId, schema, created }) => ({
    name: encoder.encode(name),
    uid,
    vgId,
    schemaUid: schema.uid,
    created,
  }));
  const creators = creatorRecords(db, (add) => {
    for (const { uid, creator } of copies) add(uid, creator);
  });
  return { tables: putTablesRecords(db, entries), creators, comments, ttls };
}
