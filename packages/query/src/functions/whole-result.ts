/** Whole numbers that a function computed and that its type may not hold: refused, for what is left of them would be another number. */
import { invalidOperation, sqlTypes, typeName, type SqlType } from '@tdnode/common';

/** The types of such results. */
export type WholeType = typeof SqlType.INT | typeof SqlType.BIGINT | typeof SqlType.UBIGINT;

/** The value; throws TaosError where `type` does not hold it. `name`: the function's. */
export function wholeResult(name: string, value: bigint, type: WholeType): bigint {
  const [least, most] = sqlTypes[type].range!;
  if (value >= least && value <= most) return value;
  throw invalidOperation(
    `${name} out of range`,
    `${name}() is ${value}, which overflows ${typeName(type)}: use ${name}(cast(... as double))`,
  );
}
