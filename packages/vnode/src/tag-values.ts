/** Reads a vnode's tag values for the mnode (docs/internals/protocols/catalog.md). */
import { HashSet, SqlType, yieldToEventLoop } from '@tdnode/common';
import {
  ANY_VALUE,
  MAX_TAG_VALUES,
  MAX_UNLISTED_TAGS,
  tagValueHash,
  valueHashOf,
  type UnlistedTag,
  type VnodeTagValues,
} from '@tdnode/contracts';
import type { Meta, MetaSchema } from './meta/meta.ts';
import { visitTags } from './meta/tag-codec.ts';

/** The tables that are read between two pauses. */
const STEP_TABLES = 1024;

/**
 * Serves `vnode.tagValues`. It includes dropped tables and tags, since those can come back. If a
 * tag is set during the scan, no value is missed: `tagGuard` records the old one, and the mnode was
 * told the new one in advance.
 */
export async function readTagValues(meta: Meta, lastSplit: number): Promise<VnodeTagValues> {
  const { lastChange, tables, tagGuard } = meta;
  const { replaced } = tagGuard;
  const values = new HashSet();
  await visitTables(meta, lastSplit, ({ uid }, tid) => {
    visitTags(tables.tags(tid), (colId, value) =>
      values.add(tagValueHash(uid, colId, valueHashOf(value))),
    );
    return values.size <= MAX_TAG_VALUES;
  });
  const hasReplaced = replaced !== undefined && replaced === tagGuard.replaced;
  if (hasReplaced) for (const hash of replaced.hashes.between()) values.add(hash);
  return {
    lastChange,
    hashes: values.size <= MAX_TAG_VALUES ? values.between() : undefined,
    ...(hasReplaced && { coversFrom: replaced.since }),
  };
}

/** Serves `vnode.unlistedTags`. */
export async function findUnlistedTags(
  meta: Meta,
  { lastSplit, hashes }: { readonly lastSplit: number; readonly hashes: Uint32Array },
): Promise<UnlistedTag[]> {
  const listed = new HashSet(hashes);
  const unlisted: UnlistedTag[] = [];
  await visitTables(meta, lastSplit, ({ uid, schema }, tid) => {
    visitTags(meta.tables.tags(tid), (colId, value) => {
      const hash = tagValueHash(uid, colId, valueHashOf(value));
      if (listed.has(hash)) return;
      const anyHash = tagValueHash(uid, colId, ANY_VALUE);
      const tag = schema.tags.find((one) => one.colId === colId);
      // A missing value is harmless if selects do not choose vgroups by it: that of a dropped tag,
      // of a FLOAT (which vnodes round), or of a tag that is listed as having any value.
      if (tag === undefined || tag.type === SqlType.FLOAT || listed.has(anyHash)) return;
      unlisted.push({ table: meta.name(tid), tag: tag.name, hash, anyHash });
    });
    return unlisted.length < MAX_UNLISTED_TAGS;
  });
  return unlisted.slice(0, MAX_UNLISTED_TAGS);
}

/**
 * Visits the vnode's tables, except those that the splits up to `lastSplit` have moved away. It
 * stops when `visit` returns false.
 */
async function visitTables(
  meta: Meta,
  lastSplit: number,
  visit: (schema: MetaSchema, tid: number) => boolean,
): Promise<void> {
  const { tables, marks } = meta;
  let visited = 0;
  for (const schema of meta.schemas()) {
    for (const tid of schema.tids.all().slice()) {
      if (++visited % STEP_TABLES === 0) await yieldToEventLoop();
      if (!tables.has(tid) || (marks.moved.get(tables.uid(tid)) ?? Infinity) <= lastSplit) continue;
      if (!visit(schema, tid)) return;
    }
  }
}
