/** Tests what the cache keeps about users, and for how long. */
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { UserCache } from './user-cache.ts';

const root = { name: 'root', privilege: 'super', passwordId: '1' } as const;
const reader = { name: 'r', privilege: 'readable', passwordId: '2' } as const;

function cacheAt(clock: ManualClock): UserCache {
  const cache = new UserCache(clock);
  cache.markFresh(clock.monotonic() + 15_000);
  cache.remember(cache.generation, root, 'taosdata');
  cache.remember(cache.generation, reader, 'p');
  return cache;
}

test('only a verified password is accepted', () => {
  const cache = cacheAt(new ManualClock(0));
  expect(cache.verifiedUser('root', 'taosdata')).toEqual(root);
  expect(cache.verifiedUser('root', 'p')).toBeUndefined();
  expect(cache.verifiedUser('nobody', 'taosdata')).toBeUndefined();
  expect(cache.user('r')).toEqual(reader);
});

test('caching a user without a password does not verify one', () => {
  const cache = new UserCache(new ManualClock(0));
  cache.markFresh(Infinity);
  cache.remember(cache.generation, root);
  expect(cache.user('root')).toEqual(root);
  expect(cache.verifiedUser('root', '')).toBeUndefined();
});

test('an invalidation evicts one user, or all if none is named', () => {
  const cache = cacheAt(new ManualClock(0));
  cache.forget('root');
  expect(cache.verifiedUser('root', 'taosdata')).toBeUndefined();
  expect(cache.verifiedUser('r', 'p')).toEqual(reader);
  cache.forget(undefined);
  expect(cache.user('r')).toBeUndefined();
});

test('a verified password survives the eviction of its user, but not a password change', () => {
  const cache = cacheAt(new ManualClock(0));
  cache.forget(undefined); // as after a leader change
  expect(cache.verifiedUser('root', 'taosdata')).toBeUndefined();
  expect(cache.wasVerified('root', 'taosdata')).toBe(true);
  cache.remember(cache.generation, root);
  expect(cache.verifiedUser('root', 'taosdata')).toEqual(root);
  cache.remember(cache.generation, { ...root, passwordId: '3' });
  expect(cache.verifiedUser('root', 'taosdata')).toBeUndefined();
});

test('a response requested before an invalidation is not cached', () => {
  const cache = cacheAt(new ManualClock(0));
  const { generation } = cache;
  cache.forget('root');
  cache.remember(generation, root, 'taosdata');
  expect(cache.verifiedUser('root', 'taosdata')).toBeUndefined();
});

test('the cache is not trusted after its lease, or without a listener', () => {
  const clock = new ManualClock(0);
  const cache = cacheAt(clock);
  clock.advance(14_999);
  expect(cache.verifiedUser('root', 'taosdata')).toEqual(root);
  clock.advance(1);
  expect(cache.verifiedUser('root', 'taosdata')).toBeUndefined();
  cache.markFresh(Infinity);
  expect(cache.verifiedUser('root', 'taosdata')).toEqual(root);
  cache.markStale();
  expect(cache.user('root')).toBeUndefined();
});
