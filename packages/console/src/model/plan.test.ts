import { expect, test } from 'vitest';
import { stepsOf } from './plan.ts';

test('statistics belong to the step above them, and totals are steps of their own', () => {
  const steps = stepsOf([
    'Gather rows',
    '  returned 5 rows; waited 9.00 ms for vgroups; 1.50 ms',
    '  vgroup 2: rows (v) from m',
    '    read 1 tables; 8.00 ms',
    '    returned 7 rows; 2.00 ms',
    'Planning: 0.25 ms',
  ]);
  expect(steps.map(({ depth, stats, ms }) => [depth, stats, ms])).toEqual([
    [0, 'returned 5 rows; waited 9.00 ms for vgroups; 1.50 ms', 1.5],
    [1, 'read 1 tables; 8.00 ms; returned 7 rows; 2.00 ms', 2],
    [0, '', 0.25],
  ]);
});
