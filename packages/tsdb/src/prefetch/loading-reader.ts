import type { TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { firstPageOf, type SegmentReader } from '../segment/segment-reader.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { TableRuns, type StoredRun } from '../segment/table-runs.ts';
import { backgroundPrefetcher } from './background-steps.ts';
import { HeldRanges } from './held-ranges.ts';
import { IndexPrefetch } from './index-prefetch.ts';
import { FETCHED_AHEAD_BYTES } from './segment-prefetch.ts';

/**
 * Reads some pages and blocks of a file for background work, best by ascending tid. The generators
 * yield only to wait for the disk, and throw CorruptionError. The caller retains the file.
 */
export class LoadingReader implements Disposable {
  readonly file: SegmentFile;
  readonly #index: IndexPrefetch;
  readonly #blocks = new HeldRanges(backgroundPrefetcher());
  #lastBlock: StoredBlock | undefined;

  constructor(file: SegmentFile) {
    this.file = file;
    this.#index = new IndexPrefetch(file);
  }

  *root(): Generator<undefined, SegmentReader> {
    yield* this.#index.loadRoot();
    return this.file.reader();
  }

  /** Follows `root`. */
  *page(number: number): Generator<undefined, IndexPage> {
    yield* this.#index.loadPage(number);
    return this.file.reader().page(number);
  }

  /** The runs of a table that overlap a time range. */
  *runsOf(tid: number, range: TimeRange): Generator<undefined, StoredRun[]> {
    const reader = yield* this.root();
    const { pages } = reader;
    for (let at = firstPageOf(reader, tid); at < pages.length && pages[at]!.tidFirst <= tid; at++)
      if (pages[at]!.tsFirst <= range.to && pages[at]!.tsLast >= range.from)
        yield* this.#index.loadPage(at);
    const found: StoredRun[] = [];
    const runs = new TableRuns(this.file.reader(), tid, range);
    for (let run = runs.next(); run !== undefined; run = runs.next()) found.push(run);
    return found;
  }

  /** Lets a block's columns be read without waiting. */
  *load(block: StoredBlock): Generator<undefined, void> {
    if (block === this.#lastBlock) return;
    this.#lastBlock = block;
    const { path, entry } = this.file;
    const position = block.offset;
    const length = Math.min(block.size + FETCHED_AHEAD_BYTES, entry.info.sizeBytes - position);
    if (this.file.isCached(position, length)) return;
    this.#blocks.pass(position);
    yield* this.#blocks.load([{ path, position, length }]);
  }

  /** The times of a block's rows. They must not be changed. */
  *timesOf(block: StoredBlock): Generator<undefined, Float64Array> {
    if (!block.isRegular) yield* this.load(block);
    return block.cachedTs();
  }

  /** Evicts what it has loaded from the system's cache. */
  [Symbol.dispose](): void {
    this.#index.close();
    this.#blocks.close();
  }
}
