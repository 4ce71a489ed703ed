import { expect, test } from 'vitest';
import { BoundedCache } from './bounded-cache.ts';

test('a new key evicts the entry that was set longest ago, even if it was just read', () => {
  const cache = new BoundedCache<string, number>(2).set('a', 1).set('b', 2);
  expect(cache.get('a')).toBe(1);
  expect(Object.fromEntries(cache.set('c', 3))).toEqual({ b: 2, c: 3 });
});

test('setting an existing key evicts nothing and makes it the newest', () => {
  const cache = new BoundedCache<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
  expect([...cache.keys()]).toEqual(['b', 'a']);
  expect(Object.fromEntries(cache.set('c', 4))).toEqual({ a: 3, c: 4 });
});
