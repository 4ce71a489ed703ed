import type { Prefetcher } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { RegionScout } from './region-scout.ts';
import { positionOf, type Region } from './region.ts';

const WHOLE_REGION = { isCertain: true, gaps: 'wide', lead: 'reader' } as const;

/** Loads the files of a `BatchScan` ahead of it. After each call, the scan yields if the query `isWaiting`. */
export class BatchPrefetch {
  readonly #prefetcher: Prefetcher;
  readonly #region: Region;
  readonly #numbers: ReadonlyMap<SegmentFile, number>;
  #blocks: RegionScout | undefined;
  /** The files whose indexes were loaded last. */
  #indexed: readonly SegmentFile[] | undefined;

  constructor(prefetcher: Prefetcher, region: Omit<Region, 'readBy'>) {
    this.#prefetcher = prefetcher;
    this.#region = { ...region, readBy: 'batches' };
    this.#numbers = new Map(region.files.map((file, number) => [file, number]));
  }

  /** Precedes the use of the indexes of a partition's files, which the scan may compare before it reads a block. */
  reachIndexes(files: readonly SegmentFile[]): void {
    const last = files.at(-1);
    if (last === undefined || files === this.#indexed) return;
    this.#indexed = files;
    const start = { file: this.#numbers.get(files[0]!)!, page: 0 };
    const beyond = positionOf({ file: this.#numbers.get(last)! + 1, page: 0, block: 0 }, false);
    // Nothing is left to load if the scout of the blocks has passed these files: it has read their
    // indexes.
    if (this.#scoutOfBlocks(start).hasReached(beyond)) return;
    const region = { ...this.#region, files, readBy: 'index' } as const;
    new RegionScout(this.#prefetcher, region, WHOLE_REGION).reach(Infinity);
  }

  /** Precedes the reading of a page's blocks. */
  reachPage(file: SegmentFile, page: number): void {
    const start = { file: this.#numbers.get(file)!, page };
    const nextPage = positionOf({ ...start, page: page + 1, block: 0 }, false);
    this.#scoutOfBlocks(start).reach(nextPage - 1);
  }

  #scoutOfBlocks(start: { readonly file: number; readonly page: number }): RegionScout {
    if (this.#blocks?.isOutdated !== false)
      this.#blocks = new RegionScout(this.#prefetcher, this.#region, { ...WHOLE_REGION, start });
    return this.#blocks;
  }
}
