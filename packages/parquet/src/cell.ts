/**
 * The in-memory form of values between the cluster and a file: one array per column. It is exact
 * for every type: 64-bit integers and timestamps are bigint, FLOAT and DOUBLE are number, and
 * strings are bytes.
 */
import {
  SqlType,
  isWideType,
  isStringType,
  vectorValue,
  type Batch,
  type Vector,
} from '@tdnode/common';

/** One value. */
export type Cell = null | number | bigint | boolean | Uint8Array;

/** A column of cells. Numbers without NULL may come as a typed array. */
export type Cells = readonly Cell[] | BigInt64Array | Float64Array;

/** Whether two cells hold the same value; 0 is not -0. */
export function isSameCell(a: Cell, b: Cell): boolean {
  if (!(a instanceof Uint8Array && b instanceof Uint8Array)) return Object.is(a, b);
  if (a.length !== b.length) return false;
  for (let i = a.length - 1; i >= 0; i--) if (a[i] !== b[i]) return false;
  return true;
}

/** A column as `describe` reports it. */
export interface ColumnDef {
  readonly name: string;
  readonly type: SqlType;
  /** Declared length. */
  readonly bytes: number;
}

/** Appends a batch's column to `into`; strings are copied. */
function appendCells(into: Cell[], vector: Vector, rows: number, type: SqlType): void {
  if (vector.kind === 'f64') {
    appendNumbers(into, vector.data, rows, type);
    return;
  }
  for (let i = 0; i < rows; i++) {
    const value = vectorValue(vector, i);
    into.push(value instanceof Uint8Array ? value.slice() : value);
  }
}

function appendNumbers(into: Cell[], data: Float64Array, rows: number, type: SqlType): void {
  const isWide = isWideType(type);
  const isBool = type === SqlType.BOOL;
  const isText = isStringType(type);
  for (let i = 0; i < rows; i++) {
    const value = data[i]!;
    if (value !== value || isText) into.push(null);
    else if (isWide) into.push(BigInt(value));
    else if (isBool) into.push(value !== 0);
    else into.push(value);
  }
}

/** Converts a batch to one cell array per column. */
export function cellsOf(batch: Batch, columns: readonly ColumnDef[]): Cell[][] {
  return columns.map(({ type }, c) => {
    const cells: Cell[] = [];
    appendCells(cells, batch.columns[c]!, batch.rows, type);
    return cells;
  });
}
