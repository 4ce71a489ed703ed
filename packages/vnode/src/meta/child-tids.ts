/** Finds the child tables of a supertable, using the indexes of the tags in a filter. */
import { TABLE_NAME, type TagTest } from '@tdnode/query';
import type { Meta } from './meta.ts';
import { bytesOfTagValue, tagBytes } from './tag-codec.ts';
import type { PositionTest, TagIndex } from './tag-index.ts';

interface IndexedTest {
  readonly test: TagTest;
  readonly index: TagIndex;
}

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
  const tids = schema.tids.all();
  const used: IndexedTest[] = [];
  /** The equality test on the tag with the most distinct values. */
  let best: IndexedTest | undefined;
  /** Number of tables that all the indexes cover. */
  let indexedCount = tids.length;
  for (const test of tests) {
    const index = meta.tagIndex(schema, test.colId);
    if (!index.isUsefulFor(test)) continue;
    const one = { test, index };
    used.push(one);
    indexedCount = Math.min(indexedCount, index.count);
    if (test.equal !== undefined && index.valueCount > (best?.index.valueCount ?? -1)) best = one;
  }
  const found = best?.index.positionsOf(best.test.equal!);
  const passes = allOf(
    used.filter((one) => one !== best).map(({ test, index }) => index.test(test)),
  );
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

/** Combines tests with AND. Most filters have at most one. */
function allOf(tests: readonly PositionTest[]): PositionTest {
  if (tests.length === 0) return passesAlways;
  return tests.length === 1 ? tests[0]! : (position) => tests.every((test) => test(position));
}

function passesAlways(): boolean {
  return true;
}

function valueOf({ tables }: Meta, tid: number, colId: number): Uint8Array {
  return colId === TABLE_NAME
    ? bytesOfTagValue(tables.name(tid))
    : tagBytes(tables.tags(tid), colId);
}
