/** What a database keeps beside its index for only some tables: comments, `ttl` and creators. */
import type { SdbRecord } from '@tdnode/contracts';
import type { TableList } from '../pages/table-list.ts';
import type { DbState } from './db-state.ts';
import { commentRecords, creatorRecords, ttlRecords } from './definitions.ts';

/** With fewer comments and ttls per table than this, it is faster to search the tables for those. */
const FEW = 0.1;

export function forgetOptions(db: DbState, uid: number): void {
  db.comments.delete(uid);
  db.ttls.delete(uid);
  db.creators.delete(uid);
}

/** Removes the options of the `count` tables in a list, and returns the records that would set them again. */
export function takeOptions(db: DbState, list: TableList, count: number): SdbRecord[] {
  const { comments, ttls, creators } = db;
  const created = creatorRecords('', (add) => {
    if (!creators.isEmpty)
      forEachRun(list, (firstUid, length) => creators.delete(firstUid, length, add));
  });
  const uids: number[] = [];
  if (comments.size + ttls.size < count * FEW) {
    const withOptions = Float64Array.from([...comments.keys(), ...ttls.keys()]).sort();
    list.visitUids(withOptions, (uid) => uids.push(uid));
  } else {
    list.visitAtOnce(({ uid }) => (comments.has(uid) || ttls.has(uid)) && uids.push(uid));
  }
  const records = [...created, ...commentRecords('', db, uids), ...ttlRecords('', db, uids)];
  for (const uid of uids) forgetOptions(db, uid);
  return records;
}

/** Visits the tables of a list as runs of consecutive uids. */
function forEachRun(list: TableList, visit: (firstUid: number, length: number) => void): void {
  let firstUid = 0;
  let length = 0;
  list.visitAtOnce(({ uid }) => {
    if (uid !== firstUid + length) {
      visit(firstUid, length);
      firstUid = uid;
      length = 0;
    }
    length++;
  });
  visit(firstUid, length);
}
