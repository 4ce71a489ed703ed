import { CorruptionError } from '@tdnode/common';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { FlushedTombstones } from '../manifest/tombstones.ts';
import { LoadingReader } from '../prefetch/loading-reader.ts';
import type { SegmentInfo } from '../segment/segment-types.ts';
import { runsOfPage, type StoredRun } from '../segment/table-runs.ts';
import { RowMatcher } from './shared-rows.ts';

/** The runs to compare between two yields. */
const STEP_RUNS = 64;

/** The tables and times of a file or of an index page. */
type Bounds = Pick<SegmentInfo, 'tidFirst' | 'tidLast' | 'tsFirst' | 'tsLast'>;

/**
 * Knows which files are *rivals*, that is, have a row of the same table and time. Files never
 * change, so each pair is compared once, and only where their indexes overlap.
 */
export class Rivals {
  /** By `seq`, for the files that have been compared with each other. */
  readonly #known = new Map<number, Set<number>>();

  /** Compares the new files of a set, which the caller retains. */
  *update(files: FileSet, onCorruption: (error: CorruptionError) => void): Generator<void, void> {
    const present = new Set(files.files.map(({ entry }) => entry.seq));
    for (const seq of this.#known.keys()) if (!present.has(seq)) this.#known.delete(seq);
    for (const partition of Map.groupBy(files.files, ({ entry }) => entry.partition).values()) {
      for (const file of partition) {
        if (this.#known.has(file.entry.seq)) continue;
        try {
          yield* this.#add(file, partition, files.tombstones);
        } catch (error) {
          if (!(error instanceof CorruptionError)) throw error;
          // The repair replaces the corrupt file with a new one, which is compared in turn.
          this.#known.set(file.entry.seq, new Set());
          onCorruption(error);
        }
      }
    }
  }

  /** The rivals whose rows replace those of a file: the older ones if the first write wins, otherwise the newer. */
  winnersOver(file: SegmentFile, { files }: FileSet, policy: DuplicatePolicy): SegmentFile[] {
    const rivals = this.#known.get(file.entry.seq);
    if (rivals === undefined || rivals.size === 0) return [];
    const at = files.indexOf(file);
    const side = policy === 'first' ? files.slice(0, at) : files.slice(at + 1);
    return side.filter(({ entry }) => rivals.has(entry.seq));
  }

  *#add(
    file: SegmentFile,
    partition: readonly SegmentFile[],
    tombstones: FlushedTombstones,
  ): Generator<void, void> {
    const { seq, info } = file.entry;
    const candidates = partition.filter(
      ({ entry }) => this.#known.has(entry.seq) && overlap(entry.info, info),
    );
    const rivals = candidates.length === 0 ? [] : yield* findRivals(file, candidates, tombstones);
    this.#known.set(seq, new Set(rivals));
    for (const rival of rivals) this.#known.get(rival)!.add(seq);
  }
}

/** Returns the `seq` of each candidate that shares a row with the file. */
function* findRivals(
  file: SegmentFile,
  candidates: readonly SegmentFile[],
  tombstones: FlushedTombstones,
): Generator<void, number[]> {
  using readers = new DisposableStack();
  const own = readers.use(new LoadingReader(file));
  const undecided = new Set(candidates.map((other) => readers.use(new LoadingReader(other))));
  const matcher = new RowMatcher(own, tombstones);
  const rivals: number[] = [];
  let compared = 0;
  for (const [number, bounds] of (yield* own.root()).pages.entries()) {
    const near = [...undecided].filter((other) => overlap(other.file.entry.info, bounds));
    if (near.length === 0) continue;
    for (const run of runsOfPage(yield* own.page(number))) {
      for (const other of near) {
        if (!undecided.has(other) || !(yield* sharesRow(matcher, run, other))) continue;
        undecided.delete(other);
        rivals.push(other.file.entry.seq);
      }
      if (run.block.tidLast === run.tid) run.block.evictDecoded();
      if (++compared % STEP_RUNS === 0) yield;
    }
  }
  return rivals;
}

function* sharesRow(
  matcher: RowMatcher,
  run: StoredRun,
  other: LoadingReader,
): Generator<void, boolean> {
  for (const otherRun of yield* matcher.overlapping(run, other))
    if ((yield* matcher.match(run, other, otherRun)).count > 0) return true;
  return false;
}

function overlap(a: Bounds, b: Bounds): boolean {
  const shareTables = a.tidFirst <= b.tidLast && b.tidFirst <= a.tidLast;
  return shareTables && a.tsFirst <= b.tsLast && b.tsFirst <= a.tsLast;
}
