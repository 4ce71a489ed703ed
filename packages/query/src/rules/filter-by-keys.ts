/** Where the rows of one input of a join are known, their keys and times filter the other input. */
import { isFloatType, type TagValue } from '@tdnode/common';
import type { Expr, Exprs } from '../logical/expr.ts';
import { haveSameKeys } from '../logical/join-keys.ts';
import type { Period } from '../logical/join-periods.ts';
import { filtered, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { storedOf, withinRange } from '../logical/ranges.ts';
import { disjointRanges } from '../operators/range-list.ts';
import { rightRowsNear } from './bound-time-join.ts';
import { canInline } from './lift-projection.ts';
import { MAX_FILTER_KEYS } from '../tuning/thresholds.ts';

/** A key of the other input, and the values that the known rows have for it. */
export interface KnownKey {
  readonly key: Expr;
  readonly known: Expr;
  readonly values: readonly TagValue[];
}

/** The rows of an input that have such keys, and perhaps others. */
export function withKeys(input: LogicalNode, keys: readonly KnownKey[], exprs: Exprs): LogicalNode {
  const conditions = keys.flatMap(({ key, known, values }): Expr[] => {
    const distinct = new Set<Expr>();
    for (const value of values)
      if (value !== null && distinct.size <= MAX_FILTER_KEYS.value)
        distinct.add(exprs.constant(value, known));
    if (distinct.size === 0) return [exprs.boolean(false)];
    if (!haveSameKeys(key, known)) return [];
    const ends = endsOf(values);
    const range =
      ends?.map((end, i) => exprs.call(i === 0 ? '>=' : '<=', [key, exprs.constant(end, known)])) ??
      [];
    const isGapless =
      ends !== undefined &&
      Number(ends[1]) - Number(ends[0]) === distinct.size - 1 &&
      !isFloatType(known.type);
    return distinct.size > MAX_FILTER_KEYS.value || isGapless
      ? range
      : [...range, exprs.call('in', [key, ...distinct])];
  });
  return filtered(input, conditions, exprs);
}

/** The right rows of an asof or window join that can be near one of these left times. */
export function nearTimes(join: JoinNode, times: readonly TagValue[], exprs: Exprs): LogicalNode {
  const [from, to] = endsOf(times)?.map((ticks) => storedOf(ticks, exprs.precision)) ?? [];
  return from === undefined || to === undefined
    ? join.right
    : rightRowsNear(join, { from, to }, exprs);
}

/** The rows of an input whose period can overlap one of the known ones. */
export function overlapping(
  input: LogicalNode,
  { start, end }: Period,
  known: Period<readonly TagValue[]>,
  exprs: Exprs,
): LogicalNode {
  const first = endsOf(known.start)?.[0];
  const last = endsOf(known.end)?.[1];
  if (first === undefined || last === undefined)
    return filtered(input, [exprs.boolean(false)], exprs);
  const conditions = [
    exprs.call('>=', [end, exprs.constant(first, end)]),
    exprs.call('<=', [start, exprs.constant(last, start)]),
  ];
  // Only a scan can search a list of ranges, and only among doubles.
  if (start === end && isStored(input, start) && exprs.precision !== 'ns')
    conditions.push(...withinPeriods(start, known, exprs));
  return filtered(input, conditions, exprs);
}

function isStored(node: LogicalNode, expr: Expr): boolean {
  if (node.kind !== 'project') return node.kind === 'scan' && node.sources.has(expr);
  const output = node.outputs.find(({ field }) => field === expr);
  return output !== undefined && canInline(node) && isStored(node.input, output.expr);
}

/** The condition that excludes the gaps between periods, if those are the greater part of the time. */
function withinPeriods(time: Expr, known: Period<readonly TagValue[]>, exprs: Exprs): Expr[] {
  const ranges = disjointRanges(
    known.start.map((start, i) => ({
      low: Number(start ?? NaN),
      high: Number(known.end[i] ?? NaN),
    })),
  );
  if (ranges.length < 2 || ranges.length > MAX_FILTER_KEYS.value) return [];
  const gaps = ranges.slice(1).reduce((sum, { low }, i) => sum + low - ranges[i]!.high, 0);
  // The outer ends do not count, since they may be open.
  if (gaps < (ranges.at(-1)!.low - ranges[0]!.high) / 2) return [];
  const tests = ranges.map(({ low, high }) => {
    const range = {
      from: Number.isSafeInteger(low) ? low : -Infinity,
      to: Number.isSafeInteger(high) ? high : Infinity,
    };
    return exprs.and(withinRange(time, range, exprs)) ?? exprs.boolean(true);
  });
  return [exprs.or(tests)];
}

/** The least and the greatest number; undefined if there is none. */
function endsOf(values: readonly TagValue[]): [number | bigint, number | bigint] | undefined {
  let ends: [number | bigint, number | bigint] | undefined;
  for (const value of values) {
    if (value === null || value instanceof Uint8Array) continue;
    ends ??= [value, value];
    if (value < ends[0]) ends[0] = value;
    if (value > ends[1]) ends[1] = value;
  }
  return ends;
}
