/**
 * The root of a segment's index: the layouts (the column lists of its blocks), and where each index
 * page is. Format 1 has one undivided index, which is read once and cut into pages here, so that
 * callers treat both formats alike.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError } from '@tdnode/common';
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import { readExactly, type SegmentFooter } from './footer.ts';
import { readLayouts, type Layout } from './layouts.ts';
import { BLOCK_ARRAYS, pageParts, type PageParts } from './segment-format.ts';
import type { SegmentBytes } from './segment-types.ts';

/** Blocks of a page that is cut from an index of format 1. */
const CUT_BLOCKS = 128;

/** The fields of a page's entry in the root, in their order in the file. Each is a double. */
const ENTRY_FIELDS = [
  'offset',
  'size',
  'crc',
  'blocks',
  'runs',
  'recordBytes',
  'rows',
  'tidFirst',
  'tidLast',
  'tsFirst',
  'tsLast',
] as const;

/** The root's entry for a page. Ranges are inclusive. */
export type PageEntry = { readonly [Field in (typeof ENTRY_FIELDS)[number]]: number };

/** A verified root. */
export interface SegmentIndex {
  readonly layouts: readonly Layout[];
  /** Ascending by table and time. */
  readonly pages: readonly PageEntry[];
  /** Reads the bytes of a page, without verifying them. */
  readPage(page: number): AlignedBytes;
}

/** Appends the entries of a root. */
export function appendPageEntries(out: AlignedBytes, pages: readonly PageEntry[]): void {
  out.reserve(pages.length * ENTRY_FIELDS.length * 8);
  for (const page of pages)
    for (const field of ENTRY_FIELDS) {
      out.doubles[out.size >> 3] = page[field];
      out.size += 8;
    }
}

/** Reads and verifies the root. Throws CorruptionError. */
export function readSegmentIndex(file: SegmentBytes, footer: SegmentFooter): SegmentIndex {
  const { format, indexOffset, extent } = footer;
  const bytes = readExactly(file, new Uint8Array(footer.indexBytes), indexOffset);
  if (crc32(bytes) !== footer.indexCrc)
    throw new CorruptionError(file.path, indexOffset, 'index has a wrong checksum');
  const layoutsAt =
    format === 1 ? pageParts(footer.info.blocks, extent).tidLast : extent * ENTRY_FIELDS.length * 8;
  const layouts = readLayouts(bytes, layoutsAt, footer.layouts);
  if (layouts === undefined)
    throw new CorruptionError(file.path, indexOffset, 'index has a wrong size');
  if (format === 1) return { layouts, ...cutIntoPages(file, footer, bytes) };
  const pages = readPageEntries(new Float64Array(bytes.buffer, 0, layoutsAt >> 3));
  return { layouts, pages, readPage: (page) => readRange(file, pages[page]!) };
}

function readPageEntries(numbers: Float64Array): PageEntry[] {
  const pages: PageEntry[] = [];
  for (let at = 0; at < numbers.length;)
    pages.push({
      offset: numbers[at++]!,
      size: numbers[at++]!,
      crc: numbers[at++]!,
      blocks: numbers[at++]!,
      runs: numbers[at++]!,
      recordBytes: numbers[at++]!,
      rows: numbers[at++]!,
      tidFirst: numbers[at++]!,
      tidLast: numbers[at++]!,
      tsFirst: numbers[at++]!,
      tsLast: numbers[at++]!,
    });
  return pages;
}

function readRange(file: SegmentBytes, { offset, size }: PageEntry): AlignedBytes {
  const memory = new AlignedBytes(size);
  readExactly(file, memory.bytes.subarray(0, size), offset);
  return memory;
}

/**
 * Cuts a format 1 index into pages. A page's `offset` is that of its column records, and its
 * checksum is computed from the verified index.
 */
function cutIntoPages(
  file: SegmentBytes,
  { info, indexOffset, extent }: SegmentFooter,
  index: Uint8Array<ArrayBuffer>,
): Omit<SegmentIndex, 'layouts'> {
  const whole = pageParts(info.blocks, extent);
  const words = new Uint32Array(index.buffer);
  const recordAt = (block: number): number =>
    block < info.blocks ? words[(whole.record >> 2) + block]! * 8 : extent;
  const pages: PageEntry[] = [];
  const cutter = { whole, indexOffset };
  for (let first = 0; first < info.blocks; first += CUT_BLOCKS) {
    const blocks = Math.min(CUT_BLOCKS, info.blocks - first);
    const recordBytes = recordAt(first + blocks) - recordAt(first);
    const offset = indexOffset + whole.records + recordAt(first);
    const size = pageParts(blocks, recordBytes).tidLast;
    const { bytes } = cutPage(cutter, first, { offset, size, blocks, recordBytes }, (into, at) =>
      into.set(index.subarray(at - indexOffset, at - indexOffset + into.length)),
    );
    const rows = new Uint16Array(index.buffer, whole.rows + 2 * first, blocks);
    pages.push({
      offset,
      size,
      crc: crc32(bytes.subarray(0, size)),
      blocks,
      runs: blocks,
      recordBytes,
      rows: rows.reduce((sum, count) => sum + count, 0),
      tidFirst: words[(whole.tid >> 2) + first]!,
      tidLast: words[(whole.tid >> 2) + first + blocks - 1]!,
      tsFirst: Math.min(...new Float64Array(index.buffer, whole.tsFirst + 8 * first, blocks)),
      tsLast: Math.max(...new Float64Array(index.buffer, whole.tsLast + 8 * first, blocks)),
    });
  }
  return { pages, readPage: pageReader(file, cutter, pages) };
}

interface Cutter {
  readonly whole: PageParts;
  readonly indexOffset: number;
}

/** Separate from `cutIntoPages`, so that the closure does not keep the whole index in memory. */
function pageReader(
  file: SegmentBytes,
  cutter: Cutter,
  pages: readonly PageEntry[],
): SegmentIndex['readPage'] {
  return (page) =>
    cutPage(cutter, page * CUT_BLOCKS, pages[page]!, (into, at) => readExactly(file, into, at));
}

/** Assembles a page from the slices of the index that belong to the blocks from `first` on. */
function cutPage(
  { whole, indexOffset }: Cutter,
  first: number,
  page: Pick<PageEntry, 'offset' | 'size' | 'blocks' | 'recordBytes'>,
  read: (into: Uint8Array, position: number) => void,
): AlignedBytes {
  const parts = pageParts(page.blocks, page.recordBytes);
  const memory = new AlignedBytes(page.size);
  for (const [name, width] of BLOCK_ARRAYS) {
    const into = memory.bytes.subarray(parts[name], parts[name] + width * page.blocks);
    read(into, indexOffset + whole[name] + width * first);
  }
  read(memory.bytes.subarray(parts.records, page.size), page.offset);
  const at = parts.record >> 2;
  for (let block = page.blocks - 1; block >= 0; block--)
    memory.words[at + block]! -= memory.words[at]!;
  return memory;
}
