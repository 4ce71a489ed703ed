/** Copies a range of a row set's vectors into the columns that are checked and encoded. Pure. */
import { isAscii } from 'node:buffer';
import {
  SqlType,
  isNullString,
  ticksPerSecond,
  vectorValue,
  type Column,
  type F64Vector,
  type I64Vector,
  type Precision,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import { stringMismatch } from '../rows/conversion.ts';
import type { FieldColumn } from '../rows/field-column.ts';
import { kindOf } from '../rows/field-kind.ts';
import type { MeasurementRows } from '../rows/measurement-rows.ts';

/** Rows `[from, from + count)` of the vectors become the rows from `first` on. */
export interface RowRange {
  readonly from: number;
  readonly first: number;
  readonly count: number;
}

/** The precision of the values, and of the database. */
export interface Precisions {
  readonly sent: Precision;
  readonly stored: Precision;
}

const TWO_32 = 2 ** 32;

/** Copies one vector into its column, and refuses the rows whose string or timestamp it cannot hold. */
export function copyColumn(
  rows: MeasurementRows,
  column: Column,
  vector: Vector,
  range: RowRange,
  precisions: Precisions,
): void {
  if (column === rows.stored!.schema.columns[0]) {
    copyTimes(rows, vector as F64Vector | I64Vector, range, precisions);
    return;
  }
  const field = rows.named(column.name, kindOf(column)) as FieldColumn; // cannot fail: only fields without a column are limited
  if (vector.kind === 'str') copyStrings(rows, field, vector, range);
  else if (column.type === SqlType.TIMESTAMP && precisions.sent !== precisions.stored)
    copyScaled(rows, field, vector, range, precisions);
  else if (vector.kind === 'i64') copyWide(field, vector, range);
  else field.setNumbers(range.first, vector.data.subarray(range.from, range.from + range.count));
}

function copyTimes(
  rows: MeasurementRows,
  vector: F64Vector | I64Vector,
  { from, first, count }: RowRange,
  { sent, stored }: Precisions,
): void {
  const perSecond = ticksPerSecond(sent);
  const storedTick = 1e9 / ticksPerSecond(stored);
  const halves = vector.kind === 'i64' ? halvesOf(vector) : undefined;
  for (let i = 0; i < count; i++) {
    const row = first + i;
    const high =
      halves === undefined
        ? (vector as F64Vector).data[from + i]!
        : halves[(from + i) * 2 + 1]! * TWO_32;
    const low = halves === undefined ? 0 : halves[(from + i) * 2]! >>> 0;
    // A 64-bit timestamp has more bits than a double holds, so its whole seconds are subtracted in
    // two steps, each of which is exact.
    const coarse = Math.floor(high / perSecond / 65_536) * 65_536;
    const rest = high - coarse * perSecond + low;
    const fine = Math.floor(rest / perSecond);
    const nanoseconds = (rest - fine * perSecond) * (1e9 / perSecond);
    rows.seconds[row] = coarse + fine;
    rows.nanoseconds[row] = nanoseconds;
    if (!Number.isInteger(high) || (high === -(2 ** 63) && low === 0))
      rows.refuse(row, 'the row has no valid timestamp');
    else if (sent !== stored && nanoseconds % storedTick !== 0)
      rows.refuse(
        row,
        tooFine('timestamp', vectorValue(vector, from + i) as number | bigint, { sent, stored }),
      );
  }
}

function copyStrings(
  rows: MeasurementRows,
  field: FieldColumn,
  vector: StrVector,
  { from, first, count }: RowRange,
): void {
  const { offsets, bytes } = vector;
  const column = field.column!;
  // ASCII within the column's width, the usual case, needs no further check.
  const isPlain =
    column.type !== SqlType.NCHAR || isAscii(bytes.subarray(offsets[from], offsets[from + count]));
  for (let i = 0; i < count; i++) {
    if (isNullString(vector, from + i)) continue;
    const start = offsets[from + i]!;
    const end = offsets[from + i + 1]!;
    const misfit =
      isPlain && end - start <= column.bytes
        ? undefined
        : stringMismatch(bytes.subarray(start, end), column);
    if (misfit === undefined) field.setText(first + i, bytes, start, end);
    else rows.refuse(first + i, `column "${column.name}" ${misfit}`);
  }
}

function copyWide(field: FieldColumn, vector: I64Vector, { from, first, count }: RowRange): void {
  const halves = halvesOf(vector);
  for (let i = 0; i < count; i++) {
    const high = halves[(from + i) * 2 + 1]!;
    const value = (vector.unsigned ? high >>> 0 : high) * TWO_32 + (halves[(from + i) * 2]! >>> 0);
    if (Number.isSafeInteger(value)) field.setNumber(first + i, value);
    else {
      const exact = vectorValue(vector, from + i);
      if (typeof exact === 'bigint') field.setExact(first + i, exact);
    }
  }
}

function copyScaled(
  rows: MeasurementRows,
  field: FieldColumn,
  vector: F64Vector | I64Vector,
  { from, first, count }: RowRange,
  precisions: Precisions,
): void {
  const sent = BigInt(ticksPerSecond(precisions.sent));
  const stored = BigInt(ticksPerSecond(precisions.stored));
  for (let i = 0; i < count; i++) {
    const ticks = vectorValue(vector, from + i) as number | bigint | null;
    if (ticks === null) continue;
    const scaled =
      typeof ticks === 'bigint' || Number.isInteger(ticks) ? BigInt(ticks) * stored : undefined;
    if (scaled !== undefined && scaled % sent === 0n) field.setExact(first + i, scaled / sent);
    else rows.refuse(first + i, tooFine(`column "${field.name}":`, ticks, precisions));
  }
}

function tooFine(what: string, ticks: number | bigint, { sent, stored }: Precisions): string {
  return `${what} ${ticks} (${sent}) is finer than the database's precision '${stored}'`;
}

/** The low and high 32 bits of each value. */
function halvesOf({ data }: I64Vector): Int32Array {
  return new Int32Array(data.buffer, data.byteOffset, data.length * 2);
}
