/** `diff(column)`: the difference from the previous value. */
import { isFloatType, isUnsignedType, SqlType, typeWidth } from '@tdnode/common';
import { seriesFunction } from './series.ts';
import { isNumeric } from './types.ts';
import { checkedInteger } from './checked-integer.ts';

export const diff = seriesFunction({
  name: 'diff',
  parameters: ['flag'],
  optional: 1,
  doc: {
    usage: 'diff(column), diff(column, 1)',
    description:
      'Difference between consecutive signed integer or floating-point values. A second argument of 1 omits negative results. TINYINT and SMALLINT give INT; integer overflow is an error.',
    example: 'select diff(a) from t1',
  },
  accepts: (type) => isNumeric(type) && !isUnsignedType(type),
  refusal: (type) =>
    isUnsignedType(type) ? 'diff can no be applied to unsigned numeric type' : undefined,
  result: (type, bytes) => (isSmall(type) ? { type: SqlType.INT, bytes: 4 } : { type, bytes }),
  start({ type, parameters }) {
    const subtract = subtraction(type);
    const onlyGrowth = parameters[0] === 1;
    let before: number | bigint = NaN;
    return {
      next(value) {
        const last = before;
        before = value;
        if (last !== last) return NaN;
        const difference = subtract(value, last);
        return onlyGrowth && difference < 0 ? NaN : difference;
      },
    };
  },
});

/** Types narrower than INT, whose differences may not fit in the type itself. */
function isSmall(type: SqlType): boolean {
  return typeWidth(type) < typeWidth(SqlType.INT);
}

/** Integers are subtracted exactly, and overflow throws. FLOAT is rounded to 32 bits. */
function subtraction(type: SqlType): (a: number | bigint, b: number | bigint) => number | bigint {
  if (type === SqlType.FLOAT) return (a, b) => Math.fround(Number(a) - Number(b));
  if (isFloatType(type)) return (a, b) => Number(a) - Number(b);
  const integerType = type === SqlType.BIGINT ? SqlType.BIGINT : SqlType.INT;
  const limit = 2 ** (type === SqlType.BIGINT ? 52 : 31);
  return (a, b) => {
    const difference = typeof a === 'number' && typeof b === 'number' ? a - b : NaN;
    if (difference > -limit && difference < limit) return difference;
    return checkedInteger('diff', BigInt(a) - BigInt(b), integerType);
  };
}
