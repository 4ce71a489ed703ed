/** The edge values of each type, and the series that are made of them. */
import { MS_PER_DAY, SqlType, isStringType, sqlTypes, typeName } from '@tdnode/common';

export type Value = null | number | bigint | string;

export interface Row<V = Value> {
  readonly ts: number;
  readonly value: V;
}

export interface EdgeColumn {
  readonly name: string;
  readonly type: SqlType;
  /** NULL, and `EDGES - 1` others. */
  readonly values: readonly Value[];
}

const EDGES = 6;
const EXACT = 2n ** 53n;
const FLOAT_MAX = (2 - 2 ** -23) * 2 ** 127;

/** Each list becomes a column. */
function edgesOf(type: SqlType): Value[][] {
  const { family, width, range = [0n, 0n] } = sqlTypes[type];
  const [least, greatest] = range;
  switch (family) {
    case 'bool':
      return [[1, 0, 1, 0, 0]];
    case 'signed':
    case 'unsigned': {
      const ends = [5n, least, least + 1n, greatest - 1n, greatest];
      if (width < 8) return [ends];
      const nearExact = [EXACT, EXACT - 1n, EXACT + 1n, EXACT + 50n, 0n];
      return [ends, nearExact, ...(least < 0n ? [nearExact.map((value) => -value)] : [])];
    }
    case 'float': {
      const [tiny, huge] =
        width === 4 ? [2 ** -149, FLOAT_MAX] : [Number.MIN_VALUE, Number.MAX_VALUE];
      return [
        [5, -Infinity, Infinity, 0, -0],
        [tiny, -huge, huge, -Infinity, Infinity],
      ];
    }
    case 'timestamp':
      return [[1n, 0n, -1n, BigInt(Date.UTC(1900, 0)), BigInt(Date.UTC(9999, 0))]];
    case 'string':
    case 'bytes':
      return [['', 'Infinity', 'i1', '"1e999"', 'é']];
    // Only tags have this type.
    case 'json':
      return [];
  }
}

export const COLUMNS: readonly EdgeColumn[] = Object.values(SqlType).flatMap((type) =>
  edgesOf(type).map((values, i) => ({
    name: `${typeName(type).toLowerCase().replace(' ', '_')}_${i}`,
    type,
    values: [null, ...values],
  })),
);

export const SCHEMA = COLUMNS.map(
  ({ name, type }) => `${name} ${typeName(type)}${isStringType(type) ? '(16)' : ''}`,
).join();

/** Rows from these two times on are in different files, and in different windows of a rollup. */
export const EARLY = Date.UTC(2024, 3, 2);
export const LATE = EARLY + 20 * MS_PER_DAY;

/** Its values are positions in each column's `values`. */
export type Series = readonly Row<number>[];

function seriesOf(early: readonly number[], late: readonly number[]): Series {
  return [
    ...early.map((value, i) => ({ ts: EARLY + 1000 * i, value })),
    ...late.map((value, i) => ({ ts: LATE + 1000 * i, value })),
  ];
}

const PAIRS = Array.from(
  { length: EDGES ** 2 },
  (_, i) => [Math.floor(i / EDGES), i % EDGES] as const,
);

/** Each pair of values apart, and together before a third. */
export const SHORT_SERIES: readonly Series[] = PAIRS.flatMap(([a, b]) => [
  seriesOf([a], [b]),
  seriesOf([a, b], [1]),
]);

/** Enough for the kernels, and for blocks with statistics of their own. */
const LONG_ROWS = 256;

/** Each pair of values in turns, and then the first alone. */
export const LONG_SERIES: readonly Series[] = PAIRS.filter(([a, b]) => a <= b).map(([a, b]) =>
  seriesOf(
    Array.from({ length: LONG_ROWS }, (_, i) => (i % 2 === 0 ? a : b)),
    Array.from({ length: LONG_ROWS }, () => a),
  ),
);

function literalOf(value: Value): string {
  if (Object.is(value, -0)) return '-0.0';
  const isQuoted = typeof value === 'string' || value === Infinity || value === -Infinity;
  return isQuoted ? `'${value}'` : String(value);
}

/** The text after `values` in an insert. */
export function valuesText(series: Series): string {
  return series
    .map(
      ({ ts, value }) => `(${ts},${COLUMNS.map(({ values }) => literalOf(values[value]!)).join()})`,
    )
    .join('');
}
