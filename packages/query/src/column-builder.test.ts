/** Appending a repeated value equals appending it row by row. */
import { SqlType, isNullString } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ColumnBuilder } from './column-builder.ts';

test('repeats strings, including empty ones and NULL, across buffer growth', () => {
  const builder = new ColumnBuilder(3000, SqlType.BINARY);
  const runs = [
    ['abc', 700],
    ['', 3],
    [null, 9],
    ['x', 1],
    ['0123456789', 1001],
  ] as const;
  const expected: (string | null)[] = [];
  for (const [value, count] of runs) {
    builder.appendValue(value === null ? null : Buffer.from(value), count);
    for (let i = 0; i < count; i++) expected.push(value);
  }
  const column = builder.finish();
  if (column.kind !== 'str') throw new Error('a column of texts');
  const { bytes, offsets } = column;
  const found = expected.map((_, row) =>
    isNullString(column, row)
      ? null
      : Buffer.from(bytes.subarray(offsets[row], offsets[row + 1])).toString(),
  );
  expect(found).toEqual(expected);
});
