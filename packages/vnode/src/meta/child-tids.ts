/** Finds the child tables of a supertable, using the indexes of the tags in a filter. */
import { TABLE_NAME, type TagTest } from '@tdnode/query';
import type { Meta } from './meta.ts';
import { bytesOfTagValue, tagBytes } from './tag-codec.ts';
import type { PositionTest, TagIndex } from './tag-index.ts';

/** The tag value indexed for a dropped table. */
const NOTHING = new Uint8Array(0);

/**
 * Yields `make(tid)` for the live child tables, by ascending tid. Each of `tests` is a condition on
 * one tag. Indexed tables that fail a test are skipped. Tables that are not indexed yet are added
 * to the indexes and yielded untested, and a test whose index would not save time is ignored, so
 * the caller must still apply its filter. If a test lists the values that pass, only their tables
 * are visited.
 */
export function* childTids<T>(
  meta: Meta,
  { supertableUid, tests }: { readonly supertableUid: number; readonly tests: readonly TagTest[] },
  make: (tid: number) => T,
): Generator<T> {
  const schema = meta.schema(supertableUid);
  if (schema === undefined) return;
  const candidates = tests.map((test) => ({ test, index: meta.tagIndex(schema, test.colId) }));
  const used = candidates.filter(({ test, index }) => index.isUsefulFor(test));
  const tids = schema.tids.all();
  /** Number of tables that all these indexes cover. */
  const indexedCount = Math.min(tids.length, ...used.map(({ index }) => index.count));
  const found = mostSelectivePositions(used);
  const passes = allOf(used.map(({ test, index }) => index.test(test)));
  const end = found?.length ?? indexedCount;
  for (let i = 0; i < end; i++) {
    const position = found === undefined ? i : found[i]!;
    if (position < indexedCount && passes(position) && meta.tables.has(tids[position]!))
      yield make(tids[position]!);
  }
  for (let position = indexedCount; position < tids.length; position++) {
    const tid = tids[position]!;
    const isLive = meta.tables.has(tid);
    for (const { test, index } of used)
      if (position === index.count) index.add(isLive ? valueOf(meta, tid, test.colId) : NOTHING);
    if (isLive) yield make(tid);
  }
}

/**
 * Returns the positions, in the supertable's tid list, of the tables that match an equality test,
 * choosing the tag with the most distinct values. Undefined if there is no equality test.
 */
function mostSelectivePositions(
  used: readonly { readonly test: TagTest; readonly index: TagIndex }[],
): Uint32Array | undefined {
  let best: { readonly test: TagTest; readonly index: TagIndex } | undefined;
  for (const one of used) {
    if (one.test.equal === undefined) continue;
    if (best === undefined || one.index.valueCount > best.index.valueCount) best = one;
  }
  return best?.index.positionsOf(best.test.equal!);
}

/** Combines tests with AND. Most filters have only one. */
function allOf(tests: readonly PositionTest[]): PositionTest {
  return tests.length === 1 ? tests[0]! : (position) => tests.every((test) => test(position));
}

function valueOf({ tables }: Meta, tid: number, colId: number): Uint8Array {
  return colId === TABLE_NAME
    ? bytesOfTagValue(tables.name(tid))
    : tagBytes(tables.tags(tid), colId);
}
