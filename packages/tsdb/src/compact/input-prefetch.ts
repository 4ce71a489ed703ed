/** Loads the input files of a compaction ahead of it. A run is the rows of one table in one block. */
import type { ListedFile } from '../prefetch/index-loads.ts';
import { SegmentPrefetch } from '../prefetch/segment-prefetch.ts';
import type { IndexedFile } from '../manifest/segment-file.ts';
import type { StoredRun } from '../segment/table-runs.ts';

/** A file that a compaction can load. */
export type InputFile = IndexedFile & ListedFile;

/** One `SegmentPrefetch` for each file. The generators yield only to wait for the disk. */
export class InputPrefetch {
  readonly #files: readonly InputFile[];
  readonly #all: SegmentPrefetch[];
  readonly #byPath: Map<string, SegmentPrefetch>;

  constructor(files: readonly InputFile[]) {
    this.#files = files;
    this.#all = files.map((file) => new SegmentPrefetch(file, files.length));
    this.#byPath = new Map(files.map(({ path }, i) => [path, this.#all[i]!]));
  }

  /** Opens the indexes, and loads their first pages. Throws CorruptionError. */
  *open(): Generator<undefined, void> {
    yield* sideBySide(this.#all.map((one) => one.loadRoot()));
    for (const [i, file] of this.#files.entries()) this.#all[i]!.begin(file.reader().pages);
    yield* sideBySide(this.#all.map((one) => one.loadPage(0)));
  }

  /** Whether a table's runs can be collected without waiting. */
  hasPagesThrough(tid: number): boolean {
    for (const one of this.#all) if (!one.hasPagesThrough(tid)) return false;
    return true;
  }

  loadPagesThrough(tid: number): Generator<undefined, void> {
    return sideBySide(this.#all.map((one) => one.loadPagesThrough(tid)));
  }

  hasBlocks(runs: readonly StoredRun[]): boolean {
    for (const run of runs) if (!this.#of(run).hasBlock(run.block)) return false;
    return true;
  }

  *loadBlocks(runs: readonly StoredRun[]): Generator<undefined, void> {
    for (const run of runs) yield* this.#of(run).loadBlock(run.block);
  }

  /** Announces that the compaction is done with all runs that precede this one in its file. */
  passTo(run: StoredRun): void {
    this.#of(run).passTo(run.block);
  }

  close(): void {
    for (const one of this.#all) one.close();
  }

  #of(run: StoredRun): SegmentPrefetch {
    return this.#byPath.get(pathOf(run))!;
  }
}

/** Keeps the next blocks of each file loaded while a cursor merges one table's runs. */
export class MergeWindow {
  readonly #prefetch: InputPrefetch;
  readonly #aheadRows: number;
  /** For each file, the runs that the cursor has not finished, the last one first. */
  readonly #unread: StoredRun[][];

  /** `runs` ascend by their first time. A step of the cursor returns up to `blockRows`. */
  constructor(prefetch: InputPrefetch, runs: readonly StoredRun[], blockRows: number) {
    this.#prefetch = prefetch;
    // Load twice a step's rows, because a step may also skip deleted rows, and it looks at the run
    // after its last one.
    this.#aheadRows = 2 * blockRows;
    const byPath = new Map(runs.map((run): [string, StoredRun[]] => [pathOf(run), []]));
    for (const run of runs.toReversed()) byPath.get(pathOf(run))!.push(run);
    this.#unread = [...byPath.values()];
  }

  /** Loads what the cursor needs for its next step, after it has returned the rows up to `time`. */
  *loadAfter(time: number): Generator<undefined, void> {
    for (const runs of this.#unread) {
      while (runs.length > 0 && runs.at(-1)!.tsLast <= time) runs.pop();
      if (runs.length === 0) continue;
      this.#prefetch.passTo(runs.at(-1)!);
      // The current run does not count towards `#aheadRows`, since it may have only one row left.
      const wanted = [runs.at(-1)!];
      for (let at = runs.length - 2, rows = 0; at >= 0 && rows < this.#aheadRows; at--) {
        wanted.push(runs[at]!);
        rows += runs[at]!.rows;
      }
      yield* this.#prefetch.loadBlocks(wanted);
    }
  }
}

/** The path of the run's file. */
export function pathOf({ block }: StoredRun): string {
  return block.page.context.path;
}

/** Lets several loads wait for the disk together. */
function* sideBySide(loads: readonly Generator<undefined, void>[]): Generator<undefined, void> {
  for (let waiting = loads; ;) {
    waiting = waiting.filter((load) => load.next().done !== true);
    if (waiting.length === 0) return;
    yield;
  }
}
