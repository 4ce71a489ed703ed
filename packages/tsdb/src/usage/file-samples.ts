/** Draws rows from a file that show roughly how its bytes are spread over time. */
import type { SegmentFile } from '../manifest/segment-file.ts';
import { LoadingReader } from '../prefetch/loading-reader.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfBlock, type StoredRun } from '../segment/table-runs.ts';

const SAMPLES_PER_FILE = 256;
/** Its multiples, modulo 1, cover the range from 0 to 1 evenly. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
/** A column takes this much even if all its values are equal. */
const LEAST_COLUMN_BYTES = 24;

/** Rows that are evenly spaced among the bytes of a file, so that each stands for the same part of it. */
export interface FileSamples {
  readonly tids: Uint32Array;
  /** Stored times. */
  readonly times: Float64Array;
}

/** Reads the index, and the times of the blocks that have a sample. Throws CorruptionError. */
export function* sampleFile(file: SegmentFile): Generator<void, FileSamples> {
  using reader = new LoadingReader(file);
  const stepBytes = file.entry.info.sizeBytes / SAMPLES_PER_FILE;
  const tids: number[] = [];
  const times: number[] = [];
  let bytesToNext = stepBytes / 2;
  for (const [number, entry] of (yield* reader.root()).pages.entries()) {
    const page = yield* reader.page(number);
    for (let at = 0; at < entry.blocks; at++) {
      const block = page.block(at);
      const bytes = block.size + entry.size / entry.blocks;
      for (const run of runsOfBlock(block)) {
        bytesToNext -= (bytes * run.rows) / block.rows;
        for (; bytesToNext < 0; bytesToNext += stepBytes) {
          // The runs of a file often cover the same times, so each sample takes another place in
          // its run. Otherwise all samples would have the same time.
          const place = (times.length * GOLDEN_RATIO) % 1;
          tids.push(run.tid);
          times.push(
            (yield* reader.timesOf(block))[rowAt(run, place / valueShareOf(block, bytes))]!,
          );
        }
      }
      block.evictDecoded();
    }
    yield;
  }
  return { tids: Uint32Array.from(tids), times: Float64Array.from(times) };
}

/** The share of a block's bytes that shrinks with its rows. The rest is freed only with a run's last row. */
function valueShareOf({ size, layout }: StoredBlock, bytes: number): number {
  return Math.max(1, size - LEAST_COLUMN_BYTES * (layout.colIds.length + 1)) / bytes;
}

/** A `place` of 0 is the run's first row, and one of 1 or more its last. */
function rowAt({ begin, rows }: StoredRun, place: number): number {
  return begin + Math.min(rows - 1, Math.floor(place * rows));
}
