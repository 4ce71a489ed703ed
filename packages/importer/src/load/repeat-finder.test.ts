import { expect, test } from 'vitest';
import { RepeatFinder } from './repeat-finder.ts';

test('repeats are still found after the set has grown, by table and nanosecond', () => {
  const finder = new RepeatFinder();
  const tables = [finder.addTable(), finder.addTable()];
  const countRepeats = (): number => {
    let repeats = 0;
    for (const table of tables)
      for (let i = 0; i < 2000; i++) {
        const row = { ms: i % 50, nanos: Math.floor(i / 50), cutDigits: '', values: [i] };
        repeats += Number(finder.add(table, row) === 'copy');
      }
    return repeats;
  };
  expect([countRepeats(), countRepeats()]).toEqual([0, 4000]);
});

test('a row of an earlier time is a copy, a complement or a conflict', () => {
  const finder = new RepeatFinder();
  const table = finder.addTable();
  const add = (values: (number | string | null)[], cutDigits = ''): string =>
    finder.add(table, { ms: 1, nanos: 0, cutDigits, values });
  expect(add([1, null])).toBe('none');
  expect(add([1, null])).toBe('copy');
  expect(add([1, null], '5')).toBe('conflict');
  expect(add([2, null])).toBe('conflict');
  expect(add([null, 'a'])).toBe('complement');
  expect(add([null, 'b'])).toBe('conflict');
});
