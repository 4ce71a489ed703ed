/** Prepares the buffers of batches for a message to another thread. */
import { MIN_TRANSFER_BYTES } from './protocol.ts';

/** A reader decodes a batch in place, as arrays of doubles. */
const ALIGNMENT = 8;

/** Returns the batch in a buffer of its own, which can be transferred. */
export function owned(batch: Uint8Array): Uint8Array {
  return batch.byteLength === batch.buffer.byteLength ? batch : batch.slice();
}

/**
 * Moves the batches that are too small to transfer into one buffer. A message costs far more for
 * each buffer than for each byte, and the feed of one Prometheus write has hundreds of tiny batches.
 */
export function packSmall(batches: readonly Uint8Array[]): Uint8Array[] {
  const isSmall = (batch: Uint8Array): boolean => batch.length < MIN_TRANSFER_BYTES;
  const room = (batch: Uint8Array): number => Math.ceil(batch.length / ALIGNMENT) * ALIGNMENT;
  const shared = new Uint8Array(batches.filter(isSmall).reduce((sum, one) => sum + room(one), 0));
  let end = 0;
  return batches.map((batch) => {
    if (!isSmall(batch)) return batch;
    const start = end;
    end += room(batch);
    shared.set(batch, start);
    return shared.subarray(start, start + batch.length);
  });
}
