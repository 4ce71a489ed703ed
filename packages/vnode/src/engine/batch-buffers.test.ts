import { expect, test } from 'vitest';
import { packSmall } from './batch-buffers.ts';
import { MIN_TRANSFER_BYTES } from './protocol.ts';

test('small batches share one buffer at aligned offsets, and large ones keep theirs', () => {
  const batches = [3, MIN_TRANSFER_BYTES, 16, 0, 9].map((size, i) => new Uint8Array(size).fill(i));
  const packed = packSmall(batches);
  expect(packed).toEqual(batches);
  expect(packed[1]).toBe(batches[1]);
  expect(packed.map(({ byteOffset }) => byteOffset)).toEqual([0, 0, 8, 24, 24]);
  expect(new Set(packed.map(({ buffer }) => buffer)).size).toBe(2);
});
