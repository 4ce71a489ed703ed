import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { encodeTags, findTag, roundFloats } from './tag-codec.ts';

const column = (colId: number, type: SqlType) => ({ colId, type, name: `t${colId}`, bytes: 8 });

test('FLOAT tags with double precision are rounded, and other tags are unchanged', () => {
  const columns = [
    column(1, SqlType.FLOAT),
    column(2, SqlType.DOUBLE),
    column(3, SqlType.BINARY),
    column(4, SqlType.FLOAT),
    column(5, SqlType.FLOAT),
  ];
  const text = new TextEncoder().encode('Paris');
  const read = roundFloats(
    encodeTags(
      columns.map(({ colId }) => colId),
      [48.85, 2.35, text, null, 0.5],
    ),
    columns,
  );
  const values = columns.map(({ colId }) => findTag(read, colId));
  expect(values).toEqual([Math.fround(48.85), 2.35, text, null, 0.5]);
});
