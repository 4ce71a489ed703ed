/** A lookup that races with a change leaves nothing stale in the cache. */
import { yieldToEventLoop } from '@tdnode/common';
import { expect, test } from 'vitest';
import { CacheInvalidator } from './cache-invalidator.ts';

/** Looks up the version of d.t, while the next of `changes` arrives before each result. */
function lookUpDuring(changes) {
  const cache = new Map();
  let notify;
  let version = 1;
  const mnode = { onChange: (listener) => ((notify = listener), () => {}) };
  const invalidator = new CacheInvalidator(mnode, ({ db }) => cache.delete(db || 'd'));
  const lookUp = async () => {
    const read = version++;
    if (read <= changes.length) notify(changes[read - 1]);
    return read;
  };
  return { cache, result: invalidator.fill('d', lookUp, (read) => cache.set('d', read)) };
}

test.each([
  [{ db: 'd', table: 't' }, 2],
  [{ db: 'd', table: undefined }, 2],
  [{ db: '', table: undefined }, 2],
  [{ db: 'other', table: 't' }, 1],
  [{ db: '', table: undefined, user: 'guest' }, 1],
])('after %j the cache holds result %i', async (change, expected) => {
  const { cache, result } = lookUpDuring([change]);
  expect(await result).toBe(expected);
  await yieldToEventLoop();
  expect(cache.get('d')).toBe(expected);
});

test('under steady changes a lookup ends, and its result does not stay in the cache', async () => {
  const { cache, result } = lookUpDuring(
    Array.from({ length: 100 }, () => ({ db: 'd', table: 't' })),
  );
  expect(await result).toBe(3);
  expect(cache.get('d')).toBe(3);
  await yieldToEventLoop();
  expect(cache.has('d')).toBe(false);
});
