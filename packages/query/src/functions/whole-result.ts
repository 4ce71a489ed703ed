/** Whole numbers that a function computed and that its type may not hold: refused, for what is left of them would be another number. */
import { invalidOperation } from '@tdnode/common';

/** Types of such results, with what they hold. NULL is the least number, of unsigned ones the greatest. */
const RANGES = {
  INT: { least: 1n - 2n ** 31n, most: 2n ** 31n - 1n },
  BIGINT: { least: 1n - 2n ** 63n, most: 2n ** 63n - 1n },
  'BIGINT UNSIGNED': { least: 0n, most: 2n ** 64n - 2n },
} as const;

/** The value; throws TaosError where `type` does not hold it. `name`: the function's. */
export function wholeResult(name: string, value: bigint, type: keyof typeof RANGES): bigint {
  const { least, most } = RANGES[type];
  if (value >= least && value <= most) return value;
  throw invalidOperation(
    `${name} out of range`,
    `${name}() is ${value}, which overflows ${type}: use ${name}(cast(... as double))`,
  );
}
