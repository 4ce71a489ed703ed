import type { TagValue } from '../types/schema.ts';

/** Whether two values of one column are equal. NULL equals NULL. */
export function isSameValue(a: TagValue, b: TagValue): boolean {
  if (a === null || b === null) return a === b;
  if (a instanceof Uint8Array || b instanceof Uint8Array)
    return Buffer.compare(a as Uint8Array, b as Uint8Array) === 0;
  // The same integer is a number in one vector and a bigint in another.
  return typeof a === typeof b ? a === b : BigInt(a) === BigInt(b);
}
