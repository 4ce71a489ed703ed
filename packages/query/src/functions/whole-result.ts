/**
 * The overflow check of integer results. A truncated result would be a wrong number, so overflow is
 * an error.
 */
import { invalidOperation, sqlTypes, typeName, type SqlType } from '@tdnode/common';

/** The types that integer results can have. */
export type WholeType = typeof SqlType.INT | typeof SqlType.BIGINT | typeof SqlType.UBIGINT;

/**
 * Returns `value`, or throws TaosError if it overflows `type`. `name` is the function's name, for
 * the message.
 */
export function wholeResult(name: string, value: bigint, type: WholeType): bigint {
  const [least, most] = sqlTypes[type].range!;
  if (value >= least && value <= most) return value;
  throw invalidOperation(
    `${name} out of range`,
    `${name}() is ${value}, which overflows ${typeName(type)}: use ${name}(cast(... as double))`,
  );
}
