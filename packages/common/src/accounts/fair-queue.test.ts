import { expect, test } from 'vitest';
import { FairQueue, fairStarts } from './fair-queue.ts';

const userOf = (job: string): string => job[0]!;

test('users take turns, and each keeps its order', () => {
  const queue = new FairQueue<string, string>();
  for (const job of ['a1', 'a2', 'a3', 'b1', 'c1', 'b2']) queue.push(userOf(job), job);
  queue.remove('c', 'c1');
  expect(Array.from({ length: 6 }, () => queue.shift())).toEqual([
    'a1',
    'b1',
    'a2',
    'b2',
    'a3',
    undefined,
  ]);
  expect(queue.isEmpty).toBe(true);
});

test.each([
  ['', 'a1 b1 a2 b2'],
  ['aaa', 'a1 b1'],
  ['aaaa', 'b1'],
  ['aaab', ''],
])('beside running jobs of "%s", the starts are "%s"', (running, starts) => {
  expect(fairStarts(['a1', 'a2', 'a3', 'b1', 'b2'], userOf, [...running], 4).join(' ')).toBe(
    starts,
  );
});
