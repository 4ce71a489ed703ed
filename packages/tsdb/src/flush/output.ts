import { isSystemError, type DiskAccount, type Reservation } from '@tdnode/common';
import { segmentName, type SegmentEntry } from '../manifest/manifest.ts';
import type { AppendTarget, FileAppender } from '../segment/file-appender.ts';
import type {
  Compression,
  CopiedRun,
  RawBlock,
  RowSource,
  SegmentFormat,
  SegmentFormats,
} from '../segment/segment-types.ts';
import { SegmentWriter, type AdjacentTables, type BlockSizes } from '../segment/segment-writer.ts';

/** The most files of a job that may be syncing in the background while it writes its next one. */
const MAX_SYNCING_FILES = 3;

/** The location and format of a job's output files. */
export interface OutputOptions {
  readonly fs: AppendTarget;
  readonly dir: string;
  readonly comp: Compression;
  readonly formats: SegmentFormats;
  readonly sizes: BlockSizes;
}

/**
 * The segment files that one job writes. A file is created with its first block, and `abandon`
 * removes all of them if the job does not complete.
 */
export class SegmentOutput {
  /** The files that are complete and synced. */
  readonly entries: SegmentEntry[] = [];
  /** The complete files that follow those, oldest first. */
  readonly #syncing: { readonly file: FileAppender; readonly entry: SegmentEntry }[] = [];
  readonly #options: OutputOptions;
  #writer: SegmentWriter | undefined;
  #partition = 0;
  #seq = 0;
  #format: SegmentFormat;
  #reservation: Reservation | undefined;
  #spentBytes = 0;

  constructor(options: OutputOptions) {
    this.#options = options;
    this.#format = options.formats.withStrings;
  }

  get sizes(): BlockSizes {
    return this.#options.sizes;
  }

  /** The format of the current file. */
  get format(): SegmentFormat {
    return this.#format;
  }

  /** The bytes that were written, or were about to be. */
  get spentBytes(): number {
    return this.#spentBytes;
  }

  /** Sets space aside until `release`. This and every later write may throw `NoRoomError`. */
  reserve(account: DiskAccount, bytes: number): void {
    this.#reservation = account.reserve('rewrite', bytes);
  }

  release(): void {
    this.#reservation?.release();
  }

  /** Selects the file that the following rows go to. */
  begin(partition: number, seq: number, mayHaveStrings: boolean): void {
    const { formats } = this.#options;
    this.#format = mayHaveStrings ? formats.withStrings : formats.withoutStrings;
    this.#partition = partition;
    this.#seq = seq;
  }

  /** As `SegmentWriter.addRows`. */
  addRows(tid: number, source: RowSource, from: number, to: number): void {
    this.#open().addRows(tid, source, from, to);
  }

  /** As `SegmentWriter.addTables`. */
  addTables(source: RowSource, tables: AdjacentTables): void {
    this.#open().addTables(source, tables);
  }

  /** Copies a block of another file without decoding it. */
  addCopy(block: RawBlock): void {
    this.#open().addCopy(block);
  }

  /** As `SegmentWriter.beginCopy`. */
  beginCopy(block: RawBlock, tidLast: number): number {
    return this.#open().beginCopy(block, tidLast);
  }

  addCopiedRun(number: number, run: CopiedRun): void {
    this.#open().addCopiedRun(number, run);
  }

  #open(): SegmentWriter {
    if (this.#writer !== undefined) return this.#writer;
    const { fs, comp, sizes } = this.#options;
    const format = this.#format;
    const path = this.#path(this.#partition, this.#seq);
    const beforeWrite = (bytes: number): void => {
      this.#spentBytes += bytes;
      this.#reservation?.spend(bytes);
    };
    return (this.#writer = new SegmentWriter(fs, path, { comp, format, beforeWrite, ...sizes }));
  }

  /** Finishes the current file, if any rows were added. Yields only to wait until all files are synced. */
  *finish(maxVersion: number): Generator<void, void> {
    yield* this.endFile(maxVersion);
    yield* this.#commitAllBut(0);
  }

  /** Like `finish`, which must follow, but the next file may be written during this one's sync. */
  *endFile(maxVersion: number): Generator<void, void> {
    if (this.#writer === undefined) return;
    const { file } = this.#writer;
    const info = this.#writer.end({ maxVersion });
    this.#writer = undefined;
    this.#syncing.push({ file, entry: { partition: this.#partition, seq: this.#seq, info } });
    yield* this.#commitAllBut(file.beginSync() ? MAX_SYNCING_FILES : 0);
  }

  *#commitAllBut(count: number): Generator<void, void> {
    while (this.#syncing.length > count) {
      const { file, entry } = this.#syncing[0]!;
      yield* file.awaitSync();
      file.commit();
      this.#syncing.shift();
      this.entries.push(entry);
    }
  }

  /**
   * Removes all output files. A file that cannot be removed is an orphan, which the next
   * `Store.open` deletes.
   */
  abandon(): void {
    ignoreIoErrors(() => this.#writer?.abort());
    this.#writer = undefined;
    for (const { file } of this.#syncing.splice(0)) ignoreIoErrors(() => file.abort());
    for (const { partition, seq } of this.entries) {
      ignoreIoErrors(() => this.#options.fs.unlink(this.#path(partition, seq)));
    }
  }

  #path(partition: number, seq: number): string {
    return `${this.#options.dir}/${segmentName(partition, seq)}`;
  }
}

function ignoreIoErrors(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!isSystemError(error)) throw error;
  }
}
