/** Expressions in fragments. */
import {
  count,
  f64,
  list,
  since,
  string,
  struct,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { precision, sqlType, tagValue } from '../values.ts';
import { scalarName } from './function-names.ts';

const step = union({
  column: variant(0, { colId: f64, type: sqlType }),
  /** The time of the row. */
  time: variant(1, {}),
  tag: variant(2, { colId: f64, type: sqlType }),
  tbname: variant(3, {}),
  constant: variant(4, { type: sqlType, value: tagValue }),
  /** `args` are indexes of earlier steps. `zone` replaces the program's, for a part of a view. */
  call: variant(5, {
    name: scalarName,
    args: list(count),
    type: sqlType,
    bytes: f64,
    zone: since(36, string),
  }),
});
export type Step = TypeOf<typeof step>;

/**
 * An expression over the columns of a row, as a list of steps. Each may use the values of earlier
 * ones, and the last is the result. This keeps even deep expressions flat, and computes common
 * subexpressions once.
 *
 * Times are ticks, also in nanoseconds (as 64-bit integers); BOOL is 0, 1 or NULL.
 */
export const program = struct({
  steps: list(step),
  precision,
  /** The time zone in which days begin and times are parsed and printed. */
  zone: string,
});
export type Program = TypeOf<typeof program>;
