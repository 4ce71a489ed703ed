/**
 * Reads tables in the order of their uids. That is the only order that drops, renames and failovers
 * do not change.
 */
import { sortInSteps, type Steps } from '@tdnode/common';
import type { NamedTable, TableList } from './table-list.ts';

/** The pages that are read before the search asks again whether it can end. */
const PAGES_PER_ROUND = 64;

/** Returns the uids of a list's tables in ascending order. */
export function* sortedUidsOf(list: TableList): Steps<Float64Array> {
  let count = 0;
  yield* list.steps(() => count++);
  const uids = new Float64Array(count);
  let at = 0;
  yield* list.steps(({ uid }) => (uids[at++] = uid));
  return yield* sortInSteps(uids);
}

/**
 * Returns the `limit` tables with the lowest uids above `afterUid`, in that order. Tables are mostly
 * stored in the order of their uids, so this reads few pages beyond those of its result.
 */
export function* firstTablesAfter(
  list: TableList,
  afterUid: number,
  limit: number,
): Steps<NamedTable[]> {
  const pages = list.pages
    .filter(({ maxUid }) => maxUid > afterUid)
    .sort((a, b) => a.minUid - b.minUid);
  const found: NamedTable[] = [];
  let beforeUid = Infinity;
  const keepFirst = (): void => {
    found.sort((a, b) => a.uid - b.uid).splice(limit);
    if (found.length === limit) beforeUid = found.at(-1)?.uid ?? afterUid;
  };
  let width = 1;
  for (let at = 0; at < pages.length && pages[at]!.minUid < beforeUid;) {
    if (width === PAGES_PER_ROUND) yield;
    const round = list.inPages(pages.slice(at, at + width));
    yield* round.steps((table) => {
      const { uid, vgId, schemaUid, created } = table;
      if (uid <= afterUid || uid >= beforeUid) return;
      found.push({ name: table.name, uid, vgId, schemaUid, created });
      if (found.length > 2 * limit) keepFirst();
    });
    if (found.length >= limit) keepFirst();
    at += width;
    width = Math.min(PAGES_PER_ROUND, 2 * width);
  }
  keepFirst();
  return found;
}
