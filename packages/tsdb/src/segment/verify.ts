/** Verifies every checksum of an open segment, and reports the rows that the failures affect. */
import type { IndexPage } from './index-page.ts';
import type { PagedIndex } from './segment-reader.ts';
import type { StoredBlock } from './stored-block.ts';

/** A tid range and a time range, both inclusive, and the number of rows lost within them. */
export interface LostRows {
  readonly tidFirst: number;
  readonly tidLast: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly rows: number;
}

/** An index page or a block that cannot be read. */
export interface CorruptPart {
  readonly error: unknown;
  readonly page: number;
  /** The block's number in the page, or undefined if the page itself is corrupt. */
  readonly block: number | undefined;
  /** One range that encloses all rows of the page or block. */
  readonly lost: LostRows;
  /** The same rows more precisely, excluding tables in between that are in other blocks. */
  readonly parts: readonly LostRows[];
}

/** Loads the parts of a file before they are read. The iterables yield to wait for the disk. */
export interface PartLoader {
  loadPage(number: number): Iterable<undefined>;
  loadBlock(block: StoredBlock): Iterable<undefined>;
  /** Called before the first block of each page. */
  passTo(block: StoredBlock): void;
}

/**
 * Returns the corrupt pages and blocks, and yields the size of every page and block that it reads.
 * It yields 0 where `loader` waits. Errors for which `isDamage` is false are thrown.
 */
export function* findCorruptParts(
  index: PagedIndex,
  isDamage: (error: unknown) => boolean,
  loader?: PartLoader,
): Generator<number, CorruptPart[]> {
  const bad: CorruptPart[] = [];
  for (const [number, entry] of index.pages.entries()) {
    for (const _ of loader?.loadPage(number) ?? []) yield 0;
    let page: IndexPage | undefined;
    try {
      page = index.page(number);
    } catch (error) {
      if (!isDamage(error)) throw error;
      const lost = lostRows(entry);
      bad.push({ error, page: number, block: undefined, lost, parts: [lost] });
    }
    yield entry.size;
    if (page === undefined) continue;
    for (let i = 0; i < entry.blocks; i++) {
      const block = page.block(i);
      if (i === 0) loader?.passTo(block);
      for (const _ of loader?.loadBlock(block) ?? []) yield 0;
      try {
        block.verify();
      } catch (error) {
        if (!isDamage(error)) throw error;
        bad.push({ error, page: number, block: i, lost: lostRows(block), parts: partsOf(block) });
      }
      yield block.size;
    }
  }
  return bad;
}

/** The index without the pages that cannot be read. */
export function withoutBadPages(index: PagedIndex, bad: readonly CorruptPart[]): PagedIndex {
  const lost = new Set(bad.flatMap(({ page, block }) => (block === undefined ? [page] : [])));
  const kept = [...index.pages.keys()].filter((number) => !lost.has(number));
  return {
    layouts: index.layouts,
    pages: kept.map((number) => index.pages[number]!),
    page: (number) => index.page(kept[number]!),
  };
}

function lostRows({ tidFirst, tidLast, tsFirst, tsLast, rows }: LostRows): LostRows {
  return { tidFirst, tidLast, tsFirst, tsLast, rows };
}

/**
 * The ranges that a block's runs cover; a run is one table's rows in the block. Neighbouring runs
 * are joined, unless one of their tables may have rows in another block too.
 */
function partsOf({ page, number }: StoredBlock): LostRows[] {
  const { byBlock, blockStart, tid, tsFirst, tsLast, rows, count } = page.runs;
  const isWhole = (run: number): boolean =>
    run > 0 && run < count - 1 && tid[run - 1] !== tid[run] && tid[run + 1] !== tid[run];
  const parts: LostRows[] = [];
  for (let at = blockStart[number]!; at < blockStart[number + 1]!; at++) {
    const run = byBlock[at]!;
    const joins =
      parts.length > 0 && byBlock[at - 1] === run - 1 && isWhole(run - 1) && isWhole(run);
    const before = joins ? parts.pop() : undefined;
    parts.push({
      tidFirst: before?.tidFirst ?? tid[run]!,
      tidLast: tid[run]!,
      tsFirst: Math.min(before?.tsFirst ?? Infinity, tsFirst[run]!),
      tsLast: Math.max(before?.tsLast ?? -Infinity, tsLast[run]!),
      rows: (before?.rows ?? 0) + rows[run]!,
    });
  }
  return parts;
}
