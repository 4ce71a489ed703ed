/**
 * Loads a segment ahead of background work that goes through its pages and blocks once. The file is
 * loaded sequentially, except for parts that lie far ahead, which are loaded separately. That is
 * needed because an index page follows its blocks in the file but is read before them, and because
 * the work may skip blocks.
 */
import { SequentialPrefetch, type WantedRange } from '@tdnode/common';
import type { PageEntry } from '../segment/segment-index.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { backgroundPrefetcher } from './background-steps.ts';
import { HeldRanges } from './held-ranges.ts';
import { rootLoads, type ListedFile } from './index-loads.ts';

/** A part that begins further ahead is loaded by itself. */
const NEAR_BYTES = 2 << 20;
/** The most pages of a round that are loaded by themselves. */
const ROUND_PAGES = 16;
/** `BlockFetcher` may read this far beyond a small block. */
export const FETCHED_AHEAD_BYTES = 64 << 10;

/**
 * The generators yield only to wait for the disk. Outside of `BackgroundSteps` it does nothing. It
 * must be closed, which evicts what it has loaded and not passed.
 */
export class SegmentPrefetch {
  readonly #file: ListedFile;
  readonly #sequential: SequentialPrefetch | undefined;
  /**
   * Kept in the system's cache until `close`: an unused root is dropped from memory and read again,
   * and format 1 has its pages in the root.
   */
  readonly #root: HeldRanges;
  readonly #farParts: HeldRanges;
  /** The offsets of the blocks among `#farParts`. */
  readonly #farBlocks = new Set<number>();
  #pages: readonly PageEntry[] = [];
  /** The first page that has not been loaded, and the first that has not been passed. */
  #unloadedPage = 0;
  #unpassedPage = 0;
  /** The work needs nothing before `#passedTo`, and the bytes from there to `#reachedTo` have arrived. */
  #passedTo = 0;
  #reachedTo = 0;

  /** `files` is the number of files that the work reads side by side. */
  constructor(file: ListedFile, files = 1) {
    const prefetcher = backgroundPrefetcher();
    const whole = { path: file.path, position: 0, length: file.entry.info.sizeBytes };
    this.#file = file;
    this.#sequential = prefetcher && new SequentialPrefetch(prefetcher, whole, files);
    this.#root = new HeldRanges(prefetcher);
    this.#farParts = new HeldRanges(prefetcher);
  }

  *loadRoot(): Generator<undefined, void> {
    if (this.#sequential === undefined) return;
    for (const ranges of rootLoads([this.#file])) yield* this.#root.load(ranges);
  }

  /** Announces the pages that the work will go through. It precedes the calls below. */
  begin(pages: readonly PageEntry[]): void {
    if (this.#sequential !== undefined) this.#pages = pages;
  }

  /** Whether the pages are loaded that a walk reads until it has seen a run of a later table. */
  hasPagesThrough(tid: number): boolean {
    const next = this.#unloadedPage;
    return next >= this.#pages.length || (next > 0 && this.#pages[next - 1]!.tidLast > tid);
  }

  *loadPagesThrough(tid: number): Generator<undefined, void> {
    while (!this.hasPagesThrough(tid)) yield* this.#loadNextPages(tid);
  }

  /** Loads the pages up to this one. */
  *loadPage(number: number): Generator<undefined, void> {
    const end = Math.min(number + 1, this.#pages.length);
    while (this.#unloadedPage < end) yield* this.#loadNextPages(-Infinity);
  }

  /** Loads at least one page, and may add those that a walk through the table `tid` needs. */
  *#loadNextPages(tid: number): Generator<undefined, void> {
    const { offset, size } = this.#pages[this.#unloadedPage++]!;
    if (offset <= this.#passedTo + NEAR_BYTES) return yield* this.#reach(offset + size);
    const ranges = [this.#rangeOf(offset, offset + size)];
    while (ranges.length < ROUND_PAGES && !this.hasPagesThrough(tid)) {
      const page = this.#pages[this.#unloadedPage++]!;
      ranges.push(this.#rangeOf(page.offset, page.offset + page.size));
    }
    yield* this.#farParts.load(ranges);
  }

  hasBlock(block: StoredBlock): boolean {
    if (this.#sequential === undefined) return true;
    return fetchedEndOf(block) <= this.#reachedTo || this.#farBlocks.has(block.offset);
  }

  *loadBlock(block: StoredBlock): Generator<undefined, void> {
    if (this.hasBlock(block)) return;
    const end = fetchedEndOf(block);
    if (block.offset <= this.#reachedTo + NEAR_BYTES) return yield* this.#reach(end);
    this.#farBlocks.add(block.offset);
    yield* this.#farParts.load([this.#rangeOf(block.offset, end)]);
  }

  /** Announces that the work is done with the pages before this block's, and with their blocks. */
  passTo(block: StoredBlock): void {
    if (this.#sequential === undefined) return;
    // Only in format 1 do the blocks lie in the order of their runs.
    if (block.page.context.format === 1) return this.#pass(block.offset);
    while (this.#pages[this.#unpassedPage]!.offset < block.offset) {
      const { offset, size } = this.#pages[this.#unpassedPage++]!;
      this.#pass(offset + size);
    }
  }

  close(): void {
    this.#sequential?.close();
    this.#root.close();
    this.#farParts.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  *#reach(to: number): Generator<undefined, void> {
    if (!this.#sequential!.reach(to)) yield;
    this.#reachedTo = Math.max(this.#reachedTo, to);
  }

  #pass(to: number): void {
    this.#passedTo = to;
    this.#reachedTo = Math.max(this.#reachedTo, to);
    this.#sequential!.pass(to);
    this.#farParts.pass(to);
    for (const offset of this.#farBlocks) if (offset < to) this.#farBlocks.delete(offset);
  }

  #rangeOf(position: number, to: number): WantedRange {
    const { path, entry } = this.#file;
    return { path, position, length: Math.min(to, entry.info.sizeBytes) - position };
  }
}

function fetchedEndOf({ offset, size }: StoredBlock): number {
  return offset + size + FETCHED_AHEAD_BYTES;
}
