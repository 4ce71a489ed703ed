/** The statement that removes windows of rollups whose raw rows are gone. Pure. */
import { formatTimestamp, ticksOfStored, type TimeZone } from '@tdnode/common';
import type { RollupMeta } from '@tdnode/contracts';
import { finalBefore, windowCutter, windowOfRollup, type HistoryFacts } from '@tdnode/query';

/** The times `[from, end)`. `from` may be -Infinity. */
export interface WindowSpan {
  readonly from: number;
  readonly end: number;
}

/** What the statement names, as SQL. */
export interface DeleteTarget {
  readonly table: string;
  readonly timeColumn: string;
  /** A condition that chooses child tables. */
  readonly tables?: string | undefined;
  readonly zone: TimeZone;
}

/** Returns a `delete` of the span, widened so that it cuts no final window of these rollups. */
export function windowDelete(
  span: WindowSpan,
  rollups: readonly RollupMeta[],
  facts: Omit<HistoryFacts, 'now'>,
  { table, timeColumn, tables, zone }: DeleteTarget,
): string {
  const { from, end } = wholeWindows(span, rollups, facts);
  const literal = (time: number): string =>
    `'${formatTimestamp(ticksOfStored(time), facts.precision, zone, 'rfc3339')}'`;
  const conditions = [
    ...(tables === undefined ? [] : [`(${tables})`]),
    ...(from === -Infinity ? [] : [`${timeColumn} >= ${literal(from)}`]),
    `${timeColumn} < ${literal(end)}`,
  ];
  return `delete from ${table} where ${conditions.join(' and ')}`;
}

/**
 * Limits the rounds of widening. Each can move a bound into a window of another rollup, and the
 * bounds of two rollups may never coincide.
 */
const ROUNDS_MAX = 8;

function wholeWindows(
  span: WindowSpan,
  rollups: readonly RollupMeta[],
  { precision, removedBefore }: Omit<HistoryFacts, 'now'>,
): WindowSpan {
  let { from, end } = span;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    for (const rollup of rollups) {
      const windows = windowCutter(windowOfRollup(rollup, precision));
      const limit = finalBefore(rollup, removedBefore);
      if (from > -Infinity && windows.first(from) < limit) from = windows.first(from);
      const last = windows.first(end);
      if (last < end && last < limit) end = windows.end(last);
    }
  }
  return { from, end };
}
