import { expect, test } from 'vitest';
import { Slabs } from './slabs.ts';

const PIECE_BYTES = 64 * 1024;

function buffersOf(slabs: Slabs, pieces: number): Set<ArrayBufferLike> {
  const buffers = new Set<ArrayBufferLike>();
  for (let i = 0; i < pieces; i++) {
    slabs.allocate(PIECE_BYTES);
    buffers.add(slabs.latest.buffer);
  }
  return buffers;
}

test('the next memtable takes the full slabs of a recycled one, and no other takes them too', () => {
  const first = new Slabs();
  const used = buffersOf(first, 64);
  const reusedBy = (slabs: Slabs): number =>
    [...buffersOf(slabs, 64)].filter((buffer) => used.has(buffer)).length;
  expect(reusedBy(new Slabs())).toBe(0);
  first.recycle();
  expect([reusedBy(new Slabs()), reusedBy(new Slabs())]).toEqual([3, 0]);
});

test('a few rows take little memory, and a large group no more than its size', () => {
  const slabs = new Slabs();
  slabs.allocate(64);
  expect(slabs.byteSize).toBe(4096);
  expect(slabs.allocate(3_000_000)).toBe(0);
  expect([slabs.allocate(64), slabs.byteSize]).toEqual([64, 3_004_096]);
});
