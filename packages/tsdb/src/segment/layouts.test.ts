import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { readLayouts } from './layouts.ts';

const layoutOf = (type: number) =>
  new Uint8Array(Int32Array.of(1, 2, 1 | (SqlType.TIMESTAMP << 16), 2 | (type << 16)).buffer);

test('a layout with an unknown type is not read', () => {
  expect(readLayouts(layoutOf(SqlType.INT), 0, 1)).toHaveLength(1);
  for (const type of [0, 200]) expect(readLayouts(layoutOf(type), 0, 1)).toBeUndefined();
});
