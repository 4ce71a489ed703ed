/** One verified page of a segment's index in memory. It stays usable after the cache has evicted it. */
import type { AlignedBytes } from '../codec/aligned-bytes.ts';
import type { RecordViews } from './block-records.ts';
import { CacheEntry } from './page-cache.ts';
import { RUN_BYTES, RunDirectory } from './run-directory.ts';
import { pageParts, type PageParts } from './segment-format.ts';
import type { PageEntry } from './segment-index.ts';
import { StoredBlock, type BlockPage, type FileContext } from './stored-block.ts';

/** Heap bytes of a page's objects, and of a block's. */
const PAGE_BYTES = 2000;
const BLOCK_BYTES = 160;

/** The memory of a page with its run directory. */
export function decodedBytes({ size, blocks, runs }: PageEntry): number {
  return PAGE_BYTES + size + blocks * BLOCK_BYTES + runs * RUN_BYTES;
}

/** An index page. The constructor adds it to the page cache. */
export class IndexPage implements BlockPage {
  readonly context: FileContext;
  readonly entry: PageEntry;
  readonly cached: CacheEntry;
  readonly source: AlignedBytes;
  readonly parts: PageParts;
  readonly views: RecordViews;
  readonly #blocks: (StoredBlock | undefined)[];
  #runs: RunDirectory | undefined;

  constructor(context: FileContext, entry: PageEntry, source: AlignedBytes, onEvict: () => void) {
    const { words, doubles } = source;
    this.context = context;
    this.entry = entry;
    this.source = source;
    this.parts = pageParts(entry.blocks, entry.recordBytes);
    this.views = { words, doubles, floats: new Float32Array(words.buffer, 0, words.length) };
    this.#blocks = Array<undefined>(entry.blocks).fill(undefined);
    this.cached = new CacheEntry(() => {
      for (const block of this.#blocks) block?.evictDecoded();
      onEvict();
    });
    context.cache.charge(this.cached, decodedBytes(entry) - entry.runs * RUN_BYTES);
  }

  /**
   * The run directory, which lists each table's rows in each block. It is decoded on first use,
   * because a scan that takes whole blocks does not need it.
   */
  get runs(): RunDirectory {
    if (this.#runs === undefined) {
      this.#runs = new RunDirectory(this.source, this.entry, this.parts);
      this.context.cache.charge(this.cached, this.entry.runs * RUN_BYTES);
    }
    return this.#runs;
  }

  /** Blocks are numbered from 0 in each page, in the order of their first runs. */
  block(number: number): StoredBlock {
    return (this.#blocks[number] ??= new StoredBlock(this, number));
  }
}
