/** Estimates from a file's index how its bytes are spread over time. */
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { walkFile, type FileVisitor, type TableSpan } from './file-usage.ts';

/** With this many, an estimate is within a few percent of the file's size. */
const SAMPLES_PER_FILE = 256;
/** Its multiples, modulo 1, cover the range from 0 to 1 evenly. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/** Rows that are evenly spaced among the bytes of a file, so that each stands for `bytesEach` of them. */
export interface FileSamples {
  readonly tids: Uint32Array;
  /** Stored times. The rows of a run are taken to have even intervals. */
  readonly times: Float64Array;
  readonly bytesEach: number;
}

/** Reads only the index pages that have a sample, and yields after each. Throws CorruptionError. */
export function* sampleFile(file: SegmentFile): Generator<void, FileSamples> {
  const { sizeBytes } = file.entry.info;
  const sampler = new Sampler(sizeBytes / SAMPLES_PER_FILE);
  yield* walkFile(file, sampler);
  const { tids, times } = sampler;
  const bytesEach = sizeBytes / Math.max(1, tids.length);
  return { tids: Uint32Array.from(tids), times: Float64Array.from(times), bytesEach };
}

class Sampler implements FileVisitor {
  readonly tids: number[] = [];
  readonly times: number[] = [];
  readonly #stepBytes: number;
  #bytesToNext: number;

  constructor(stepBytes: number) {
    this.#stepBytes = stepBytes;
    this.#bytesToNext = stepBytes / 2;
  }

  addWhole(_span: TableSpan, bytes: number): boolean {
    if (bytes > this.#bytesToNext) return false;
    this.#bytesToNext -= bytes;
    return true;
  }

  addBlock({ page: { runs } }: StoredBlock, own: Iterable<number>, bytesPerRow: number): void {
    for (const run of own) {
      this.#bytesToNext -= runs.rows[run]! * bytesPerRow;
      for (; this.#bytesToNext < 0; this.#bytesToNext += this.#stepBytes) {
        const first = runs.tsFirst[run]!;
        // The runs of a file often cover the same times, so each sample takes another position
        // within its run. Otherwise all samples would have the same time.
        const place = (this.times.length * GOLDEN_RATIO) % 1;
        this.tids.push(runs.tid[run]!);
        this.times.push(first + Math.floor(place * (runs.tsLast[run]! - first)));
      }
    }
  }
}
