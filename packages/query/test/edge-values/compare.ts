/** Runs one aggregate over every series of a supertable, and compares it with its reference. */
import { inspect } from 'node:util';
import type { SqlDialect } from '@tdnode/common';
import type { FunctionDefinition } from '../../src/functions/aggregator.ts';
import { COLUMNS, type EdgeColumn, type Series, type Value } from './cases.ts';
import { REFERENCES, ascending, type Input, type Reference } from './references.ts';

/** Where the series are. The tag `g` is the position of each. */
export interface Source {
  readonly series: readonly Series[];
  /** The select of `g` and some calls, with a condition on `g`. */
  readonly select: (calls: readonly string[], condition: string) => string;
  readonly query: (sql: string, dialect: SqlDialect) => Promise<readonly unknown[][]>;
}

const RELATIVE_ERROR = 1e-12;
/** Halves and squares of the smallest doubles are 0. */
const ABSOLUTE_ERROR = 1e-300;

function inputOf({ type, values: edges }: EdgeColumn, series: Series): Input {
  const rows = series.map(({ ts, value }) => ({ ts, value: edges[value]! as Value }));
  const present = rows.filter(({ value }) => value !== null);
  const values = present.map(({ value }) => value!);
  return { type, rows, values, numbers: values.map(Number), times: present.map(({ ts }) => ts) };
}

const knownInputs = new Map<readonly Series[], Map<EdgeColumn, Input[]>>();

function inputsOf(column: EdgeColumn, all: readonly Series[]): Input[] {
  if (!knownInputs.has(all))
    knownInputs.set(
      all,
      new Map(COLUMNS.map((one) => [one, all.map((series) => inputOf(one, series))])),
    );
  return knownInputs.get(all)!.get(column)!;
}

/** Whether arithmetic on the largest double overflows depends on the order of the terms. */
function mayOverflow({ scale }: Reference, { numbers }: Input): boolean {
  return scale !== undefined && numbers.some((value) => Math.abs(value) === Number.MAX_VALUE);
}

function isEqual(actual: Value, expected: Value, tolerance: number): boolean {
  if (actual === expected) return true;
  if (actual === null || expected === null || typeof expected === 'string') return false;
  if (typeof expected === 'bigint') return BigInt(actual) === expected;
  return Math.abs(Number(actual) - expected) <= tolerance;
}

function toleranceOf({ scale }: Reference, { numbers }: Input): number {
  if (scale === undefined) return 0;
  const largest = Math.max(0, ...numbers.filter(Number.isFinite).map(Math.abs));
  return scale(largest) * numbers.length * RELATIVE_ERROR + ABSOLUTE_ERROR;
}

/** The columns that an aggregate takes. */
export function columnsFor(definition: FunctionDefinition): EdgeColumn[] {
  const { accepts } = REFERENCES[definition.name]!;
  return COLUMNS.filter(({ type }) => accepts?.(type) ?? definition.accepts(type, false));
}

/** Describes a wrong result. */
function differenceOf(
  reference: Reference,
  input: Input,
  result: readonly Value[],
): string | undefined {
  if (mayOverflow(reference, input)) return undefined;
  const wanted = reference.of(input) ?? null;
  const listed = typeof wanted === 'object' && wanted !== null ? wanted : [wanted];
  const expected = ascending(listed.map((value) => (Number.isNaN(value) ? null : value)));
  const actual = ascending(result);
  const tolerance = toleranceOf(reference, input);
  const isRight =
    actual.length === expected.length &&
    expected.every((value, i) => isEqual(actual[i]!, value, tolerance));
  if (isRight) return undefined;
  const values = input.rows.slice(0, 3).map(({ value }) => value);
  return `${inspect(values)} is ${inspect(actual)}, not ${inspect(expected)}`;
}

interface Query {
  readonly columns: EdgeColumn[];
  /** The positions of its series. */
  readonly groups: readonly number[];
}

/** Columns share a query if they leave out the same series, and the function may have company. */
function queriesFor(
  { name, family }: FunctionDefinition,
  columns: readonly EdgeColumn[],
  series: readonly Series[],
): Query[] {
  const { excludes } = REFERENCES[name]!;
  const queries = new Map<string, Query>();
  for (const column of columns) {
    const inputs = inputsOf(column, series);
    const groups = [...inputs.keys()].filter((g) => excludes?.(inputs[g]!) !== true);
    const key = family === 'entries' ? column.name : groups.join();
    queries.set(key, { groups, columns: [...(queries.get(key)?.columns ?? []), column] });
  }
  return [...queries.values()];
}

/** Describes the first wrong result of each column. */
export async function differencesOf(
  definition: FunctionDefinition,
  all: readonly EdgeColumn[],
  { series, select, query }: Source,
): Promise<string[]> {
  const reference = REFERENCES[definition.name]!;
  const found: string[] = [];
  for (const { columns, groups } of queriesFor(definition, all, series)) {
    const calls = columns.map(({ name }) => reference.sql.replaceAll('$', name));
    const condition = groups.length === series.length ? 'g >= 0' : `g in (${groups.join()})`;
    const rowsByGroup = series.map((): Value[][] => []);
    for (const [g, ...values] of await query(select(calls, condition), reference.dialect ?? 3))
      rowsByGroup[g as number]!.push(values as Value[]);
    for (const [at, column] of columns.entries()) {
      const inputs = inputsOf(column, series);
      const first = groups
        .map((g) =>
          differenceOf(
            reference,
            inputs[g]!,
            rowsByGroup[g]!.map((row) => row[at] as Value),
          ),
        )
        .find((difference) => difference !== undefined);
      if (first !== undefined) found.push(`${calls[at]} of ${first}`);
    }
  }
  return found;
}
