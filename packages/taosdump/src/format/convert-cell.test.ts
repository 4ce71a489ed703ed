import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { converterOf } from './convert-cell.ts';

test.each([
  ['INT', 'BIGINT', -5, -5n],
  ['BIGINT', 'TINYINT', 127n, 127],
  ['BIGINT', 'TINYINT', -128n, -128],
  ['BIGINT', 'TINYINT', -129n, undefined],
  ['INT', 'UINT', -1, undefined],
  ['UBIGINT', 'BIGINT', 2n ** 63n, undefined],
  ['BIGINT', 'DOUBLE', 2n ** 60n, 2 ** 60],
  ['BIGINT', 'DOUBLE', 2n ** 53n + 1n, undefined],
  ['INT', 'FLOAT', 2 ** 24 + 1, undefined],
  ['DOUBLE', 'FLOAT', 0.5, 0.5],
  ['DOUBLE', 'FLOAT', 1e300, undefined],
  ['DOUBLE', 'FLOAT', -Infinity, -Infinity],
  ['DOUBLE', 'INT', 1.5, undefined],
  ['DOUBLE', 'INT', -0, undefined],
  ['DOUBLE', 'BIGINT', Infinity, undefined],
  ['BOOL', 'DOUBLE', true, 1],
  ['INT', 'BOOL', 0, false],
  ['INT', 'BOOL', 2, undefined],
  ['BINARY', 'NCHAR', new Uint8Array([255]), undefined],
] as const)('%s to %s: %s becomes %s', (from, to, cell, expected) => {
  const precision = 'ms';
  expect(
    converterOf({ type: SqlType[from], precision }, { type: SqlType[to], precision })!(cell),
  ).toBe(expected);
});

test.each([
  ['ms', 'ns', -5n, -5_000_000n],
  ['ms', 'ns', 253_402_300_799_999n, undefined],
  ['ns', 'us', 7000n, 7n],
  ['us', 'ms', -1n, undefined],
] as const)('a timestamp from %s to %s: %s becomes %s', (from, to, cell, expected) => {
  const type = SqlType.TIMESTAMP;
  expect(converterOf({ type, precision: from }, { type, precision: to })!(cell)).toBe(expected);
});
