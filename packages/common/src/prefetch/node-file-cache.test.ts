import { writeFileSync } from 'node:fs';
import { temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { NodeFileCache, loadsPerEngine } from './node-file-cache.ts';

const MIB = 1 << 20;
const hasCalls = process.platform === 'linux';

function newFile() {
  const path = `${temporaryFolder()}/file`;
  writeFileSync(path, new Uint8Array(4 * MIB).fill(1), { flush: true });
  return path;
}

const load = (cache, ranges) => new Promise((done) => cache.load(ranges, done));

test.runIf(hasCalls)('ranges are loaded, and what was missing can be evicted again', async () => {
  const cache = new NodeFileCache();
  const path = newFile();
  const ranges = [3, 1, 2].map((at) => ({ path, position: at * MIB + 100, length: 5000 }));
  expect(cache.uncached(ranges)).toEqual([]);
  expect(await load(cache, ranges)).toEqual([]);

  cache.evict({ path, position: 0, length: 4 * MIB });
  // A file system in memory evicts nothing.
  const uncached = cache.uncached(ranges);
  const missing = await load(cache, ranges);
  expect(missing.map(({ position }) => position + 100)).toEqual(
    uncached.map(({ position }) => position),
  );
  expect(cache.uncached(ranges)).toEqual([]);
  for (const range of missing) cache.evict(range);
  expect(cache.uncached(ranges)).toEqual(uncached);
});

test('without koffi, ranges are read and nothing is known', async () => {
  const cache = new NodeFileCache(() => undefined);
  const path = newFile();
  const ranges = [0, MIB].map((position) => ({ path, position, length: 100 }));
  expect(cache.uncached(ranges)).toBeUndefined();
  expect(await load(cache, ranges)).toBeUndefined();
});

test.each([false, true])(
  'a load of a missing or short file just ends (unopened: %s)',
  async (isUnopened) => {
    const cache = new NodeFileCache();
    const path = newFile();
    const range = { position: 5 * MIB, length: 100, isUnopened };
    expect(await load(cache, [{ ...range, path: `${path}.missing` }])).toEqual([]);
    await load(cache, [
      { ...range, path },
      { ...range, path, position: 6 * MIB },
    ]);
  },
);

test('loads leave four threads of the pool to other work', () => {
  expect(loadsPerEngine(2, '36')).toBe(16);
  expect(loadsPerEngine(1, '132')).toBe(16);
  expect(loadsPerEngine(32, '132')).toBe(4);
  expect(loadsPerEngine(2, '')).toBe(1);
});
