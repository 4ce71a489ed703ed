import { PointBatch, writeSeriesKey } from '@tdnode/coordinator';
import { expect, test } from 'vitest';
import { addPoint } from './add-point.ts';

test('distinct series never collide, whatever their tags contain', () => {
  const batch = new PointBatch();
  const tagged = [
    [
      ['disk', 'C:\\'],
      ['host', 'a'],
    ],
    [['disk', 'C:\\,host=a']],
    [['disk', 'C:,host=a']],
  ] as const;
  for (const [i, tags] of tagged.entries())
    addPoint(batch, { measurement: 'df', tags, fields: [['value', i]], time: 0 }, i + 1);
  expect(batch.refusals).toEqual([]);
  expect(Array.from(batch.newSeries.values(), (key) => key.tags)).toEqual(tagged);
  expect(new Set(Array.from(batch.newSeries.values(), writeSeriesKey)).size).toBe(3);
});

test('a known series is reused; duplicate tags and type conflicts are refused', () => {
  const batch = new PointBatch();
  const point = { measurement: 'm', tags: [['a', '1']] as const, time: 1500.25 };
  addPoint(batch, { ...point, fields: [['v', 1]] }, 1);
  addPoint(batch, { ...point, fields: [['v', 'text']] }, 2);
  addPoint(batch, { ...point, fields: [['v', null]] }, 3);
  const doubled = [...point.tags, ...point.tags];
  addPoint(batch, { ...point, tags: doubled, fields: [['v', 1]] }, 4);
  expect(batch.newSeries.size).toBe(1);
  expect(batch.refusals).toEqual([
    { line: 2, reason: 'field "v" of "m" is string, already exists as float' },
    { line: 4, reason: 'duplicate tags' },
  ]);
  const [rows] = batch.used;
  expect([rows!.rows, rows!.seconds[0], rows!.nanoseconds[0]]).toEqual([2, 1, 500_250_000]);
});
