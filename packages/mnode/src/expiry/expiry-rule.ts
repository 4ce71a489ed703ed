import { MS_PER_DAY, isStateTableName } from '@tdnode/common';
import type { TableRow } from '../pages/table-list.ts';
import type { DbState } from '../sdb/db-state.ts';

/** The rows that a mistaken `keep` has removed can be restored for a day, but only into their tables. */
const DELAY_MS = MS_PER_DAY;

/**
 * Returns the time in ms from which a table must have a row in order to stay, or -Infinity if any
 * row will do. Returns undefined if the table stays regardless of its rows.
 */
export function keptFromMs(db: DbState, table: TableRow, nowMs: number): number | undefined {
  const ttl = db.ttls.get(table.uid);
  if (ttl !== undefined) {
    const from = Math.floor(nowMs - ttl.days * MS_PER_DAY);
    return ttl.setAt <= from ? from : undefined;
  }
  const schema = db.schemaByUid.get(table.schemaUid);
  // A state table keeps its source table from expiring, so it goes once it is empty.
  if (isStateTableName(schema?.name ?? ''))
    return table.created <= nowMs - DELAY_MS ? -Infinity : undefined;
  if (db.expirySetAt === undefined || nowMs < db.expirySetAt + DELAY_MS) return undefined;
  if (schema?.isStable !== true) return undefined;
  // A younger table may be waiting for its first row.
  const keepDays = Math.min(db.options.keep[2], schema.keep ?? Infinity);
  return table.created <= nowMs - keepDays * MS_PER_DAY ? -Infinity : undefined;
}
