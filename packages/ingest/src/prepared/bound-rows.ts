/** Bound values as the rows that every protocol is read into. Pure. */
import {
  SqlType,
  invalidOperation,
  isStringType,
  isWideType,
  typeName,
  type Column,
  type Precision,
} from '@tdnode/common';
import type { FieldColumn } from '../points/field-column.ts';
import type { MeasurementRows } from '../points/measurement-rows.ts';
import { bigValueAt, numberAt, viewOf, type BoundColumn } from './bound-column.ts';

/** Adds the rows of one table, which is `series`; throws 512 where a value does not fit its column. */
export function addBoundRows(
  rows: MeasurementRows,
  series: number,
  bound: readonly BoundColumn[],
  columns: readonly Column[],
  { time, precision }: { readonly time: Column; readonly precision: Precision },
): void {
  if (bound.length !== columns.length)
    throw invalidOperation(
      'invalid parameters',
      `${bound.length} columns are bound, the statement has ${columns.length}`,
    );
  const first = rows.rows;
  const count = bound[0]!.rows;
  for (let row = 0; row < count; row++) rows.add(series, first + row + 1);
  columns.forEach((column, i) => {
    const values = bound[i]!;
    check(values, column, count);
    if (column.colId === time.colId) setTimes(rows, first, values, precision);
    else {
      const kind = isStringType(column.type) ? 'string' : 'float';
      setValues(rows.named(column.name, kind), first, values, column, precision);
    }
  });
}

function check(values: BoundColumn, column: Column, count: number): void {
  const isSame =
    values.type === column.type || (isStringType(values.type) && isStringType(column.type));
  if (!isSame)
    throw invalidOperation(
      'invalid type',
      `column "${column.name}" is ${typeName(column.type)}, the bound values are ${typeName(values.type)}`,
    );
  if (values.rows !== count)
    throw invalidOperation(
      'invalid parameters',
      `column "${column.name}" has ${values.rows} values, the first one ${count}`,
    );
}

function setTimes(
  rows: MeasurementRows,
  first: number,
  values: BoundColumn,
  precision: Precision,
): void {
  const view = viewOf(values);
  const perSecond = precision === 'ms' ? 1000n : precision === 'us' ? 1_000_000n : 1_000_000_000n;
  const nanoseconds = 1e9 / Number(perSecond);
  for (let row = 0; row < values.rows; row++) {
    if (values.nulls[row] === 1)
      throw invalidOperation('invalid timestamp', `row ${row + 1} has no timestamp`);
    const ticks = numberAt(view, SqlType.TIMESTAMP, row);
    let seconds = Math.floor(ticks / Number(perSecond));
    let part = ticks - seconds * Number(perSecond);
    if (!Number.isSafeInteger(ticks)) {
      const exact = view.getBigInt64(row * 8, true);
      part = Number(((exact % perSecond) + perSecond) % perSecond);
      seconds = Number((exact - BigInt(part)) / perSecond);
    }
    rows.seconds[first + row] = seconds;
    rows.nanoseconds[first + row] = part * nanoseconds;
  }
}

function setValues(
  field: FieldColumn,
  first: number,
  values: BoundColumn,
  column: Column,
  precision: Precision,
): void {
  const { rows, nulls, data, ends, type } = values;
  if (isStringType(type)) {
    let from = 0;
    for (let row = 0; row < rows; row++) {
      const to = ends![row]!;
      if (nulls[row] !== 1) {
        checkLength(data, from, to, column);
        field.setText(first + row, data, from, to);
      }
      from = to;
    }
    return;
  }
  const view = viewOf(values);
  // Stored nanoseconds are no plain doubles; whole 64-bit values are taken as they are.
  const isExact = type === SqlType.TIMESTAMP && precision === 'ns';
  const isWide = isWideType(type);
  for (let row = 0; row < rows; row++) {
    if (nulls[row] === 1) continue;
    const value = numberAt(view, type, row);
    if (isWide && (isExact || !Number.isSafeInteger(value)))
      field.setExact(first + row, bigValueAt(view, type, row));
    else field.setNumber(first + row, value);
  }
}

function checkLength(data: Uint8Array, from: number, to: number, column: Column): void {
  let length = to - from;
  if (length <= column.bytes) return;
  if (column.type === SqlType.NCHAR)
    for (let at = from; at < to; at++) if ((data[at]! & 0xc0) === 0x80) length--;
  if (length <= column.bytes) return;
  throw invalidOperation(
    'string data overflow',
    `column "${column.name}" takes ${column.bytes}, a bound value has ${length}`,
  );
}
