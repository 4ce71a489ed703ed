/** Reads a segment from the disk and checks all its checksums, in small steps. */
import { CorruptionError, isDiskWaitDue } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { SegmentPrefetch } from '../prefetch/segment-prefetch.ts';
import { SegmentReader, type PagedIndex } from '../segment/segment-reader.ts';
import { findCorruptParts, withoutBadPages } from '../segment/verify.ts';
import { regionOf, regionsOf, type Region } from './holes.ts';

/** Bytes checked in one step. */
const STEP_BYTES = 256 << 10;

/** The result of verifying a segment. */
export interface Verdict {
  /** The first failure; undefined: the file is sound. */
  readonly error: CorruptionError | undefined;
  /** The index pages that are intact; undefined: no row of the file can be read. */
  readonly index: PagedIndex | undefined;
  readonly lost: readonly Region[];
  /**
   * The regions of `lost` that come from bad blocks, which `index` still lists, rather than from
   * bad pages.
   */
  readonly badBlocks: readonly Region[];
}

/** Yields the number of bytes that each step has read. It uses its own reader, so nothing is taken from memory. */
export function* verifySegment(file: SegmentFile): Generator<number, Verdict> {
  using prefetch = new SegmentPrefetch(file);
  for (const _ of prefetch.loadRoot()) yield 0;
  return yield* verifyParts(file, prefetch);
}

function* verifyParts(file: SegmentFile, prefetch: SegmentPrefetch): Generator<number, Verdict> {
  let reader: SegmentReader;
  try {
    reader = SegmentReader.over(file);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return { error, index: undefined, lost: [regionOf(file.entry)], badBlocks: [] };
  }
  prefetch.begin(reader.pages);
  const steps = findCorruptParts(reader, (error) => error instanceof CorruptionError, prefetch);
  let bytes = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) {
    bytes += step.value;
    if (bytes < STEP_BYTES && !isDiskWaitDue()) continue;
    yield bytes;
    bytes = 0;
  }
  yield bytes;
  const bad = step.value;
  return {
    error: bad[0]?.error as CorruptionError | undefined,
    index: withoutBadPages(reader, bad),
    lost: regionsOf(bad),
    badBlocks: regionsOf(bad.filter(({ block }) => block !== undefined)),
  };
}

/** `verifySegment` as steps of a background job, which does not count bytes. */
export function* verdictOf(file: SegmentFile): Generator<void, Verdict> {
  const steps: Generator<number, Verdict | undefined> = verifySegment(file);
  try {
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) yield;
    return step.value!;
  } finally {
    steps.return(undefined);
  }
}
