/**
 * Computes the byte ranges that must be loaded to open the index of a segment file. The position of
 * the index's root is known only once the file's footer has been read.
 */
import { CorruptionError, isSystemError, type WantedRange } from '@tdnode/common';
import type { SegmentEntry } from '../manifest/manifest.ts';
import { readFooter } from '../segment/footer.ts';
import { HEADER_BYTES } from '../segment/segment-format.ts';
import type { SegmentBytes } from '../segment/segment-types.ts';

/**
 * The bytes at the end of a file that are loaded first. They have the footer, and also the root of
 * an index with up to about 80 pages.
 */
const TAIL_BYTES = 8 << 10;

/** A segment file whose size is known without opening it. */
export interface ListedFile extends SegmentBytes {
  readonly entry: SegmentEntry;
  /**
   * Whether the file has been superseded and closed. A read would then open it again, and nothing
   * would close it.
   */
  readonly isReleased?: boolean;
}

/** The header and the footer. */
export function footerLoads(file: ListedFile): WantedRange[] {
  const position = tailOf(file);
  const length = file.entry.info.sizeBytes - position;
  const tail = { path: file.path, position, length, isUnopened: true };
  return position === 0 ? [tail] : [{ ...tail, position: 0, length: HEADER_BYTES }, tail];
}

/** Yields what opening the indexes of these files reads. Each list must have arrived before the next step. */
export function* rootLoads(files: readonly ListedFile[]): Generator<WantedRange[], void> {
  if (files.length === 0) return;
  yield files.flatMap(footerLoads);

  const rests = files.flatMap((file) => {
    const position = ifReadable(file, () => readFooter(file).indexOffset) ?? Infinity;
    const length = tailOf(file) - position;
    return length > 0 ? [{ path: file.path, position, length }] : [];
  });
  if (rests.length > 0) yield rests;
}

function tailOf({ entry }: ListedFile): number {
  return Math.max(0, entry.info.sizeBytes - TAIL_BYTES);
}

/**
 * Reads from a file ahead of its reader. Returns undefined if the file has been released since, or
 * if the read fails: the reader meets the same error if it comes that far, and reports it.
 */
export function ifReadable<T>(file: ListedFile, read: () => T): T | undefined {
  if (file.isReleased === true) return undefined;
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptionError || isSystemError(error)) return undefined;
    throw error;
  }
}
