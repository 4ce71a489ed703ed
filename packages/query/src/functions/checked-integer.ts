/**
 * The overflow check of integer results. A truncated result would be a wrong number, so overflow is
 * an error.
 */
import { invalidOperation, sqlTypes, typeName, type SqlType } from '@tdnode/common';

/** The types that integer results can have. */
export type IntegerResultType = typeof SqlType.INT | typeof SqlType.BIGINT | typeof SqlType.UBIGINT;

/**
 * Returns `value`, or throws TaosError if it overflows `type`. `name` is the function's name, for
 * the message.
 */
export function checkedInteger(name: string, value: bigint, type: IntegerResultType): bigint {
  const [min, max] = sqlTypes[type].range!;
  if (value >= min && value <= max) return value;
  throw invalidOperation(
    `${name} out of range`,
    `${name}() is ${value}, which overflows ${typeName(type)}: use ${name}(cast(... as double))`,
  );
}
