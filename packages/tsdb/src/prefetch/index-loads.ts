/** Says which bytes of a segment file hold its index. */
import { CorruptionError, isSystemError, type WantedRange } from '@tdnode/common';
import type { SegmentEntry } from '../manifest/manifest.ts';
import { readFooter } from '../segment/footer.ts';
import { HEADER_BYTES } from '../segment/segment-format.ts';
import type { SegmentBytes } from '../segment/segment-types.ts';

/** The end of a file that is loaded with its footer. Most roots fit into it. */
const TAIL_BYTES = 8 << 10;

/** A segment file whose size is known without opening it. */
export type ListedFile = SegmentBytes & { readonly entry: SegmentEntry };

/** The header and the footer. */
export function footerLoads({ path, entry }: ListedFile): WantedRange[] {
  const { sizeBytes } = entry.info;
  const tailAt = Math.max(0, sizeBytes - TAIL_BYTES);
  const tail = { path, position: tailAt, length: sizeBytes - tailAt, isUnopened: true };
  if (tailAt === 0) return [tail];
  return [{ path, position: 0, length: HEADER_BYTES, isUnopened: true }, tail];
}

/** What opening the index reads, in rounds. Each must have arrived before the generator is resumed. */
export function* rootLoads(file: ListedFile): Generator<WantedRange[], void> {
  yield footerLoads(file);
  const tailAt = file.entry.info.sizeBytes - TAIL_BYTES;
  const rootAt = rootPositionOf(file);
  if (rootAt !== undefined && rootAt < tailAt)
    yield [{ path: file.path, position: rootAt, length: tailAt - rootAt }];
}

function rootPositionOf(file: ListedFile): number | undefined {
  try {
    return readFooter(file).indexOffset;
  } catch (error) {
    // Opening the index meets the same error, and its caller knows what it means.
    if (error instanceof CorruptionError || isSystemError(error)) return undefined;
    throw error;
  }
}
