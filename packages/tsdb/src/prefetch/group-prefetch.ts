/** Loads the rows of a group of tables before their cursors are opened. */
import type { Prefetcher, Reach, TablePrefetch } from '@tdnode/common';
import type { CursorSpec } from '../cursor/scan.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { Gaps } from './range-list.ts';
import { RegionScout, coldQuery } from './region-scout.ts';
import { firstTableFrom } from './region.ts';

/**
 * The number of runs per lane that are loaded for the `start` of a table. A cursor looks up the
 * second run when it returns the first, so three are enough for a reader of one block.
 */
export const START_RUNS = 3;
/** A query reads from a few groups at a time: for example the current and the next, of rows and of rollup states. */
const REMEMBERED_GROUPS = 8;

/** Tables, and what of each is wanted. */
export interface TableGroup {
  /** Ascending. */
  readonly tids: Uint32Array;
  readonly spec: CursorSpec;
  /** With `newest`, only each table's newest run is loaded. */
  readonly reach: Reach | 'newest';
}

/** The latest groups of each query, newest first. */
const groupsOf = new WeakMap<Prefetcher, readonly GroupPrefetch[]>();

/** Begins to load a group, if a cold query is running. */
export function prefetchGroup(files: FileSet, group: TableGroup): GroupPrefetch | undefined {
  const prefetcher = coldQuery();
  return prefetcher && new GroupPrefetch(prefetcher, files, group);
}

/** The loading of one group. */
export class GroupPrefetch implements TablePrefetch {
  readonly #tids: Uint32Array;
  readonly #spec: CursorSpec;
  readonly #reach: TableGroup['reach'];
  readonly #gaps: Gaps;
  readonly #scouts: readonly RegionScout[];

  constructor(
    prefetcher: Prefetcher,
    { files, lanes }: FileSet,
    { tids, spec, reach }: TableGroup,
  ) {
    const earlier = groupsOf.get(prefetcher) ?? [];
    const hasOneTable = tids.length === 1 && earlier.every((group) => group.#hasOnly(tids[0]!));
    const gaps = hasOneTable ? 'narrow' : 'wide';
    const limit = reach === 'all' ? {} : { runsPerTable: reach === 'start' ? START_RUNS : 1 };
    const scoutOf = (lane: readonly SegmentFile[]): RegionScout =>
      new RegionScout(
        prefetcher,
        {
          files: spec.descending ? lane.toReversed() : lane,
          tids,
          spec,
          readBy: 'cursors',
          ...limit,
        },
        { isCertain: reach === 'all', gaps, lead: 'budget' },
      );
    this.#tids = tids;
    this.#spec = spec;
    this.#reach = reach;
    this.#gaps = gaps;
    // The `start` of a table is loaded for each lane, because a cursor opens the first run of every
    // lane, however old its partition is.
    this.#scouts = (reach === 'all' ? [files] : lanes).map(scoutOf);
    groupsOf.set(prefetcher, [this, ...earlier.slice(0, REMEMBERED_GROUPS - 1)]);
  }

  /** Whether a group of the query has loaded all that this cursor reads. */
  static hasLoaded(prefetcher: Prefetcher, tid: number, spec: CursorSpec): boolean {
    return groupsOf.get(prefetcher)?.some((group) => group.#covers(tid, spec)) === true;
  }

  /**
   * The kind of gaps to read for this query: `narrow` if all its groups so far had the same single
   * table.
   */
  static gapsOf(prefetcher: Prefetcher): Gaps {
    const newest = groupsOf.get(prefetcher)?.[0];
    return newest === undefined ? 'narrow' : newest.#gaps;
  }

  get bytes(): number {
    return this.#scouts.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get isComplete(): boolean {
    return this.#scouts.every((scout) => scout.isComplete);
  }

  wait(): void {
    for (const scout of this.#scouts) scout.reach(Infinity);
  }

  #hasOnly(tid: number): boolean {
    return this.#gaps === 'narrow' && this.#tids[0] === tid;
  }

  #covers(tid: number, { from, to, colIds }: CursorSpec): boolean {
    const tids = this.#tids;
    const spec = this.#spec;
    if (this.#reach !== 'all' || !this.isComplete) return false;
    if (from < spec.from || to > spec.to) return false;
    if (tids[firstTableFrom(tids, tid)] !== tid) return false;
    return colIds.every((colId) => spec.colIds.includes(colId));
  }
}
