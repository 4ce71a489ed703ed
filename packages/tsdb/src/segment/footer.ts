/** The header and footer of a segment file, which are alike in both formats. */
import { crc32 } from 'node:zlib';
import { CorruptionError } from '@tdnode/common';
import { FOOTER_BYTES, Footer, HEADER_BYTES, MAGIC_HIGH, MAGIC_LOW } from './segment-format.ts';
import type { Compression, SegmentBytes, SegmentFormat, SegmentInfo } from './segment-types.ts';

/** The contents of a footer. */
export interface SegmentFooter {
  readonly format: SegmentFormat;
  readonly info: SegmentInfo;
  /** The offset, size and checksum of the whole index in format 1, and of its root in format 2. */
  readonly indexOffset: number;
  readonly indexBytes: number;
  readonly indexCrc: number;
  readonly layouts: number;
  /** Format 1: bytes of the column records. Format 2: the number of pages. */
  readonly extent: number;
}

/**
 * What must be intact for a file to open. 'footer' requires a valid header and footer. 'index', for
 * repairs, tolerates damage to them if the footer still locates an index with the right checksum.
 */
export type IndexTrust = 'footer' | 'index';

/** The first bytes of a file. */
export function encodeHeader(format: SegmentFormat, comp: Compression): Uint8Array {
  return new Uint8Array(Uint32Array.of(MAGIC_LOW, MAGIC_HIGH, format, comp).buffer);
}

/** The last bytes of a file. Their checksum covers the header too. */
export function encodeFooter(header: Uint8Array, footer: SegmentFooter): Uint8Array {
  const { info } = footer;
  const bytes = new Uint8Array(FOOTER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setFloat64(Footer.INDEX_OFFSET, footer.indexOffset, true);
  view.setFloat64(Footer.INDEX_BYTES, footer.indexBytes, true);
  view.setUint32(Footer.BLOCKS, info.blocks, true);
  view.setUint32(Footer.LAYOUTS, footer.layouts, true);
  view.setFloat64(Footer.ROWS, info.rows, true);
  view.setFloat64(Footer.TS_FIRST, info.tsFirst, true);
  view.setFloat64(Footer.TS_LAST, info.tsLast, true);
  view.setFloat64(Footer.MAX_VERSION, info.maxVersion, true);
  view.setUint32(Footer.TID_FIRST, info.tidFirst, true);
  view.setUint32(Footer.TID_LAST, info.tidLast, true);
  view.setFloat64(Footer.EXTENT, footer.extent, true);
  view.setUint32(Footer.INDEX_CRC, footer.indexCrc, true);
  view.setUint32(Footer.VERSION, footer.format, true);
  view.setUint32(Footer.CRC, footerCrc(header, bytes), true);
  view.setUint32(Footer.MAGIC, MAGIC_LOW, true);
  view.setUint32(Footer.MAGIC + 4, MAGIC_HIGH, true);
  return bytes;
}

/** Reads and verifies the header and the footer. Throws CorruptionError. */
export function readFooter(file: SegmentBytes, trust: IndexTrust = 'footer'): SegmentFooter {
  const { path } = file;
  const sizeBytes = file.size();
  const footerAt = sizeBytes - FOOTER_BYTES;
  if (footerAt < HEADER_BYTES) throw new CorruptionError(path, 0, 'segment is too short');
  const header = readExactly(file, new Uint8Array(HEADER_BYTES), 0);
  const footer = readExactly(file, new Uint8Array(FOOTER_BYTES), footerAt);
  const [head, view] = [new DataView(header.buffer), new DataView(footer.buffer)];
  const isIntact = view.getUint32(Footer.CRC, true) === footerCrc(header, footer);
  if (trust === 'footer') {
    if (!hasMagic(head, 0)) throw new CorruptionError(path, 0, 'not a whole segment file');
    if (!hasMagic(view, Footer.MAGIC))
      throw new CorruptionError(path, footerAt + Footer.MAGIC, 'not a whole segment file');
    if (!isIntact) throw new CorruptionError(path, footerAt, 'footer has a wrong checksum');
    if (view.getUint32(Footer.RESERVED, true) !== 0)
      throw new CorruptionError(path, footerAt + Footer.RESERVED, 'footer is not as written');
  }
  // The header repeats the format, for when the footer's copy is damaged.
  const stated = view.getUint32(Footer.VERSION, true);
  const format = isIntact || isFormat(stated) ? stated : head.getUint32(8, true);
  if (!isFormat(format))
    throw new CorruptionError(path, footerAt + Footer.VERSION, 'unknown version of the format');
  const indexOffset = view.getFloat64(Footer.INDEX_OFFSET, true);
  const indexBytes = view.getFloat64(Footer.INDEX_BYTES, true);
  const isInside = indexOffset >= HEADER_BYTES && indexBytes >= 0 && indexOffset % 8 === 0;
  if (!isInside || indexOffset + indexBytes !== footerAt)
    throw new CorruptionError(path, footerAt, 'index is not where the footer says');
  return {
    format,
    info: readInfo(view, sizeBytes),
    indexOffset,
    indexBytes,
    indexCrc: view.getUint32(Footer.INDEX_CRC, true),
    layouts: view.getUint32(Footer.LAYOUTS, true),
    extent: view.getFloat64(Footer.EXTENT, true),
  };
}

/** Fills `into` from a position of the file, and returns it. Throws CorruptionError. */
export function readExactly<T extends Uint8Array>(file: SegmentBytes, into: T, at: number): T {
  const got = file.read(into, at);
  if (got < into.length) throw new CorruptionError(file.path, at + got, 'file ends too early');
  return into;
}

function footerCrc(header: Uint8Array, footer: Uint8Array): number {
  return crc32(footer.subarray(0, Footer.CRC), crc32(header));
}

function isFormat(number: number): number is SegmentFormat {
  return number === 1 || number === 2 || number === 3 || number === 4;
}

function hasMagic(view: DataView, at: number): boolean {
  return view.getUint32(at, true) === MAGIC_LOW && view.getUint32(at + 4, true) === MAGIC_HIGH;
}

function readInfo(footer: DataView, sizeBytes: number): SegmentInfo {
  return {
    sizeBytes,
    blocks: footer.getUint32(Footer.BLOCKS, true),
    rows: footer.getFloat64(Footer.ROWS, true),
    tidFirst: footer.getUint32(Footer.TID_FIRST, true),
    tidLast: footer.getUint32(Footer.TID_LAST, true),
    tsFirst: footer.getFloat64(Footer.TS_FIRST, true),
    tsLast: footer.getFloat64(Footer.TS_LAST, true),
    maxVersion: footer.getFloat64(Footer.MAX_VERSION, true),
    crc: 0,
  };
}
