import { expect, test } from 'vitest';
import { withMovingRange } from './moving-range.ts';

test('the range ends now, and quoted text is unchanged', () => {
  const sql = "select '$from' from t where ts >= $from and ts < $to interval($step) -- $to";
  expect(withMovingRange(sql, { kind: 'last', ms: 3_600_000 })).toBe(
    "select '$from' from t where ts >= (now - 3600s) and ts < now interval(15s) -- $to",
  );
});

test('a range that was selected in a chart keeps only its length', () => {
  expect(withMovingRange('$from', { kind: 'between', from: 5000, to: 6500 })).toBe('(now - 2s)');
});
