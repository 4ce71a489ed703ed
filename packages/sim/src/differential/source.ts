/** Building blocks of the random statements: sources, filters, calls and limits. */
import type { Random } from '@tdnode/common';
import type { Value } from './database.ts';
import { CALLS, TABLE_CALLS, type Call } from './evaluate.ts';
import { makeFilter, type Filter } from './filter.ts';
import { below, oneOf, type Row, type Sample, type Table } from './sample.ts';

/** A statement and its expected result. `isOrdered` means that the row order must match too. */
export interface Case {
  readonly sql: string;
  readonly rows: readonly (readonly Value[])[];
  readonly isOrdered: boolean;
}

/** The inputs from which a statement is generated. */
export interface Subject {
  readonly random: Random;
  readonly sample: Sample;
}

/** The rows that a statement reads, from the supertable or, in time order, from one table. */
export interface Source {
  readonly name: string;
  readonly table: Table | undefined;
  readonly filter: Filter;
  readonly rows: readonly Row[];
}

/**
 * Picks the supertable or a table, with a random filter. `times` allows conditions on the
 * timestamp.
 */
export function sourceOf(
  { random, sample }: Subject,
  isTable = below(random, 2) === 0,
  times = true,
): Source {
  const table = isTable ? oneOf(random, sample.tables) : undefined;
  const filter = makeFilter(random, sample, { tags: !isTable, times, prefix: '' });
  const rows = sample.rows.filter(
    (row) => (table === undefined || row.table === table) && filter.passes(row),
  );
  return { name: table?.name ?? 'st', table, filter, rows };
}

/** Picks a few random aggregate calls. */
export function callsOf(random: Random, isTable: boolean): readonly Call[] {
  const all = isTable ? [...CALLS, ...TABLE_CALLS] : CALLS;
  // A row without any value is dropped, so always include `count(*)`.
  return [CALLS[0]!, ...Array.from({ length: 1 + below(random, 4) }, () => oneOf(random, all))];
}

/** The calls as a select list. */
export const sqlOf = (calls: readonly Call[]): string => calls.map(({ sql }) => sql).join(', ');
/** The results of the calls. */
export const evaluate = (calls: readonly Call[], rows: readonly Row[]): Value[] =>
  calls.map((call) => call.of(rows));
const byTime = (a: Row, b: Row): number => (a.ts < b.ts ? -1 : a.ts > b.ts ? 1 : 0);
/** Sorts a copy of the rows by time. */
export const sorted = (rows: readonly Row[]): Row[] => [...rows].sort(byTime);

/** The duration unit of one tick at each precision. */
const TICK_UNITS = { ms: 'a', us: 'u', ns: 'b' } as const;

/** Formats `amount` ticks as a duration literal. */
export function ticks({ precision }: Sample, amount: bigint): string {
  return `${amount}${TICK_UNITS[precision]}`;
}

/** An optional random `limit` clause, and the function that applies it. */
export function limitOf(random: Random): {
  readonly sql: string;
  of<V>(rows: readonly V[]): readonly V[];
} {
  if (below(random, 2) === 0) return { sql: '', of: (rows) => rows };
  const [limit, offset] = [below(random, 20), below(random, 6)];
  return {
    sql: ` limit ${limit} offset ${offset}`,
    of: (rows) => rows.slice(offset, offset + limit),
  };
}

/** An optional random `slimit` clause, and the function that applies it to groups. */
export function groupLimitOf(random: Random): ReturnType<typeof limitOf> {
  if (below(random, 2) === 0) return { sql: '', of: (groups) => groups };
  const [limit, offset] = [1 + below(random, 3), below(random, 2)];
  return {
    sql: ` slimit ${limit} soffset ${offset}`,
    of: (groups) => groups.slice(offset, offset + limit),
  };
}
