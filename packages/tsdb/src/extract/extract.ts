import { crc32 } from 'node:zlib';
import type { LoadQueue } from '@tdnode/common';
import { planCompactions } from '../compact/plan.ts';
import { runCompaction, type CompactionInput } from '../compact/run.ts';
import { SegmentOutput, type OutputOptions } from '../flush/output.ts';
import type { FileSet } from '../manifest/file-set.ts';
import { encodeManifest } from '../manifest/format.ts';
import { MANIFEST } from '../manifest/manifest-file.ts';
import { segmentName, type SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { BackgroundSteps } from '../prefetch/background-steps.ts';
import { openIndex } from '../prefetch/index-prefetch.ts';
import type { AppendTarget } from '../segment/file-appender.ts';
import { hasSorted } from '../segment/segment-format.ts';
import type { SegmentFormats } from '../segment/segment-types.ts';
import { filterFile, predictEntry, type TableFilter } from './filter.ts';

const NOTHING_HIDDEN = [{ from: -Infinity, to: Infinity }];

/** The next bytes of a file of an extract. The receiver owns them. */
export interface ExtractPiece {
  /** Relative to the store's folder. */
  readonly name: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** The CRC-32 of the whole file. Only its last piece has it. */
  readonly crc?: number;
}

/** The files that an extract reads, and how it encodes rows. */
export interface ExtractSource
  extends
    Pick<CompactionInput, 'columnsOf' | 'duplicates' | 'scratches'>,
    Pick<OutputOptions, 'comp' | 'formats' | 'sizes'> {
  readonly files: FileSet;
  readonly loads: LoadQueue | undefined;
  readonly isWanted: TableFilter;
  /** The limit of a merged file. */
  readonly maxFileBytes: number;
  /** Drops the reference to `files` that the caller has taken. */
  readonly release: () => void;
}

/**
 * A copy of a store with only some of its tables, for a split. It has the files that a store with
 * just those tables would have after a flush: segments, and then their manifest. They are produced
 * piece by piece for the receiver, and never written to the local disk.
 */
export class Extract {
  /** Yields undefined where other work may run. Throws CorruptionError. */
  readonly pieces: BackgroundSteps<ExtractPiece | undefined, void>;
  readonly #source: ExtractSource;

  constructor(source: ExtractSource) {
    this.#source = source;
    this.pieces = new BackgroundSteps(this.#run(), source.loads);
  }

  /** Must be called once. */
  close(): void {
    this.pieces.close();
    this.#source.release();
  }

  *#run(): Generator<ExtractPiece | undefined, void> {
    const { manifest } = this.#source.files;
    const segments: SegmentEntry[] = [];
    let { nextSeq } = manifest;
    for (const group of yield* this.#plan()) {
      const entry = yield* this.#segment(group, nextSeq++);
      if (entry !== undefined) segments.push(entry);
      yield;
    }
    // The segments have neither deleted rows nor dropped tables.
    const bytes = encodeManifest({
      ...manifest,
      nextSeq,
      segments,
      droppedTids: [],
      tombstones: [],
    });
    yield { name: MANIFEST, offset: 0, bytes, crc: crc32(bytes) };
  }

  /**
   * Returns the input files of each output segment, in the manifest's order. Merging is slow, so
   * files are merged only if leaving out tables shrinks them so much that the new store would
   * compact them at once.
   */
  *#plan(): Generator<undefined, SegmentFile[][]> {
    const { files, isWanted, sizes, maxFileBytes } = this.#source;
    const inputs = new Map<SegmentEntry, SegmentFile[]>();
    for (const file of files.allFiles) {
      const entry = yield* predictEntry(file, isWanted);
      if (entry !== undefined) inputs.set(entry, [file]);
    }
    // Partitions that are due for a compaction even without a split are not merged here. Under load
    // that would prolong the split, and so lengthen the WAL that it has to copy.
    const due = new Set(
      planCompactions(files.manifest.segments, sizes).map(([first]) => first!.partition),
    );
    for (const plan of planCompactions([...inputs.keys()], sizes)) {
      if (due.has(plan[0]!.partition)) continue;
      if (plan.reduce((sum, { info }) => sum + info.sizeBytes, 0) > maxFileBytes) continue;
      const merged = plan.flatMap((entry) => inputs.get(entry)!);
      inputs.set(plan[0]!, merged);
      for (const entry of plan.slice(1)) inputs.delete(entry);
    }
    return [...inputs.values()];
  }

  /** Turns files into one segment. Returns undefined if they have no row of the tables. */
  *#segment(
    files: readonly SegmentFile[],
    seq: number,
  ): Generator<ExtractPiece | undefined, SegmentEntry | undefined> {
    const { comp, sizes } = this.#source;
    const formats = yield* this.#formatsFor(files);
    const name = segmentName(files[0]!.entry.partition, seq);
    const ready: ExtractPiece[] = [];
    const output = new SegmentOutput({ fs: collector(name, ready), dir: '', comp, formats, sizes });
    for (const _ of this.#write(files, seq, output)) {
      do yield ready.shift();
      while (ready.length > 0);
    }
    const [entry] = output.entries;
    if (entry === undefined) return undefined;
    // The footer was written after the last step.
    const last = ready.pop()!;
    yield* ready;
    yield { ...last, crc: entry.info.crc };
    return entry;
  }

  #keepsBlocks(files: readonly SegmentFile[]): boolean {
    const { formats, files: all } = this.#source;
    const canShareBlocks = formats.withoutStrings >= 2;
    return files.length === 1 && canShareBlocks && !all.tombstones.affects(files[0]!.entry);
  }

  /** Copied strings keep their encoding, so their file keeps its format until a compaction converts it. */
  *#formatsFor(files: readonly SegmentFile[]): Generator<undefined, SegmentFormats> {
    const { formats } = this.#source;
    if (!this.#keepsBlocks(files)) return formats;
    const { format } = yield* openIndex(files[0]!);
    return { ...formats, withStrings: hasSorted(format) ? format : formats.withoutStrings };
  }

  #write(files: readonly SegmentFile[], seq: number, output: SegmentOutput): Generator<void, void> {
    const { isWanted, columnsOf, duplicates, scratches } = this.#source;
    const { tombstones } = this.#source.files;
    if (this.#keepsBlocks(files)) return filterFile(files[0]!, isWanted, seq, output);
    const input: CompactionInput = {
      files,
      seq,
      duplicates,
      scratches,
      columnsOf: (tid, runs) => (isWanted(tid) ? columnsOf(tid, runs) : undefined),
      visible: (entry, tid) => tombstones.visible(entry, tid, NOTHING_HIDDEN),
    };
    return runCompaction(input, output);
  }
}

/** A target that adds each write to `pieces`. It has no file to sync, close or remove. */
function collector(name: string, pieces: ExtractPiece[]): AppendTarget {
  return {
    open: () => ({
      // The writer reuses its buffer.
      write: (bytes, offset) => void pieces.push({ name, offset, bytes: bytes.slice() }),
      sync: () => {},
      close: () => {},
    }),
    unlink: () => {},
  };
}
