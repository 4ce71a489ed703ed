import { HashSet, yieldToEventLoop } from '@tdnode/common';
import { MAX_TAG_VALUES, tagValueHash, valueHashOf, type VnodeTagValues } from '@tdnode/contracts';
import type { Meta } from './meta/meta.ts';
import { visitTags } from './meta/tag-codec.ts';

/** The tables that are read between two pauses. */
const STEP_TABLES = 1024;

/**
 * Serves `vnode.tagValues`. Dropped tables and tags count, since they can come back. A tag that is
 * set meanwhile may have either value; the mnode already knows the new one.
 */
export async function readTagValues(meta: Meta, lastSplit: number): Promise<VnodeTagValues> {
  const { lastChange, tables, marks } = meta;
  const values = new HashSet();
  let visited = 0;
  for (const { uid, tids } of meta.schemas()) {
    for (const tid of tids.all().slice()) {
      if (++visited % STEP_TABLES === 0) await yieldToEventLoop();
      if (!tables.has(tid) || (marks.moved.get(tables.uid(tid)) ?? Infinity) <= lastSplit) continue;
      visitTags(tables.tags(tid), (colId, value) =>
        values.add(tagValueHash(uid, colId, valueHashOf(value))),
      );
      if (values.size > MAX_TAG_VALUES) return { lastChange, hashes: undefined };
    }
  }
  return { lastChange, hashes: values.between() };
}
