/**
 * Stores which source table owns each result table of a continuous query. The query decides that.
 */
import {
  NO_RESULTS,
  RESULT_OWNERS_MAX,
  type RecordOf,
  type ResultOwner,
  type StreamState,
} from '@tdnode/contracts';
import type { DbState } from './db-state.ts';

type OwnersRecord = RecordOf<'putResultOwners'>;

/** Applies a record. One for a dropped query is ignored. */
export function applyResultOwners({ streams }: DbState, record: OwnersRecord): void {
  const stream = streams.get(record.uid);
  if (stream === undefined) return;
  const owners = stream.owners ?? new Map<number, string>();
  for (const { uid, child } of record.owners) {
    // Deleting first moves the entry to the end. Among the uids of one result table, the last is
    // the owner.
    owners.delete(uid);
    if (child !== NO_RESULTS) owners.set(uid, child);
  }
  if (stream.owners === undefined) streams.set(record.uid, { ...stream, owners });
}

/** The records that would create a query's owners. */
export function resultOwnerRecords(db: string, { uid, owners }: StreamState): OwnersRecord[] {
  const all = Array.from(owners ?? [], ([owner, child]) => ({ uid: owner, child }));
  const records: OwnersRecord[] = [];
  for (let at = 0; at < all.length; at += RESULT_OWNERS_MAX)
    records.push({
      kind: 'putResultOwners',
      db,
      uid,
      owners: all.slice(at, at + RESULT_OWNERS_MAX),
    });
  return records;
}

/** A query's owners from this position on, as many as fit in a response. */
export function resultOwnersFrom({ owners }: StreamState, offset: number): ResultOwner[] {
  const page: ResultOwner[] = [];
  let at = 0;
  for (const uid of owners?.keys() ?? []) {
    if (at++ >= offset) page.push({ uid, child: owners!.get(uid)! });
    if (page.length === RESULT_OWNERS_MAX) break;
  }
  return page;
}
