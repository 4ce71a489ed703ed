/**
 * Reads a segment file of either format (docs/internals/formats/segment.md). Opening it reads the
 * root of its index; pages are read on demand and kept in the cache.
 *
 * Everything is verified whenever it is read from the file, so damage is a `CorruptionError` and
 * never a wrong value. Any number of cursors of one thread may share a reader.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError } from '@tdnode/common';
import type { FileHandle, FileSystem } from '@tdnode/common';
import { BlockFetcher } from './block-fetcher.ts';
import { readFooter, type IndexTrust } from './footer.ts';
import { IndexPage } from './index-page.ts';
import type { Layout } from './layouts.ts';
import { PageCache } from './page-cache.ts';
import { readSegmentIndex, type PageEntry, type SegmentIndex } from './segment-index.ts';
import type { SegmentBytes, SegmentFormat, SegmentInfo } from './segment-types.ts';
import type { FileContext } from './stored-block.ts';

/**
 * The cache size of a reader that is given no shared cache, because it goes through its file once.
 */
const OWN_CACHE_BYTES = 4 << 20;

/** The pages of an index, ascending by table and time. */
export interface PagedIndex {
  readonly layouts: readonly Layout[];
  readonly pages: readonly PageEntry[];
  /** Throws CorruptionError. */
  page(number: number): IndexPage;
}

/** An open segment. The caller must close it. */
export class SegmentReader implements PagedIndex {
  readonly format: SegmentFormat;
  readonly layouts: readonly Layout[];
  readonly info: SegmentInfo;
  readonly pages: readonly PageEntry[];
  readonly #index: SegmentIndex;
  readonly #context: FileContext;
  readonly #loaded: (IndexPage | undefined)[];
  /** The cache's `displacedBytes` when each page was last evicted, and the page's size then. */
  readonly #evictedAt: number[];
  readonly #evictedBytes: number[];
  #lastLoaded = -1;
  /** Undefined if the reader does not own the file. */
  #ownedHandle: FileHandle | undefined;

  private constructor(file: SegmentBytes, cache: PageCache, trust: IndexTrust) {
    const footer = readFooter(file, trust);
    const { format } = footer;
    this.#index = readSegmentIndex(file, footer);
    this.format = format;
    this.layouts = this.#index.layouts;
    this.info = footer.info;
    this.pages = this.#index.pages;
    this.#loaded = this.pages.map(() => undefined);
    this.#evictedAt = this.pages.map(() => -Infinity);
    this.#evictedBytes = this.pages.map(() => 0);
    const { layouts } = this.#index;
    const fetcher = new BlockFetcher(file, cache);
    this.#context = {
      path: file.path,
      format,
      layouts,
      cache,
      fetcher,
      lastTid: -1,
      isSequential: false,
      lastRuns: undefined,
    };
  }

  /** Opens a file, with a cache of its own. Throws CorruptionError. */
  static open(fs: FileSystem, path: string, trust: IndexTrust = 'footer'): SegmentReader {
    const handle = fs.open(path, 'read');
    const file: SegmentBytes = {
      path,
      read: (into, position) => handle.read(into, position),
      size: () => handle.size(),
    };
    try {
      const reader = new SegmentReader(file, new PageCache(OWN_CACHE_BYTES), trust);
      reader.#ownedHandle = handle;
      return reader;
    } catch (error) {
      handle.close();
      throw error;
    }
  }

  /** Creates a reader over a file that the caller opens and closes. Throws CorruptionError. */
  static over(file: SegmentBytes, cache = new PageCache(OWN_CACHE_BYTES)): SegmentReader {
    return new SegmentReader(file, cache, 'footer');
  }

  isCached(page: number): boolean {
    return this.#loaded[page] !== undefined;
  }

  page(number: number): IndexPage {
    const known = this.#loaded[number];
    if (known !== undefined) {
      known.cached.isUsed = true;
      return known;
    }
    const entry = this.pages[number]!;
    const { cache } = this.#context;
    // The cache is too small if consecutive tables or repeated queries need an evicted page.
    if (number === this.#lastLoaded || cache.isNearMiss(this.#evictedAt[number]!))
      cache.growFor(this.#evictedBytes[number]!);
    this.#lastLoaded = number;
    const source = this.#index.readPage(number);
    if (crc32(source.bytes.subarray(0, entry.size)) !== entry.crc)
      throw new CorruptionError(this.#context.path, entry.offset, 'index has a wrong checksum');
    const page: IndexPage = new IndexPage(this.#context, entry, source, () => {
      if (this.#loaded[number] === page) this.#loaded[number] = undefined;
      this.#evictedAt[number] = cache.displacedBytes;
      this.#evictedBytes[number] = page.bytes;
    });
    return (this.#loaded[number] = page);
  }

  /** Frees the buffers of the last read. The reader stays usable. */
  release(): void {
    this.#context.fetcher.release();
  }

  /** Takes the pages out of the cache, and closes the file if the reader opened it. */
  close(): void {
    this.release();
    for (const page of this.#loaded) if (page !== undefined) this.#context.cache.evict(page.cached);
    this.#ownedHandle?.close();
  }
}

/** The first page that may have a table with this tid or a higher one, or the number of pages. */
export function firstPageOf({ pages }: PagedIndex, tid: number): number {
  let low = 0;
  let high = pages.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (pages[middle]!.tidLast < tid) low = middle + 1;
    else high = middle;
  }
  return low;
}
