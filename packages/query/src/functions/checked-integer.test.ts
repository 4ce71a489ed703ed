import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { csum } from './csum.ts';
import { diff } from './diff.ts';
import { sum } from './sum.ts';

const MOST = 2n ** 63n - 1n;
const call = (type: SqlType): FunctionCall => ({ type, parameters: [] }) as never;

function sumOf(...values: bigint[]): Vector {
  const aggregator = sum.create(call(SqlType.BIGINT));
  aggregator.grow(1);
  const data = BigInt64Array.from(values);
  const input: Vector = { kind: 'i64', data, unsigned: false, nullCount: 0 };
  aggregator.add(0, input, { from: 0, to: data.length } as never, 0);
  return aggregator.result(1);
}

test('a sum is exact up to the largest BIGINT, and fails beyond it', () => {
  expect(sumOf(MOST - 5n, 5n)).toMatchObject({ data: BigInt64Array.of(MOST) });
  expect(sumOf(MOST, 5n, -6n)).toMatchObject({ data: BigInt64Array.of(MOST - 1n) });
  expect(() => sumOf(MOST, 1n)).toThrow('sum out of range');
});

test('running sums and differences are exact, and fail on overflow', () => {
  const running = csum.start!(call(SqlType.BIGINT));
  expect(running.next(MOST, 0)).toBe(MOST);
  expect(() => running.next(1, 1)).toThrow('csum out of range');
  const falls = diff.start!(call(SqlType.INT));
  falls.next(2 ** 31 - 1, 0);
  expect(falls.next(0, 1)).toBe(1 - 2 ** 31);
  falls.next(2 ** 31 - 1, 2);
  expect(() => falls.next(-2, 3)).toThrow('diff out of range');
});
