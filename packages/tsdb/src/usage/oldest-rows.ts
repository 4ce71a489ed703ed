import type { FileSet, PinnedFiles } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { Compression } from '../segment/segment-types.ts';
import { BlockScale } from './block-scale.ts';
import { sampleFile, type FileSamples } from './file-samples.ts';
import { freedBytesOf } from './freed-bytes.ts';
import type { SpaceMeter } from './space-meter.ts';

/** Whether a size limit may remove a table's rows, and they count towards the size. */
export type IsRemovable = (tid: number) => boolean;

/** Stands for some bytes of rows around a stored time. */
export interface RowSample {
  readonly time: number;
  readonly bytes: number;
}

/** The parts of the store that `OldestRows` uses. */
export interface OldestRowsHost {
  readonly meter: Pick<SpaceMeter, 'hidersOf' | 'garbageOf'>;
  comp(): Compression;
  pinFiles(): PinnedFiles;
}

/**
 * Tells a size limit what the removal of a store's oldest rows would free. Samples suggest a time,
 * and `freedBefore` measures it. Only flushed rows count. The generators throw CorruptionError.
 */
export class OldestRows {
  readonly #host: OldestRowsHost;
  readonly #samples = new WeakMap<SegmentFile, FileSamples>();

  constructor(host: OldestRowsHost) {
    this.#host = host;
  }

  /**
   * Returns samples of the oldest removable rows, oldest first. They cover all rows before some time,
   * which is late enough for them to add up to at least `bytes`, unless the files have less.
   */
  *sample(bytes: number, isRemovable: IsRemovable): Generator<void, RowSample[]> {
    using pin = this.#host.pinFiles();
    const byAge = pin.files.files.toSorted((a, b) => a.entry.info.tsFirst - b.entry.info.tsFirst);
    const found: RowSample[] = [];
    // Files overlap, so a sample waits here until no unread file can have an older row.
    let waiting: RowSample[] = [];
    let foundBytes = 0;
    for (let at = 0; at < byAge.length && foundBytes < bytes; at++) {
      waiting.push(...(yield* this.#samplesOf(byAge[at]!, pin.files, isRemovable)));
      const unreadFrom = byAge[at + 1]?.entry.info.tsFirst ?? Infinity;
      const complete = waiting.filter(({ time }) => time < unreadFrom);
      for (const sample of complete.sort((a, b) => a.time - b.time)) {
        found.push(sample);
        foundBytes += sample.bytes;
      }
      waiting = waiting.filter(({ time }) => time >= unreadFrom);
      yield;
    }
    return found;
  }

  /** Leaves out deleted rows. The others share the file's bytes without its garbage. */
  *#samplesOf(
    file: SegmentFile,
    { tombstones }: FileSet,
    isRemovable: IsRemovable,
  ): Generator<void, RowSample[]> {
    const { entry } = file;
    const { tids, times } = this.#samples.get(file) ?? (yield* sampleFile(file));
    this.#samples.set(file, { tids, times });
    const visible = Array.from(times, (time, at) => ({ time, tid: tids[at]! })).filter(
      ({ time, tid }) => tombstones.visible(entry, tid, [{ from: time, to: time }]).length > 0,
    );
    const bytes = (entry.info.sizeBytes - this.#host.meter.garbageOf(entry)) / visible.length;
    return visible.filter(({ tid }) => isRemovable(tid)).map(({ time }) => ({ time, bytes }));
  }

  /** Measures the bytes that the removal of the rows before a time would free, but not much further than `enough`. */
  *freedBefore(before: number, isRemovable: IsRemovable, enough: number): Generator<void, number> {
    using pin = this.#host.pinFiles();
    const removal = { before, isRemovable, scale: new BlockScale(this.#host.comp()) };
    const reached = pin.files.files.filter(({ entry }) => entry.info.tsFirst < before);
    // A file that goes as a whole needs only its index read, so those come first.
    const byEnd = reached.toSorted((a, b) => a.entry.info.tsLast - b.entry.info.tsLast);
    let bytes = 0;
    for (const file of byEnd) {
      if (bytes > enough) break;
      bytes += yield* freedBytesOf(file, this.#host.meter.hidersOf(file, pin.files), removal);
    }
    return bytes;
  }
}
