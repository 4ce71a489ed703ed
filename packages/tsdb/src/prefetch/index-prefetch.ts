/** Loads the index of a segment for background work that reads no blocks. */
import type { WantedRange } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { PageEntry } from '../segment/segment-index.ts';
import { firstPageOf, type SegmentReader } from '../segment/segment-reader.ts';
import { backgroundPrefetcher } from './background-steps.ts';
import { HeldRanges } from './held-ranges.ts';
import { rootLoads } from './index-loads.ts';
import { RangeList } from './range-list.ts';

/**
 * A round is the pages that are loaded together. Its size doubles while pages are read in order, up
 * to this many.
 */
const MAX_ROUND_PAGES = 32;

/**
 * Pages are asked for in ascending order, and the generators yield only to wait for the disk. Outside
 * of `BackgroundSteps` it does nothing. It must be closed, which evicts what it has loaded.
 */
export class IndexPrefetch {
  readonly #file: SegmentFile;
  readonly #prefetcher = backgroundPrefetcher();
  readonly #root = new HeldRanges(this.#prefetcher);
  readonly #pages = new HeldRanges(this.#prefetcher);
  /** The page after the last round, and the size of that round. */
  #roundEnd = 0;
  #roundPages = 1;

  constructor(file: SegmentFile) {
    this.#file = file;
  }

  /** Does nothing if the root is in memory. */
  *loadRoot(): Generator<undefined, void> {
    const file = this.#file;
    if (this.#prefetcher === undefined || file.isIndexed) return;
    for (const ranges of rootLoads([file])) yield* this.#root.load(ranges);
  }

  /** Follows `loadRoot`. Throws CorruptionError if the root is corrupt. */
  *loadPage(number: number): Generator<undefined, void> {
    if (this.#prefetcher === undefined || number < this.#roundEnd) return;
    const reader = this.#file.reader();
    if (number >= reader.pages.length || reader.isCached(number)) return;
    const isInOrder = number === this.#roundEnd;
    this.#roundPages = isInOrder ? Math.min(2 * this.#roundPages, MAX_ROUND_PAGES) : 1;
    this.#roundEnd = number + this.#roundPages;
    const pages = reader.pages.slice(number, this.#roundEnd);
    this.#pages.pass(pages[0]!.offset);
    yield* this.#pages.load(joinedRanges(this.#file.path, pages));
  }

  /** Loads the root, and the page with a table's first run. Throws like `loadPage`. */
  *loadFirstRun(tid: number): Generator<undefined, void> {
    if (this.#prefetcher === undefined || this.#file.isReleased) return;
    yield* this.loadRoot();
    if (!this.#file.isReleased) yield* this.loadPage(firstPageOf(this.#file.reader(), tid));
  }

  close(): void {
    this.#root.close();
    this.#pages.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Like `file.reader()`, without waiting for the disk. The caller retains the file. */
export function* openIndex(file: SegmentFile): Generator<undefined, SegmentReader> {
  using prefetch = new IndexPrefetch(file);
  yield* prefetch.loadRoot();
  return file.reader();
}

function joinedRanges(path: string, pages: readonly PageEntry[]): WantedRange[] {
  const ranges = new RangeList('wide');
  for (const { offset, size } of pages) ranges.add({ path, position: offset, length: size });
  return ranges.take();
}
