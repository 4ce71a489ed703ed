/** What a database keeps beside its index for only some tables: comments, `ttl` and creators. */
import type { SdbRecord } from '@tdnode/contracts';
import type { TableList } from '../pages/table-list.ts';
import type { DbState } from './db-state.ts';
import { creatorRecords } from './definitions.ts';

/**
 * If there are fewer comments and ttls per table than this, it is faster to go through those than
 * through all tables.
 */
const FEW = 0.1;

export function forgetOptions(db: DbState, uid: number): void {
  db.comments.delete(uid);
  db.ttls.delete(uid);
  db.creators.delete(uid);
}

/** Removes the creators of these tables, which then no longer count for them. Returns the records that would set them again. */
export function takeCreators({ creators }: DbState, list: TableList): SdbRecord[] {
  if (creators.isEmpty) return [];
  return creatorRecords('', (add) =>
    forEachRun(list, (firstUid, length) => creators.delete(firstUid, length, add)),
  );
}

/** Removes the comments and ttls of the `count` tables in a list. */
export function forgetDetails({ comments, ttls }: DbState, list: TableList, count: number): void {
  const forget = (uid: number): void => {
    comments.delete(uid);
    ttls.delete(uid);
  };
  if (comments.size + ttls.size >= count * FEW) list.visitAtOnce(({ uid }) => forget(uid));
  else list.visitUids(Float64Array.from([...comments.keys(), ...ttls.keys()]).sort(), forget);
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
