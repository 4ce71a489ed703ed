import { decode, encode } from '@tdnode/codec';
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { resultColumn } from './values.ts';

test('a column of an unknown type is rejected with its type number', () => {
  const column = { name: 'v', type: SqlType.UBIGINT, bytes: 8 };
  expect(decode(resultColumn, encode(resultColumn, column))).toEqual(column);
  const unknown = encode(resultColumn, { ...column, type: 200 as SqlType });
  expect(() => decode(resultColumn, unknown)).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('unknown data type 200') as string }),
  );
});
