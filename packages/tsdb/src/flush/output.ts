/**
 * The segment files that one job writes: begun when there is a first block, removed again unless the job
 * comes to its end.
 */
import type { FileSystem } from '@tdnode/common';
import { segmentName, type SegmentEntry } from '../manifest/manifest.ts';
import type { Compression, RawBlock, RowSource, SegmentFormat } from '../segment/segment-types.ts';
import { SegmentWriter, type BlockSizes } from '../segment/segment-writer.ts';
import { isIoError } from '../manifest/file-set.ts';

/** What a job writes with. */
export interface OutputOptions {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly comp: Compression;
  readonly format: SegmentFormat;
  readonly sizes: BlockSizes;
}

/** See the head of this file. */
export class SegmentOutput {
  readonly entries: SegmentEntry[] = [];
  readonly #options: OutputOptions;
  #writer: SegmentWriter | undefined;
  #partition = 0;
  #seq = 0;

  constructor(options: OutputOptions) {
    this.#options = options;
  }

  get sizes(): BlockSizes {
    return this.#options.sizes;
  }

  /** The following blocks go to this file. */
  begin(partition: number, seq: number): void {
    this.#partition = partition;
    this.#seq = seq;
  }

  /** As `SegmentWriter.addRows`. */
  addRows(tid: number, source: RowSource, from: number, to: number): void {
    this.#open().addRows(tid, source, from, to);
  }

  /** Adds a block of another file as it is. */
  addCopy(block: RawBlock): void {
    this.#open().addCopy(block);
  }

  #open(): SegmentWriter {
    if (this.#writer !== undefined) return this.#writer;
    const { fs, comp, format, sizes } = this.#options;
    const path = this.#path(this.#partition, this.#seq);
    return (this.#writer = new SegmentWriter(fs, path, { comp, format, ...sizes }));
  }

  /** Ends the file, if a block came. */
  finish(maxVersion: number): void {
    if (this.#writer === undefined) return;
    const info = this.#writer.finish({ maxVersion });
    this.#writer = undefined;
    this.entries.push({ partition: this.#partition, seq: this.#seq, info });
  }

  /** Removes all files. What can't be removed is an orphan, and goes when the store is opened again. */
  abandon(): void {
    ignoringDisk(() => this.#writer?.abort());
    this.#writer = undefined;
    for (const { partition, seq } of this.entries) {
      ignoringDisk(() => this.#options.fs.unlink(this.#path(partition, seq)));
    }
  }

  #path(partition: number, seq: number): string {
    return `${this.#options.dir}/${segmentName(partition, seq)}`;
  }
}

function ignoringDisk(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!isIoError(error)) throw error;
  }
}
