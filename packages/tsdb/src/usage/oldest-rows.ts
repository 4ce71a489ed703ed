import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { sampleFile, type FileSamples } from './file-samples.ts';

/** What a size limit may do with a table's rows. `uncounted` ones are not part of the size. */
export type RowClass = 'removable' | 'spared' | 'uncounted';

/** Stands for some bytes of rows around a stored time. */
export interface RowSample {
  readonly time: number;
  readonly bytes: number;
  readonly isRemovable: boolean;
}

/** Finds the times of a store's oldest rows. It reads only the oldest files' indexes, and each once. */
export class OldestRowsFinder {
  readonly #known = new WeakMap<SegmentFile, FileSamples>();

  /**
   * Returns samples of the oldest rows, oldest first. They cover all rows before some time, which
   * is late enough for the removable samples to add up to at least `bytes`, unless the files have
   * less. Throws CorruptionError.
   */
  *find(
    files: FileSet,
    bytes: number,
    classOf: (tid: number) => RowClass,
  ): Generator<void, RowSample[]> {
    const byAge = files.files.toSorted((a, b) => a.entry.info.tsFirst - b.entry.info.tsFirst);
    const found: RowSample[] = [];
    // Files overlap, so a sample waits here until no unread file can have an older row.
    let waiting: RowSample[] = [];
    let removableBytes = 0;
    for (let at = 0; at < byAge.length && removableBytes < bytes; at++) {
      const file = byAge[at]!;
      const samples = this.#known.get(file) ?? (yield* sampleFile(file));
      this.#known.set(file, samples);
      waiting.push(...countedSamples(files, file, samples, classOf));
      const unreadFrom = byAge[at + 1]?.entry.info.tsFirst ?? Infinity;
      const complete = waiting.filter(({ time }) => time < unreadFrom);
      for (const sample of complete.sort((a, b) => a.time - b.time)) {
        found.push(sample);
        if (sample.isRemovable) removableBytes += sample.bytes;
      }
      waiting = waiting.filter(({ time }) => time >= unreadFrom);
      yield;
    }
    return found;
  }
}

/** Leaves out the rows that are deleted or uncounted. */
function countedSamples(
  { tombstones }: FileSet,
  { entry }: SegmentFile,
  { tids, times, bytesEach }: FileSamples,
  classOf: (tid: number) => RowClass,
): RowSample[] {
  const counted: RowSample[] = [];
  for (const [at, tid] of tids.entries()) {
    const time = times[at]!;
    const rowClass = classOf(tid);
    if (rowClass === 'uncounted') continue;
    if (tombstones.visible(entry, tid, [{ from: time, to: time }]).length === 0) continue;
    counted.push({ time, bytes: bytesEach, isRemovable: rowClass === 'removable' });
  }
  return counted;
}
