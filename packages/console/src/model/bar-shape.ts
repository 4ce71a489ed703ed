/**
 * Lays out a result without times as a bar chart. Each row gets one bar per numeric column, and is
 * labelled with its key columns. Pure.
 */
import type { Column, Table } from './table.ts';

/** The bar of one value. `start` and `length` are fractions of its column's width. */
export interface Bar {
  readonly text: string;
  readonly start: number;
  readonly length: number;
}

/** The bars of a result. Each column has its own scale, which includes 0. */
export interface Bars {
  readonly kind: 'bars';
  readonly keyNames: readonly string[];
  readonly names: readonly string[];
  /** A bar is undefined for NULL. */
  readonly rows: readonly { readonly label: string; readonly bars: readonly (Bar | undefined)[] }[];
  /** The number of rows beyond `MAX_BARS`. */
  readonly omitted: number;
}

const MAX_BARS = 100;
const MAX_COLUMNS = 8;

/** Without keys, the first column names the rows. Undefined if no column of numbers is left. */
export function barsOf({ columns, rows }: Table, keys: readonly number[]): Bars | undefined {
  const labels = (keys.length === 0 ? [0] : keys).map((key) => columns[key]!);
  const numbers = columns
    .filter((column) => column.kind === 'number' && !labels.includes(column))
    .slice(0, MAX_COLUMNS);
  if (numbers.length === 0) return undefined;
  const shown = Math.min(rows, MAX_BARS);
  const byColumn = numbers.map((column) => barsOfColumn(column, shown));
  return {
    kind: 'bars',
    keyNames: labels.map(({ name }) => name),
    names: numbers.map(({ name }) => name),
    rows: Array.from({ length: shown }, (_, row) => ({
      label: labels.map((key) => (key.isNull(row) ? 'NULL' : key.textAt(row))).join(' '),
      bars: byColumn.map((bars) => bars[row]),
    })),
    omitted: rows - shown,
  };
}

function barsOfColumn(column: Column, rows: number): (Bar | undefined)[] {
  const values = Array.from(column.numbers.subarray(0, rows));
  const finite = values.filter((value) => Number.isFinite(value));
  // All values are halved, so that the range does not overflow for the largest doubles.
  const low = Math.min(0, ...finite) / 2;
  const range = Math.max(0, ...finite) / 2 - low || 1;
  return values.map((value, row) => {
    if (column.isNull(row)) return undefined;
    const half = Number.isFinite(value) ? value / 2 : 0;
    return {
      text: column.textAt(row),
      start: (Math.min(0, half) - low) / range,
      length: Math.abs(half) / range,
    };
  });
}
