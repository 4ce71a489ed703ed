/** Arguments that configure a function (a unit, a format, a mode) and must therefore be literals. */
import { invalidOperation } from '@tdnode/common';
import type { TagValue, TaosError } from '@tdnode/common';
import type { Argument } from './scalar-function.ts';

const decoder = new TextDecoder();

/** The error for an argument value that a function cannot use. */
export function badArgument(detail: string): TaosError {
  return invalidOperation('invalid parameters', detail);
}

/** The value of an argument that must be a literal; `what` names it in the error. */
export function literalOf({ constant }: Argument, what: string): TagValue {
  if (constant === undefined) throw badArgument(`${what} must be a literal`);
  return constant;
}

/** A literal as a string. */
export function literalText(value: TagValue): string {
  return value instanceof Uint8Array ? decoder.decode(value) : String(value);
}

/** A literal integer from 0 to `max`; NULL counts as 0. */
export function literalChoice(value: TagValue, max: number, what: string): number {
  const choice = Number(value);
  if (Number.isInteger(choice) && choice >= 0 && choice <= max) return choice;
  throw badArgument(`${what} must be an integer from 0 to ${max}, not ${literalText(value)}`);
}
