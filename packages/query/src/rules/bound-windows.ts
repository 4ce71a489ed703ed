/** A range of time on the starts of an aggregate's windows bounds its rows too. */
import { MS_PER_DAY, ticksPerSecond, timeArithmetic } from '@tdnode/common';
import type { IntervalWindow } from '@tdnode/contracts';
import { takesBlocksInAnyOrder } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';
import { conjunctsOf } from '../logical/expr.ts';
import { filtered, type AggregateCall } from '../logical/nodes.ts';
import { withinRange } from '../logical/ranges.ts';
import { splitByTime } from '../logical/time-range.ts';
import { isIntervalWindow } from '../operators/window.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { Rule } from './rule.ts';

/** The filter stays, and removes the windows at both ends that have lost rows. */
export const boundWindows: Rule = (node, exprs) => {
  if (node.kind !== 'filter' || node.input.kind !== 'aggregate') return undefined;
  const { input, window, time, calls, interp, lookBack, windowLimit } = node.input;
  if (window === undefined || time === undefined || !isIntervalWindow(window.shape))
    return undefined;
  if ((interp ?? lookBack ?? windowLimit) !== undefined || !calls.every(readsOwnWindow))
    return undefined;
  const known = window.starts ?? { from: MIN_TIME, to: MAX_TIME };
  const { from, to } = splitByTime(conjunctsOf(node.condition), [window.start], exprs, known);
  if (from > to || (from === known.from && to === known.to)) return undefined;
  const last =
    to === MAX_TIME
      ? to
      : Math.min(MAX_TIME, timeArithmetic(exprs.precision).add(to, longestTicks(window.shape)));
  const rows = filtered(input, withinRange(time, { from, to: last }, exprs), exprs);
  return {
    ...node,
    input: { ...node.input, input: rows, window: { ...window, starts: { from, to } } },
  };
};

/** Others, such as `twa`, may use the rows of adjacent windows. */
function readsOwnWindow({ name, carries }: AggregateCall): boolean {
  return !carries && takesBlocksInAnyOrder(findFunction(name)!);
}

/** A change of a zone's offset lengthens a window by up to a day. */
function longestTicks(window: IntervalWindow): number {
  if (window.kind === 'fixed') return window.width;
  const day = (MS_PER_DAY / 1000) * ticksPerSecond(window.precision);
  return day + (window.kind === 'days' ? window.width : window.months * 31 * day);
}
