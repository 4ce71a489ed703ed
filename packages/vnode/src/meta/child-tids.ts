/** Finds the child tables of a supertable, using the indexes of the tags in a filter. */
import { countWork } from '@tdnode/common';
import { endOfValue } from '@tdnode/contracts';
import { TABLE_NAME, type TagTest } from '@tdnode/query';
import type { Meta } from './meta.ts';
import { bytesOfTagValue, offsetOf } from './tag-codec.ts';
import type { PositionTest, TagIndex } from './tag-index.ts';

interface IndexedTest {
  readonly test: TagTest;
  readonly index: TagIndex;
}

/** NULL, which is also indexed for a dropped table. */
const NOTHING = new Uint8Array(0);
/** The tables that are indexed at a time, and the work for each. */
const STEP_TABLES = 2048;
const TABLE_UNITS = 40;
/** A longer list of values is not looked up again for each step. */
const MAX_STEP_VALUES = STEP_TABLES / 16;

/**
 * Yields the tids of the live child tables, ascending and a few thousand at a time. Each of `tests` is a condition on
 * one tag. Indexed tables that fail a test are skipped. Tables that are not indexed yet are added
 * to the indexes and may be yielded untested, and a test whose index would not save time is ignored,
 * so the caller must still apply its filter. If a test lists the values that pass, only their tables
 * are visited.
 */
export function* childTids(
  meta: Meta,
  { supertableUid, tests }: { readonly supertableUid: number; readonly tests: readonly TagTest[] },
): Generator<Uint32Array> {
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
  const indexed = { tids, found, indexedCount, passes };
  for (let from = 0; from < end; from += STEP_TABLES)
    yield selectStep(meta, indexed, from, Math.min(end, from + STEP_TABLES));
  for (let from = indexedCount; from < tids.length; from += STEP_TABLES)
    yield indexStep(meta, tids, from, used);
}

/** The part of a supertable's list that the indexes cover, and the positions that one of them has found. */
interface IndexedTables {
  readonly tids: Uint32Array;
  readonly found: Uint32Array | undefined;
  readonly indexedCount: number;
  readonly passes: PositionTest;
}

/** The live tables that pass among the candidates `[from, to)`. */
function selectStep(
  { tables }: Meta,
  indexed: IndexedTables,
  from: number,
  to: number,
): Uint32Array {
  const { tids, found, indexedCount, passes } = indexed;
  const selected = new Uint32Array(to - from);
  let count = 0;
  for (let i = from; i < to; i++) {
    const position = found === undefined ? i : found[i]!;
    if (position < indexedCount && passes(position) && tables.has(tids[position]!))
      selected[count++] = tids[position]!;
  }
  return count === selected.length ? selected : selected.slice(0, count);
}

/** Indexes some tables from this position on, and returns the tids of those that may pass. */
function indexStep(
  meta: Meta,
  tids: Uint32Array,
  from: number,
  used: readonly IndexedTest[],
): Uint32Array {
  const to = Math.min(tids.length, from + STEP_TABLES);
  for (const { test, index } of used)
    while (index.count < to) addTable(index, meta, tids[index.count]!, test.colId);
  countWork((to - from) * TABLE_UNITS);
  const short = used.filter(({ test }) => (test.equal?.length ?? Infinity) <= MAX_STEP_VALUES);
  const passes = allOf(short.map(({ test, index }) => index.test(test)));
  const found: number[] = [];
  // The last one is always there, so that the caller can end its time slice.
  for (let at = from; at < to; at++) if (passes(at) || at === to - 1) found.push(tids[at]!);
  return Uint32Array.from(found.filter((tid) => meta.tables.has(tid)));
}

/** Combines tests with AND. Most filters have at most one. */
function allOf(tests: readonly PositionTest[]): PositionTest {
  if (tests.length === 0) return passesAlways;
  return tests.length === 1 ? tests[0]! : (position) => tests.every((test) => test(position));
}

function passesAlways(): boolean {
  return true;
}

function addTable(index: TagIndex, { tables }: Meta, tid: number, colId: number): void {
  if (!tables.has(tid)) return index.add(NOTHING);
  if (colId === TABLE_NAME) return index.add(bytesOfTagValue(tables.name(tid)));
  const tags = tables.tagsChunk(tid);
  const at = offsetOf(tags, colId, tables.tagsStart(tid));
  if (at < 0) index.add(NOTHING);
  else index.add(tags, at, endOfValue(tags, at));
}
