/** Single values, for the rows of a write that must be compared or combined with stored ones. */
import { NULL_BIGINT, NULL_UBIGINT, isStringType, isUnsignedType } from '../types/sql-type.ts';
import type { ColumnId, SubmitWriter } from './submit-writer.ts';
import { ColumnForm } from './submit.ts';
import { vectorValue, type Vector } from './vector.ts';

/**
 * A value that outlives its vector. Equal values are the same by `Object.is`: a bigint is outside
 * ±2⁵³, and a string has one character per byte.
 */
export type Cell = null | number | bigint | string;

/** Copies one value out of a vector. */
export function cellAt(vector: Vector, row: number): Cell {
  const value = vectorValue(vector, row);
  if (value === null || typeof value === 'number') return value;
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
}

/** An upper bound of a value's bytes in a submit payload. */
export function cellBytes(cell: Cell): number {
  return typeof cell === 'string' ? 8 + cell.length : 8;
}

/** Appends a column to the writer's open group, whose rows begin at position 0. */
export function writeCells(writer: SubmitWriter, column: ColumnId, cells: readonly Cell[]): void {
  if (isStringType(column.type)) writeStrings(writer, column, cells as readonly (string | null)[]);
  else if (cells.some((cell) => typeof cell === 'bigint')) writeWide(writer, column, cells);
  else writeNumbers(writer, column, cells as readonly (number | null)[]);
}

function writeNumbers(
  writer: SubmitWriter,
  column: ColumnId,
  cells: readonly (number | null)[],
): void {
  const values = new Float64Array(cells.length);
  const order = new Uint32Array(cells.length);
  for (let row = 0; row < cells.length; row++) {
    values[row] = cells[row] ?? NaN;
    order[row] = row;
  }
  writer.numbers(column, values, order);
}

function writeWide(writer: SubmitWriter, column: ColumnId, cells: readonly Cell[]): void {
  const missing = isUnsignedType(column.type) ? NULL_UBIGINT : NULL_BIGINT;
  const values = BigInt64Array.from(cells, (cell) => BigInt(cell ?? missing));
  writer.encoded(column, ColumnForm.NATIVE, [new Uint8Array(values.buffer)]);
}

function writeStrings(
  writer: SubmitWriter,
  column: ColumnId,
  cells: readonly (string | null)[],
): void {
  const offsets = new Uint32Array(cells.length + 1);
  const nulls = new Uint8Array((cells.length + 7) >> 3);
  cells.forEach((cell, row) => {
    offsets[row + 1] = offsets[row]! + (cell?.length ?? 0);
    if (cell === null) nulls[row >> 3]! |= 1 << (row & 7);
  });
  writer.strings(column, offsets, nulls, Buffer.from(cells.join(''), 'latin1'), undefined);
}
