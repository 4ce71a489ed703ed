import { Account, ResourcePool } from '@tdnode/common';
import { expect, test } from 'vitest';
import { QueryMemory } from '../exec/host/query-memory.ts';
import { RequestPatterns } from '../exec/host/request-patterns.ts';
import { PatternCache } from './pattern-cache.ts';
import { writtenOutSize } from './re2-size.ts';
import { compileRe2 } from './re2.ts';

const MIB = 1024 * 1024;

test.each([
  ['a[b-z]{900}7', 902],
  ['(a(bc){10}){2,5}', 105],
  ['(a[)]\\)b){100}', 400],
  ['([]()[:alpha:]]\\Q))\\E){10,}', 30],
  ['(abc)(?i){10}', 30],
  ['\\x{1000}\\p{Greek}[a{999}]', 3],
])('%s is written out to %i', (pattern, size) => {
  expect(writtenOutSize(pattern)).toBe(size);
});

test('the memory of a pattern follows its automaton', () => {
  const memory = new Account().claim();
  const pattern = compileRe2('[01]*1[01]{12}[^01]', memory);
  const before = memory.bytes;
  for (let i = 0; i < 2000; i++) pattern.test(i.toString(2));
  expect(memory.bytes).toBeGreaterThan(before + 100_000);
});

test.each([
  [4 * MIB, 'Query buffer limit'],
  [1024 * MIB, 'too complex'],
])('the patterns of a request with %i bytes are limited', (budget, reason) => {
  const pool = ResourcePool.of({ queries: 2 * budget });
  const patterns = new RequestPatterns(new QueryMemory(budget, new Account(pool)));
  expect(patterns.get('a')).toBe(patterns.get('a'));
  expect(() => {
    for (let i = 0; i < 3000; i++) patterns.get(`[a-z]{900}${i}`);
  }).toThrow(reason);
  patterns.release();
  expect(pool.takenBytes('queries')).toBe(0);
});

test('a full cache compiles its patterns again', () => {
  const cache = new PatternCache(MIB);
  const get = (place: object): object =>
    cache.get(place, (memory) => compileRe2('[a-z]{900}', memory));
  const place = {};
  const first = get(place);
  expect(get(place)).toBe(first);
  for (let i = 0; i < 10; i++) get({});
  expect(get(place)).not.toBe(first);
});
