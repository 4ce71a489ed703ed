/** `csum(column)`: the sum of all values up to each row. */
import { isFloatType, isUnsignedType, SqlType } from '@tdnode/common';
import { seriesFunction } from './series.ts';
import { checkedInteger } from './checked-integer.ts';

export const csum = seriesFunction({
  name: 'csum',
  doc: {
    usage: 'csum(column)',
    description: 'Cumulative sum. Types and overflow as for `sum`.',
    example: 'select ts, csum(a) from t1',
  },
  result(type) {
    if (isFloatType(type)) return { type: SqlType.DOUBLE, bytes: 8 };
    return { type: isUnsignedType(type) ? SqlType.UBIGINT : SqlType.BIGINT, bytes: 8 };
  },
  start({ type }) {
    let sum: number | bigint = 0;
    const integerType = isUnsignedType(type) ? SqlType.UBIGINT : SqlType.BIGINT;
    if (isFloatType(type)) return { next: (value) => (sum = Number(sum) + Number(value)) };
    return {
      next(value) {
        const near = typeof sum === 'number' && typeof value === 'number' ? sum + value : NaN;
        sum = Number.isSafeInteger(near)
          ? near
          : checkedInteger('csum', BigInt(sum) + BigInt(value), integerType);
        return sum;
      },
    };
  },
});
