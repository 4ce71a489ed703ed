import { expect, test } from 'vitest';
import { ScratchPool, cursorBytes } from './scratch.ts';

const MB = 1024 * 1024;

test.each([
  [1, 1],
  [45, 0],
])('after a cursor has used %i MB, the next one is charged %i MB', (usedMb, chargedMb) => {
  const pool = new ScratchPool();
  const earlier = pool.take();
  earlier.column(0).bytes(usedMb * MB);
  pool.release(earlier);
  const before = cursorBytes();
  const next = pool.take();
  expect(cursorBytes() - before).toBe(chargedMb * MB);
  pool.release(next);
});
