/** `arrange` gives the same partitions whether or not its input is already in place. */
import { f64Vector, SqlType } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { arrange } from './partitions.ts';
import { PIECE_ROWS } from '../../tuning/thresholds.ts';

/** Two keys and the value to sort by; NaN is NULL. */
type Row = readonly [number, number, number];

const HEADS = Array.from({ length: 4 }, () => ({ name: '', type: SqlType.DOUBLE, bytes: 8 }));

/** The positions that the rows of each partition had in the input. */
async function arranged(rows: readonly Row[], descending: boolean): Promise<number[][]> {
  const columns = HEADS.map((_, at) =>
    f64Vector(Float64Array.from(rows, (row, position) => row[at] ?? position)),
  );
  const result = await arrange(
    [{ rows: rows.length, columns }],
    HEADS,
    { keys: [0, 1], order: [{ column: 2, descending }] },
    { pause: async () => undefined },
  );
  const { data } = result.rows.columns[3] as { data: Float64Array };
  return [...result.bounds.subarray(1)].map((end, p) => [...data.subarray(result.bounds[p], end)]);
}

function expected(rows: readonly Row[], descending: boolean): number[][] {
  const partitions = new Map<string, number[]>();
  for (const [position, [a, b]] of rows.entries()) {
    const key = `${a} ${b}`;
    if (!partitions.has(key)) partitions.set(key, []);
    partitions.get(key)!.push(position);
  }
  const rank = (position: number): number =>
    (Number.isNaN(rows[position]![2]) ? -1 : rows[position]![2]) * (descending ? -1 : 1);
  return [...partitions.values()].map((part) => part.sort((a, b) => rank(a) - rank(b)));
}

test('rows in any order, and the same rows once they are arranged', async () => {
  const value = fc.constantFrom(NaN, 0, 1, 2);
  const row = fc.tuple(value, fc.constantFrom(NaN, 0), value);
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 60 }), fc.boolean(), async (rows, descending) => {
      const wanted = expected(rows, descending);
      expect(await arranged(rows, descending)).toEqual(wanted);
      const inPlace = wanted.flat().map((position) => rows[position]!);
      for (const order of [true, false])
        expect(await arranged(inPlace, order)).toEqual(expected(inPlace, order));
    }),
  );
});

test.each([-1, 0, 1])('a change at row %i of the second piece', async (offset) => {
  const at = PIECE_ROWS.value + offset;
  const changes: ((i: number) => Row)[] = [
    (i) => [Number(i >= at), 0, i],
    (i) => [0, Number(i === at), i],
    (i) => [0, 0, i < at ? i : i - 2],
  ];
  for (const rowAt of changes) {
    const rows = Array.from({ length: PIECE_ROWS.value + 4 }, (_, i) => rowAt(i));
    expect(JSON.stringify(await arranged(rows, false))).toBe(JSON.stringify(expected(rows, false)));
  }
});
