/**
 * A fragment that lacks the memory to sort its rows first sends a marker: a batch without rows or
 * columns. The coordinator then sorts the rows (docs/internals/protocols/batch.md).
 */
import { encodeBatch } from '@tdnode/common';

/**
 * Encodes the marker. Each call returns a new buffer, since ownership of a batch is transferred.
 */
export function unorderedMarker(): Uint8Array {
  return encodeBatch({ rows: 0, columns: [] });
}

const { length } = unorderedMarker();

/** Whether a stream's first batch is the marker. */
export function isUnorderedMarker(first: Uint8Array): boolean {
  return first.length === length;
}
