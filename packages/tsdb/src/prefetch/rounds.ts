/** Divides the loading of a region into rounds, whose ranges are requested side by side. */
import type { WantedRange } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { PageEntry } from '../segment/segment-index.ts';
import { ifReadable, rootLoads } from './index-loads.ts';
import { RangeList, type Gaps } from './range-list.ts';
import { RegionSearch, positionOf, type Place, type Region } from './region.ts';

/** A scan that may end early begins with these sizes, and each round of a kind is `GROWTH` times as large. */
const FIRST_INDEX_READS = 4;
const FIRST_BYTES = 256 << 10;
const GROWTH = 4;
/** The most roots or pages, and the most ranges of blocks, in a round. They bound its time on the thread. */
const MAX_INDEX_READS = 64;
const MAX_RANGES = 512;

/** Ranges that must have arrived before the next round is planned. */
export interface Round {
  readonly ranges: readonly WantedRange[];
  /** The position of the last wanted block that is then loaded, with all before it. -1 if there is none. */
  readonly reached: number;
}

/** How a region is loaded. */
export interface RoundOptions {
  /** Earlier files and pages are left out. Only an ascending scan may give a page. */
  readonly start?: Omit<Place, 'block'>;
  /** Whether all of the region will be read, so that the rounds need not begin small. */
  readonly isCertain: boolean;
  readonly gaps: Gaps;
  /** See `RegionSearch.blocksOf`. */
  readonly trustsGuesses: boolean;
  readonly maxBytes: () => number;
}

interface WantedPage extends Omit<Place, 'block'> {
  readonly entry: PageEntry;
}

/** Plans the rounds of one region: the roots of some files, then some of their pages, then those pages' blocks. */
export class Rounds {
  readonly #region: Region;
  readonly #options: RoundOptions;
  readonly #search: RegionSearch;
  readonly #ranges: RangeList;
  #filesPerRound: number;
  #pagesPerRound: number;
  #bytesPerRound: number;
  #reached = -1;

  constructor(region: Region, options: RoundOptions) {
    this.#region = region;
    this.#options = options;
    this.#search = new RegionSearch(region);
    this.#ranges = new RangeList(options.gaps);
    this.#filesPerRound = options.isCertain ? MAX_INDEX_READS : FIRST_INDEX_READS;
    this.#pagesPerRound = this.#filesPerRound;
    this.#bytesPerRound = options.isCertain ? Infinity : FIRST_BYTES;
  }

  *all(): Generator<Round, void> {
    const { files } = this.#region;
    let next = this.#options.start?.file ?? 0;
    while (next < files.length && !this.#search.isFinished) {
      const numbers: number[] = [];
      for (; next < files.length && numbers.length < this.#filesPerRound; next++)
        if (this.#search.overlaps(files[next]!.entry.info)) numbers.push(next);
      this.#filesPerRound = Math.min(MAX_INDEX_READS, this.#filesPerRound * GROWTH);
      const unindexed = numbers.map((number) => files[number]!).filter((file) => !file.isIndexed);
      for (const ranges of rootLoads(unindexed)) yield { ranges, reached: this.#reached };
      yield* this.#loadPages(numbers.flatMap((number) => this.#pagesOf(number)));
    }
  }

  #pagesOf(number: number): WantedPage[] {
    const file = this.#fileAt(number);
    const reader = ifReadable(file, () => file.reader());
    if (reader === undefined) return [];
    const { start } = this.#options;
    const firstPage = start?.file === number ? start.page : 0;
    return this.#search
      .pagesOf(reader)
      .filter((page) => page >= firstPage)
      .map((page) => ({ file: number, page, entry: reader.pages[page]! }));
  }

  *#loadPages(pages: readonly WantedPage[]): Generator<Round, void> {
    for (let next = 0; next < pages.length && !this.#search.isFinished;) {
      const taken = pages.slice(next, next + this.#pagesPerRound);
      const wanted = taken.filter(({ entry }) => this.#search.overlaps(entry));
      next += taken.length;
      this.#pagesPerRound = Math.min(MAX_INDEX_READS, this.#pagesPerRound * GROWTH);
      if (wanted.length === 0) continue;

      for (const page of wanted) this.#addPage(page);
      if (this.#ranges.count > 0) yield this.#takeRound();
      for (const page of wanted) yield* this.#loadBlocks(page);
      yield this.#takeRound();
    }
  }

  #addPage({ file: number, page, entry }: WantedPage): void {
    const file = this.#fileAt(number);
    if (file.isIndexed && file.reader().isCached(page)) return;
    this.#ranges.add({ path: file.path, position: entry.offset, length: entry.size });
  }

  *#loadBlocks({ file: number, page }: WantedPage): Generator<Round, void> {
    const file = this.#fileAt(number);
    const { maxBytes } = this.#options;
    const trustsGuesses = this.#options.trustsGuesses && !this.#maySplitBlocks(number);
    const { descending } = this.#region.spec;
    const read = ifReadable(file, () => file.reader().page(page));
    for (const block of read === undefined ? [] : this.#search.blocksOf(read, trustsGuesses)) {
      for (const range of block.ranges) this.#ranges.add(range);
      this.#reached = positionOf({ file: number, page, block: block.number }, descending);
      const { bytes, count } = this.#ranges;
      if (bytes < Math.min(this.#bytesPerRound, maxBytes()) && count < MAX_RANGES) continue;
      this.#bytesPerRound *= GROWTH;
      yield this.#takeRound();
    }
  }

  /**
   * Whether a batch scan may split this file's blocks, and so decode more than was guessed. It does
   * that for tables whose rows overlap those of another file.
   */
  #maySplitBlocks(number: number): boolean {
    const { files, readBy } = this.#region;
    const { tsFirst, tsLast } = this.#fileAt(number).entry.info;
    const neighbours = [files[number - 1], files[number + 1]].flatMap(
      (file) => file?.entry.info ?? [],
    );
    return (
      readBy === 'batches' &&
      neighbours.some((info) => info.tsFirst <= tsLast && info.tsLast >= tsFirst)
    );
  }

  #takeRound(): Round {
    return { ranges: this.#ranges.take(), reached: this.#reached };
  }

  #fileAt(number: number): SegmentFile {
    return this.#region.files[number]!;
  }
}
