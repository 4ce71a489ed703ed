/**
 * Finds string columns whose values need not be decoded: `count(column)` and `is null` need only
 * the NULL flags.
 */
import { isStringType } from '@tdnode/common';
import type { AggregateFragment, Condition } from '@tdnode/contracts';

/**
 * For each of `scan.columns`, whether it is a string column of which only the NULL flags are read.
 * Undefined if none is.
 */
export function nullsOnly(fragment: AggregateFragment): readonly boolean[] | undefined {
  const { scan, functions, groupBy, companions, window, filter } = fragment;
  if (!scan.columns.some(({ type }) => isStringType(type))) return undefined;
  const read = new Set<number>();
  for (const { name, input } of functions) if (name !== 'count') read.add(input);
  for (const key of [...groupBy, ...companions]) if (key.kind === 'column') read.add(key.index);
  if (window?.kind === 'state') read.add(window.index);
  if (filter !== undefined) addRead(filter, read);
  const only = scan.columns.map(({ type }, i) => isStringType(type) && !read.has(i));
  return only.includes(true) ? only : undefined;
}

/** Adds the columns whose values a condition reads. */
function addRead(condition: Condition, read: Set<number>): void {
  if (condition.kind === 'and' || condition.kind === 'or')
    for (const part of condition.parts) addRead(part, read);
  else if (condition.kind === 'test' && condition.operand.source === 'column')
    if (condition.test.kind !== 'null') read.add(condition.operand.index);
}
