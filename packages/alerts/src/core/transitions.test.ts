/** The state machine of a series, and the times of evaluations. */
import type { AlertSeries } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { evaluationTime, retryDelayMs, slotOf } from './schedule.ts';
import { transitionsOf } from './transitions.ts';

/** Evaluates once a second; `x` has the row. Gives each step's transition: pending, firing, resolved, cancelled, or `.` for none. */
function stepsOf(rows: string, forMs: number): string {
  const known = new Map<string, AlertSeries>();
  return Array.from(rows, (row, i) => {
    const active = new Map(row === 'x' ? [['a', `{"v":${i}}`]] : []);
    const [transition] = transitionsOf(known, { active, at: i * 1000, forMs });
    if (transition === undefined) return '.';
    const { series, event } = transition;
    if (series === undefined) known.delete('a');
    else known.set('a', series);
    if (event === undefined) return series === undefined ? 'c' : 'p';
    return event.endsAt === undefined ? 'f' : 'r';
  }).join('');
}

test.each([
  ['-xx--', 0, '.f.r.'],
  ['x-x-', 0, 'frfr'],
  ['xxxx-', 2000, 'p.f.r'],
  ['xxxx', 2001, 'p..f'],
  ['xx-xxx', 2000, 'p.cp.f'],
  ['xx-x', 1000, 'pfrp'],
])('rows %s with for %i ms give %s', (rows, forMs, steps) => {
  expect(stepsOf(rows, forMs)).toBe(steps);
});

test('a series is resolved with its last values, and never before it fired', () => {
  const known = new Map([['a', { labels: 'a', values: 'first', activeSince: 1, firedAt: 50 }]]);
  const evaluation = { active: new Map<string, string>(), at: 40, forMs: 0 };
  expect(transitionsOf(known, evaluation, new Map([['a', 'last']]))).toEqual([
    { labels: 'a', event: { labels: 'a', values: 'last', startsAt: 50, endsAt: 50 } },
  ]);
});

test('a punctual evaluation has the time of its slot, a late one its own', () => {
  const rule = { created: 123, intervalMs: 10_000 };
  const timeAt = (now: number): number => evaluationTime(slotOf(rule, now), now);
  expect([200, 10_400, 29_000].map(timeAt)).toEqual([123, 10_123, 29_000]);
});

test('the delay between retries doubles up to a minute', () => {
  expect([1, 2, 3, 7, 1000].map(retryDelayMs)).toEqual([1000, 2000, 4000, 60_000, 60_000]);
});
