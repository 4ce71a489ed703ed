/** The types of computed strings. */
import { SqlType } from '@tdnode/common';
import { checkTextWidth, type Expr } from '../../logical/expr.ts';
import { maxBytes } from '../../scalar/packing.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { MAX_GROWN_BYTES } from '../../scalar/text-construction.ts';

/** The type of a result of up to this many bytes. Throws TaosError if that is too long. */
export function textOfBytes(name: string, bytes: number): ValueType {
  return checkTextWidth(name, { type: SqlType.BINARY, bytes: Math.max(1, bytes) });
}

/** The same for a function that fails in a row whose result outgrows both the limit and its input. */
export function grownText(input: Expr, bytes: number): ValueType {
  return {
    type: SqlType.BINARY,
    bytes: Math.max(maxBytes(input), Math.min(bytes, MAX_GROWN_BYTES)),
  };
}
