/** Loads the roots of indexes, whose place is known only once a file's footer has been read. */
import { CorruptionError, isSystemError, type WantedRange } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { readFooter } from '../segment/footer.ts';
import { HEADER_BYTES } from '../segment/segment-format.ts';

/** The end of a file that is loaded first. It has the footer, and the root of about 80 pages. */
const TAIL_BYTES = 8 << 10;

/** Yields what `SegmentFile.reader` would read of these files. Each list must be loaded before the next step. */
export function* rootLoads(files: readonly SegmentFile[]): Generator<WantedRange[], void> {
  const unindexed = files.filter((file) => !file.isIndexed);
  if (unindexed.length === 0) return;
  yield unindexed.flatMap((file) => {
    const { path } = file;
    const position = tailOf(file);
    const tail = { path, position, length: file.entry.info.sizeBytes - position, isUnopened: true };
    return position === 0 ? [tail] : [{ ...tail, position: 0, length: HEADER_BYTES }, tail];
  });

  const rests = unindexed.flatMap((file) => {
    const position = ifReadable(file, () => readFooter(file).indexOffset) ?? Infinity;
    const length = tailOf(file) - position;
    return length > 0 ? [{ path: file.path, position, length }] : [];
  });
  if (rests.length > 0) yield rests;
}

function tailOf({ entry }: SegmentFile): number {
  return Math.max(0, entry.info.sizeBytes - TAIL_BYTES);
}

/**
 * Reads from a file ahead of its reader. Returns undefined if the file has been released since, or
 * if the read fails: the reader meets the same error if it comes that far, and reports it.
 */
export function ifReadable<T>(file: SegmentFile, read: () => T): T | undefined {
  if (file.isReleased) return undefined;
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptionError || isSystemError(error)) return undefined;
    throw error;
  }
}
