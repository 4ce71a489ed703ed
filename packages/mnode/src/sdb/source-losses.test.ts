import { NOT_DROPPED, WHOLE_SOURCE, type SourceLoss } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { withLosses } from './source-losses.ts';

function loss(table: string, from: number, to: number, dropId = NOT_DROPPED): SourceLoss {
  return { table, from, to, at: to, dropId };
}

test('a delete replaces the losses that it includes, and a drop does not', () => {
  const earlier = [loss('a', 0, 5), loss('b', 0, 5)];
  expect(withLosses(earlier, [loss('a', 0, 6)])).toEqual([loss('b', 0, 5), loss('a', 0, 6)]);
  expect(withLosses(earlier, [loss(WHOLE_SOURCE, 0, 6)])).toHaveLength(1);
  expect(withLosses(earlier, [loss('a', 0, 6, 77)])).toHaveLength(3);
});

test('the oldest of too many losses become one that encloses them', () => {
  const many = Array.from({ length: 1002 }, (_, i) => loss(`t${i}`, i, i + 1, i + 1));
  expect(withLosses([], many)).toEqual([loss(WHOLE_SOURCE, 0, 3), ...many.slice(3)]);
});
