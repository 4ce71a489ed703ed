/** `diff(column)`: the difference from the previous value. */
import { invalidOperation, isFloatType, isUnsignedType, SqlType, typeWidth } from '@tdnode/common';
import { seriesFunction } from './series.ts';
import { isNumeric } from './types.ts';
import { checkedInteger } from './checked-integer.ts';

export const diff = seriesFunction({
  name: 'diff',
  parameters: ['number'],
  optional: 1,
  // The parameters are two flags: negative results are NULL, and rows of NULL are omitted.
  parse([option]) {
    if (option === undefined) return [];
    if (option === 0 || option === 1) return [option];
    if (option === 2 || option === 3) return [option - 2, 1];
    throw invalidOperation('invalid parameters', `the option of diff is 0 to 3, not ${option}`);
  },
  keepsFrom: ([, omitsNulls]) => (omitsNulls === 1 ? undefined : 1),
  doc: {
    usage: 'diff(column), diff(column, option)',
    description:
      'Difference between consecutive signed integer or floating-point values. With option 1 or 3, negative results are NULL. The first row is omitted, and so are other rows without a result in dialect 2, or with option 2 or 3. TINYINT and SMALLINT give INT; integer overflow is an error. Dialect 3.3 gives BIGINT or DOUBLE, and also takes times, BOOL and unsigned integers of up to 32 bits.',
    example: 'select diff(a) from t1',
  },
  accepts: (type) => isNumeric(type) && !isUnsignedType(type),
  refusal: (type) =>
    isUnsignedType(type) ? 'diff can no be applied to unsigned numeric type' : undefined,
  widened(type) {
    if (isFloatType(type)) return SqlType.DOUBLE;
    const isInteger = isNumeric(type) || type === SqlType.BOOL || type === SqlType.TIMESTAMP;
    return isInteger && type !== SqlType.UBIGINT ? SqlType.BIGINT : undefined;
  },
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
