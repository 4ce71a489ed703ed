/** Where the rows of one input of a join are known, their keys and times filter the other input. */
import { isFloatType, type TagValue } from '@tdnode/common';
import type { Expr, Exprs } from '../logical/expr.ts';
import { haveSameKeys } from '../logical/join-keys.ts';
import { filtered, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { storedOf } from '../logical/ranges.ts';
import { rightRowsNear } from './bound-time-join.ts';

/** More keys than this filter only by their range. */
const MAX_LISTED = 1024;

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
      if (value !== null && distinct.size <= MAX_LISTED) distinct.add(exprs.constant(value, known));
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
    return distinct.size > MAX_LISTED || isGapless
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
