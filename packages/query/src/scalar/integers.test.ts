import { SqlType } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { call, refusal, resultType, typed } from '../../test/scalar-call.ts';
import type { Plain, Typed } from '../../test/scalar-call.ts';

const MAX = 2n ** 63n - 1n;
const UMAX = 2n ** 64n - 2n;
const big = (...values: Plain[]) => typed(SqlType.BIGINT, ...values);
const ubig = (...values: Plain[]) => typed(SqlType.UBIGINT, ...values);
const byte = (...values: Plain[]) => typed(SqlType.UTINYINT, ...values);
type Args = (Plain | Typed)[];

test.each<[string, Args, Plain[]]>([
  ['integer +', [big(1, null, 2 ** 53 - 1), 2], [3, null, 2n ** 53n + 1n]],
  ['integer +', [ubig(UMAX - 1n, null), 1], [UMAX, null]],
  ['integer +', [big(1), null], [null]],
  ['integer -', [big(2n ** 53n + 1n), big(2n ** 53n)], [1]],
  ['integer -', [byte(1), byte(2)], [-1]],
  ['integer *', [big(0, 3037000499), -3037000499], [0, -9223372030926249001n]],
  ['integer %', [big(1700000000123456789n, -7, null), 1000], [789, -7, null]],
  ['integer %', [big(-4, 5, 5), big(2, 0, -3)], [0, null, 2]],
  ['integer %', [big(MAX), 0], [null]],
  ['integer negative', [big(0, 5, null)], [0, -5, null]],
  ['integer negative', [big(MAX, null)], [-MAX, null]],
  ['&', [big(12, -1, null), 10], [8, 10, null]],
  ['|', [big(2 ** 40, -8), 1], [2 ** 40 + 1, -7]],
  ['|', [ubig(2n ** 63n), 1], [2n ** 63n + 1n]],
  ['^', [big(12, -1), 10], [6, -11]],
  [
    '<<',
    [big(1, 1, -1, 0, null, 1), big(3, 62, 2, 1000, 1, null)],
    [8, 2n ** 62n, -4, 0, null, null],
  ],
  ['>>', [big(-5, 5, -5), big(1, 64, 64)], [-3, 0, -1]],
  ['>>', [ubig(UMAX), 63], [1]],
  ['~', [big(0, -1, null)], [-1, 0, null]],
  ['~', [byte(0, 5)], [255, 250]],
  ['~', [ubig(1)], [UMAX]],
])('%s, case %#', (name, args, expected) => {
  expect(call(name, args)).toEqual(expected);
});

test.each<[string, Args, string]>([
  [
    'integer +',
    [big(MAX), 1],
    '9223372036854775807 + 1 overflows BIGINT; cast an operand to double',
  ],
  [
    'integer -',
    [big(-MAX), 1],
    '-9223372036854775807 - 1 overflows BIGINT; cast an operand to double',
  ],
  [
    'integer *',
    [big(2 ** 32), 2 ** 31],
    '4294967296 * 2147483648 overflows BIGINT; cast an operand to double',
  ],
  [
    'integer +',
    [ubig(UMAX), 1],
    '18446744073709551614 + 1 overflows BIGINT UNSIGNED; cast an operand to double',
  ],
  ['integer negative', [ubig(UMAX)], '-(18446744073709551614) overflows BIGINT'],
  ['<<', [1, 63], '1 << 63 overflows BIGINT'],
  ['<<', [1, MAX], '1 << 9223372036854775807 overflows BIGINT'],
  ['>>', [1, -1], '1 >> -1: the shift is negative'],
  ['~', [ubig(0)], '~(0) overflows BIGINT UNSIGNED'],
])('%s is refused, case %#', (name, args, detail) => {
  expect(refusal(() => call(name, args))).toBe(detail);
});

test.each<[string, Args, string | undefined]>([
  ['integer +', [byte(), byte()], 'BIGINT UNSIGNED'],
  ['integer +', [byte(), 1], 'BIGINT'],
  ['integer +', [ubig(), -1], 'BIGINT'],
  ['integer -', [ubig(), ubig()], 'BIGINT'],
  ['integer *', [big(), 1.5], undefined],
  ['integer +', [typed(SqlType.TIMESTAMP), 1], undefined],
  ['&', [byte(), ubig()], 'BIGINT UNSIGNED'],
  ['&', [big(), 'a'], undefined],
])('the type of %s, case %#', (name, args, type) => {
  expect(resultType(name, args)).toBe(type);
});

test.each<[string, (x: bigint, y: bigint) => bigint | null]>([
  ['integer +', (x, y) => x + y],
  ['integer -', (x, y) => x - y],
  ['integer *', (x, y) => x * y],
  ['integer %', (x, y) => (y === 0n ? null : x % y)],
  ['&', (x, y) => x & y],
  ['|', (x, y) => x | y],
  ['^', (x, y) => x ^ y],
])('%s agrees with big integers', async (name, exact) => {
  const plain = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value);
  const integer = fc
    .constantFrom(2n ** 8n, 2n ** 33n, 2n ** 53n, MAX)
    .chain((max) => fc.bigInt({ min: -max, max }));
  await fc.assert(
    fc.property(integer, integer, (x, y) => {
      const expected = exact(x, y);
      const run = () => call(name, [big(plain(x)), big(plain(y))]);
      if (expected === null) expect(run()).toEqual([null]);
      else if (expected > MAX || expected < -MAX) expect(refusal(run)).toContain('overflows');
      else expect(run()).toEqual([plain(expected)]);
    }),
    { seed: 30, numRuns: 500 },
  );
});
