/** The times of the first and the last stored row of tables, hidden rows included. */
import type { TagsById, TimeRange } from '@tdnode/contracts';
import type { Vnode } from './vnode.ts';

const ALL_ROWS = {
  colIds: [],
  types: [],
  from: Number.MIN_SAFE_INTEGER,
  to: Number.MAX_SAFE_INTEGER,
} as const;
const NO_TIMES: TimeRange = { from: ALL_ROWS.to, to: ALL_ROWS.from };

/** Serves `vnode.rowRanges`. */
export function rowRanges(
  vnode: Vnode,
  uids: Float64Array,
  tagIds?: readonly number[],
): (TimeRange & { uid: number; tags?: TagsById })[] {
  const { tables, marks } = vnode.meta;
  return Array.from(uids).flatMap((uid) => {
    const tid = tables.find(uid);
    // The newer rows of a moved table are in another vgroup.
    if (tid === 0 || marks.moved.has(uid)) return [];
    const tags = tagIds?.map((colId) => {
      const value = vnode.meta.tag(tid, colId);
      // Text is a view into the vnode's own memory.
      return { colId, value: value instanceof Uint8Array ? Uint8Array.from(value) : value };
    });
    return [{ uid, ...(rowRangeOf(vnode, tid) ?? NO_TIMES), ...(tags && { tags }) }];
  });
}

/** Returns undefined if the table has no rows. */
export function rowRangeOf(vnode: Vnode, tid: number): TimeRange | undefined {
  const from = outermostTime(vnode, tid, false);
  return from === undefined ? undefined : { from, to: outermostTime(vnode, tid, true) ?? from };
}

function outermostTime(
  { meta, store }: Vnode,
  tid: number,
  descending: boolean,
): number | undefined {
  if (!meta.tables.has(tid)) return undefined;
  const cursor = store.cursor(tid, { ...ALL_ROWS, descending });
  try {
    const block = cursor.next();
    return descending ? block?.tsLast : block?.tsFirst;
  } finally {
    cursor.close();
  }
}
