/**
 * A part whose source is small first sends a marker: a batch without rows or columns. It tells the
 * coordinator that running the operators itself would have been cheaper, so that it runs similar
 * plans without parts.
 */
import { decodeBatch, encodeBatch } from '@tdnode/common';
import type { Fragment } from '@tdnode/contracts';
import { SMALL_SOURCE_BYTES, SMALL_SOURCE_SHARE } from '../../tuning/thresholds.ts';

/** The most bytes that a small source produces. */
export function smallBytesOf({ memoryBudgetBytes }: Fragment): number {
  return Math.min(SMALL_SOURCE_BYTES.value, memoryBudgetBytes * SMALL_SOURCE_SHARE.value);
}

/** Each call returns a new buffer, since ownership of a batch is transferred. */
export function smallSourceMarker(): Uint8Array {
  return encodeBatch({ rows: 0, columns: [] });
}

const { length } = smallSourceMarker();

/** Whether a batch of a part is the marker. */
export function isSmallSourceMarker(bytes: Uint8Array): boolean {
  return bytes.length === length && decodeBatch(bytes).rows === 0;
}
