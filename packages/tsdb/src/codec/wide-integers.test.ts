import { SqlType, f64Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { AlignedBytes } from './aligned-bytes.ts';
import { decodeColumn } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { ColumnScratch } from './column-scratch.ts';

const EDGES = [0, 1, 3, 2 ** 51, 2 ** 52 - 1, 2 ** 52, 2 ** 52 + 1, 2 ** 53 - 1, 2 ** 53];
const VALUES = [...EDGES, ...EDGES.slice(1).map((edge) => -edge)];

test('integers are stored exactly, even if their range is no exact double', () => {
  const encoder = new ColumnEncoder();
  const shape = { type: SqlType.BIGINT, rows: 300, nullCount: 0 };
  for (const usual of VALUES)
    for (const outlier of VALUES) {
      const values = new Float64Array(shape.rows).fill(usual).fill(outlier, 7, 8);
      const out = new AlignedBytes(64);
      encoder.encode(out, f64Vector(values.slice()), { ...shape, comp: 1 });
      const { data } = decodeColumn(out, 0, shape, new ColumnScratch());
      expect(data.subarray(0, shape.rows).join(), `${usual} and ${outlier}`).toBe(values.join());
    }
});
