/** The time range of a select, which `fill`, `_qstart` and the functions that look back use. */
import { invalidOperation } from '@tdnode/common';
import type { Expr } from '../logical/expr.ts';
import { fieldsOf } from '../logical/properties.ts';
import { ALL_TIME } from '../logical/ranges.ts';
import type { TimeAxis } from '../logical/time-axes.ts';
import {
  hasUnknownBound,
  splitByTime,
  timeRangeOf,
  type TimeSplit,
} from '../logical/time-range.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { BindContext } from './context.ts';
import type { Relation } from './from.ts';

/** A select's range, and the conditions of its `where` that the range does not express. */
export interface SelectRange extends TimeSplit {
  /** Whether one of those may set a bound all the same. */
  readonly isInDoubt: () => boolean;
}

/** The bounds of `where`. A side that it leaves open takes the bound of the `from` clause. */
export function bindTimeRange(
  { node, scope }: Relation,
  axis: TimeAxis | undefined,
  where: readonly Expr[],
  { exprs, subqueryValues }: BindContext,
): SelectRange {
  const times = axis?.equal ?? scope.times.map(({ expr }) => expr);
  const { from, to, rest } = splitByTime(where, times, exprs);
  const below = axis === undefined ? ALL_TIME : timeRangeOf(node, axis.time, exprs);
  return {
    from: from === MIN_TIME ? below.from : from,
    to: to === MAX_TIME ? below.to : to,
    rest,
    isInDoubt() {
      if (subqueryValues === undefined) return false;
      const ofRows = new Set(fieldsOf(node));
      return rest.some((one) => hasUnknownBound(one, times, ofRows, exprs));
    },
  };
}

/** Throws TaosError if the range is open on a side where a condition may bound it. */
export function requireKnownBounds(range: SelectRange, what: string): void {
  if ((range.from === MIN_TIME || range.to === MAX_TIME) && range.isInDoubt())
    throw invalidOperation(
      'ambiguous time range',
      `${what} needs the time range, and a condition on the time does not give its bounds: add both, as in ts >= '2026-03-01' and ts < '2026-03-02'`,
    );
}
