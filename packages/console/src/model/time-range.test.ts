import { expect, test } from 'vitest';
import { usesRange, withRange } from './time-range.ts';

const NOW = Date.parse('2026-12-18T17:00:00Z');

test('range variables are substituted, except in quotes and comments', () => {
  const sql = "select avg(v), '$from' from t where ts >= $from and ts < $to interval($step) -- $to";
  expect(usesRange(sql)).toBe(true);
  expect(withRange(sql, { kind: 'last', ms: 3_600_000 }, NOW)).toBe(
    "select avg(v), '$from' from t where ts >= '2026-12-18T16:00:00.000Z' and ts < '2026-12-18T17:00:00.000Z' interval(15s) -- $to",
  );
  expect(usesRange("select '$from', $fromage from t")).toBe(false);
});

test('windows get shorter in a shorter range', () => {
  const stepFor = (ms: number): string =>
    withRange('$step', { kind: 'between', from: NOW - ms, to: NOW }, NOW);
  expect([1000, 60_000, 86_400_000, 1e12].map(stepFor)).toEqual(['10a', '1s', '5m', '1d']);
});
