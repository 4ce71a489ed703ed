import { crc32 } from 'node:zlib';
import { planRewrites } from '../compact/plan.ts';
import { runCompaction, type CompactionInput } from '../compact/run.ts';
import { SegmentOutput, type OutputOptions } from '../flush/output.ts';
import type { FileSet } from '../manifest/file-set.ts';
import { encodeManifest } from '../manifest/format.ts';
import { MANIFEST } from '../manifest/manifest-file.ts';
import { segmentName, type SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { AppendTarget } from '../segment/file-appender.ts';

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
    Pick<OutputOptions, 'comp' | 'format' | 'sizes'> {
  readonly files: FileSet;
  /** Drops the reference to `files` that the caller has taken. */
  readonly release: () => void;
}

/**
 * The folder that a store would have after a flush if it held only some of its tables: compacted
 * segments, and then their manifest. It is produced piece by piece, and never written to disk here.
 */
export class Extract {
  /** Yields undefined where other work may run. Throws CorruptionError. */
  readonly pieces: Generator<ExtractPiece | undefined, void>;
  readonly #source: ExtractSource;

  constructor(source: ExtractSource) {
    this.#source = source;
    this.pieces = this.#run();
  }

  /** Must be called once. */
  close(): void {
    this.pieces.return();
    this.#source.release();
  }

  *#run(): Generator<ExtractPiece | undefined, void> {
    const { manifest, allFiles } = this.#source.files;
    const segments: SegmentEntry[] = [];
    let { nextSeq } = manifest;
    const bySeq = new Map(allFiles.map((file) => [file.entry.seq, file]));
    for (const plan of planRewrites(manifest.segments, () => true)) {
      const group = plan.map(({ seq }) => bySeq.get(seq)!);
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

  /** Merges files into one segment. Returns undefined if they have no row of the tables. */
  *#segment(
    files: readonly SegmentFile[],
    seq: number,
  ): Generator<ExtractPiece | undefined, SegmentEntry | undefined> {
    const { columnsOf, duplicates, scratches, comp, format, sizes } = this.#source;
    const { tombstones } = this.#source.files;
    const name = segmentName(files[0]!.entry.partition, seq);
    const ready: ExtractPiece[] = [];
    const output = new SegmentOutput({ fs: collector(name, ready), dir: '', comp, format, sizes });
    const visible: CompactionInput['visible'] = (entry, tid) =>
      tombstones.visible(entry, tid, NOTHING_HIDDEN);
    const input = { files, seq, columnsOf, duplicates, scratches, visible };
    for (const _ of runCompaction(input, output)) {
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
