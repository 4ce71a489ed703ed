import { expect, test } from 'vitest';
import { RepeatFinder } from './repeat-finder.ts';

test('repeats are still found after the set has grown, by table and nanosecond', () => {
  const finder = new RepeatFinder();
  const tables = [finder.addTable(), finder.addTable()];
  const countRepeats = (): number => {
    let repeats = 0;
    for (const table of tables)
      for (let i = 0; i < 2000; i++)
        repeats += Number(finder.isRepeat(table, i % 50, Math.floor(i / 50)));
    return repeats;
  };
  expect([countRepeats(), countRepeats()]).toEqual([0, 4000]);
});
