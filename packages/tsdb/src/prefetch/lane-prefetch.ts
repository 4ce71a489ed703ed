import type { Prefetcher } from '@tdnode/common';
import type { CursorSpec } from '../cursor/scan.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { StoredRun } from '../segment/table-runs.ts';
import { GroupPrefetch, START_RUNS } from './group-prefetch.ts';
import { RegionScout } from './region-scout.ts';
import { positionOf, type Place } from './region.ts';

/**
 * Loads a lane of a cursor ahead of it, beyond the runs that its table's `GroupPrefetch` has
 * loaded.
 */
export class LanePrefetch {
  readonly #prefetcher: Prefetcher;
  readonly #files: readonly SegmentFile[];
  readonly #spec: CursorSpec;
  readonly #missesBefore: number;
  /**
   * The number of runs that are already loaded. They need no scout, unless the query misses the
   * cache.
   */
  #loadedRuns: number;
  #scout: RegionScout | undefined;

  /** `files` ascend by partition. */
  constructor(
    prefetcher: Prefetcher,
    files: readonly SegmentFile[],
    tid: number,
    spec: CursorSpec,
  ) {
    this.#prefetcher = prefetcher;
    this.#files = files;
    this.#spec = spec;
    this.#missesBefore = prefetcher.misses;
    this.#loadedRuns = GroupPrefetch.hasLoaded(prefetcher, tid, spec) ? Infinity : START_RUNS;
  }

  /** Follows the lookup of a run, in file number `file` of the lane and in its page `page`. */
  reach(run: StoredRun, file: number, page: number): void {
    // The scout starts at the last loaded run already, since the cursor's next step looks up the
    // run after it.
    if (--this.#loadedRuns > 0 && this.#prefetcher.misses === this.#missesBefore) return;
    const { descending } = this.#spec;
    const inOrder = descending ? this.#files.length - 1 - file : file;
    const place = { file: inOrder, page, block: run.block.number };
    if (this.#scout?.isOutdated !== false) this.#scout = this.#scoutFrom(run, place);
    this.#scout.reach(positionOf(place, descending));
  }

  #scoutFrom({ tid, tsFirst, tsLast }: StoredRun, { file }: Place): RegionScout {
    const { from, to, descending } = this.#spec;
    const rest = descending ? { to: Math.min(to, tsLast) } : { from: Math.max(from, tsFirst) };
    const files = descending ? this.#files.toReversed() : this.#files;
    const gaps = GroupPrefetch.gapsOf(this.#prefetcher);
    return new RegionScout(
      this.#prefetcher,
      { files, tids: [tid], spec: { ...this.#spec, ...rest }, readBy: 'cursors' },
      { start: { file, page: 0 }, isCertain: false, gaps, lead: 'reader' },
    );
  }
}
