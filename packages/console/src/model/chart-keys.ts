/** The keys of a chart: the result columns, by index, whose values split the rows into lines. Pure. */
import { SqlType } from '@tdnode/common';
import {
  printExpression,
  type Expression,
  type SelectBranch,
  type SelectStatement,
} from '@tdnode/sql';
import { tryParse } from './parse.ts';
import type { Table } from './table.ts';

const FRACTIONAL: ReadonlySet<number> = new Set([SqlType.FLOAT, SqlType.DOUBLE]);

function textOf(expression: Expression): string {
  return expression.kind === 'column' ? expression.name : printExpression(expression);
}

/** The names under which the keys of a select, or those of its subqueries, can appear in its result. */
function keyNames({ branches }: SelectStatement, sql: string, tags: readonly string[]): string[] {
  return branches.flatMap((branch) => branchKeyNames(branch, sql, tags));
}

function branchKeyNames(
  { groupBy, partitionBy, items, from }: SelectBranch,
  sql: string,
  tags: readonly string[],
): string[] {
  // The parser gives a position, as in `group by 2`, as a column with that name.
  const keys = [...groupBy, ...partitionBy].map(
    (key) => items[Number(textOf(key)) - 1]?.expression ?? key,
  );
  const names = [
    ...tags,
    ...keys.flatMap((key) => [textOf(key), sql.slice(key.start, key.end).toLowerCase()]),
    ...from.flatMap((source) =>
      source.kind === 'subquery' ? keyNames(source.select, sql, tags) : [],
    ),
  ];
  const selected = items.filter(({ expression }) => names.includes(textOf(expression)));
  return [...new Set([...names, ...selected.map(({ alias, text }) => alias ?? text)])];
}

/** The string columns, the `tags`, and the columns by which `sql` groups or partitions. The time axis is never a key. */
export function keysOf({ columns }: Table, sql = '', tags: readonly string[] = []): number[] {
  const statement = tryParse(sql);
  const names = new Set(statement?.kind === 'select' ? keyNames(statement, sql, tags) : []);
  const axis = columns.findIndex(({ kind }) => kind === 'time');
  return columns.flatMap(({ name, kind }, i) =>
    i !== axis && (kind === 'text' || names.has(name)) ? [i] : [],
  );
}

/** `keys`, and the other columns that could identify a device. */
export function keyCandidatesOf({ columns }: Table, keys: readonly number[]): number[] {
  const values = columns.filter(({ kind }, i) => kind === 'number' && !keys.includes(i));
  return columns.flatMap(({ kind, type }, i) =>
    keys.includes(i) || (kind === 'number' && values.length > 1 && !FRACTIONAL.has(type))
      ? [i]
      : [],
  );
}
