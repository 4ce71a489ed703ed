/** Reads a segment from the disk and checks all its checksums, in small steps. */
import { CorruptionError } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { SegmentReader } from '../segment/segment-reader.ts';
import { regionOf, type Region } from './holes.ts';

/** Bytes checked in one step. */
const STEP_BYTES = 256 << 10;

/** What verifying a segment found. */
export interface Verdict {
  /** The first failure; undefined: the file is sound. */
  readonly error: CorruptionError | undefined;
  /** False: no row of the file can be read. */
  readonly hasIndex: boolean;
  readonly lost: readonly Region[];
}

/** Yields the number of bytes that each step has read. It uses its own reader, so nothing is taken from memory. */
export function* verifySegment(file: SegmentFile): Generator<number, Verdict> {
  let reader: SegmentReader;
  try {
    reader = SegmentReader.over(file);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return { error, hasIndex: false, lost: [regionOf(file.entry)] };
  }
  let first: CorruptionError | undefined;
  const lost: Region[] = [];
  let bytes = reader.indexBytes;
  for (let block = 0; block < reader.blockCount; block++) {
    try {
      bytes += reader.verifyBlock(block);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      first ??= error;
      const tid = reader.tid(block);
      const [from, to] = [reader.tsFirst(block), reader.tsLast(block)];
      lost.push({ tidFirst: tid, tidLast: tid, from, to });
      bytes += STEP_BYTES;
    }
    if (bytes < STEP_BYTES) continue;
    yield bytes;
    bytes = 0;
  }
  yield bytes;
  return { error: first, hasIndex: true, lost };
}
