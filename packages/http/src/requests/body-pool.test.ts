import { expect, test } from 'vitest';
import { BodyPool } from './body-pool.ts';

test('a body keeps its content until it is given back', () => {
  const pool = new BodyPool();
  const bodies = ['a', 'b', 'c'].map((letter) => pool.take(70_537).fill(letter));
  for (const [i, body] of bodies.entries())
    expect(body.equals(Buffer.alloc(70_537, 'abc'[i]))).toBe(true);
  pool.give(bodies[1]!);
  const next = pool.take(100_000).fill('d');
  expect(next.buffer).toBe(bodies[1]!.buffer);
  expect(next.equals(Buffer.alloc(100_000, 'd'))).toBe(true);
  expect(bodies[0]!.equals(Buffer.alloc(70_537, 'a'))).toBe(true);
});

test('the pool keeps no large buffers and a bounded number of small ones', () => {
  const pool = new BodyPool();
  const bytes = 2 * 1024 * 1024;
  const large = pool.take(bytes);
  pool.give(large);
  expect(pool.take(10).buffer.byteLength).toBeLessThan(bytes);
  const many = Array.from({ length: 20 }, () => pool.take(10));
  for (const one of many) pool.give(one);
  const again = new Set(many.map(({ buffer }) => buffer));
  const kept = Array.from({ length: 20 }, () => pool.take(10));
  expect(kept.filter(({ buffer }) => again.has(buffer))).toHaveLength(8);
});
