/** Converts batches to rows of JavaScript values. */
import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import {
  SqlType,
  isNullString,
  isWideType,
  shortestFloat,
  sqlTypes,
  typeName,
  vectorValue,
  type Batch,
  type Precision,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { invalidCall } from './errors.ts';
import { parseJson } from './json.ts';
import type { Column, ConnectOptions, QueryOptions, Row, Value } from './types.ts';

/** The columns of a result, and the unit of those timestamps that have none of their own. */
export interface ResultHead {
  readonly columns: readonly ResultColumn[];
  readonly precision: Precision;
}

/** The options that decide what rows look like. */
export type RowFormat = Pick<ConnectOptions, 'bigintAsNumber'> & Pick<QueryOptions, 'rowMode'>;

type CellReader = (row: number) => Value;

/** Describes the columns to a program. */
export function columnsOf(head: ResultHead): Column[] {
  return head.columns.map(({ name, type, precision = head.precision }) => ({
    name,
    type: typeName(type),
    ...(type === SqlType.TIMESTAMP && { precision }),
  }));
}

/** The rows of a batch. They keep no reference to its memory. */
export function rowsOf(batch: Batch, head: ResultHead, format: RowFormat): Row[] | Value[][] {
  const readers = head.columns.map((column, i) =>
    readerOf(batch.columns[i]!, { precision: head.precision, ...column }, format),
  );
  if (format.rowMode === 'array')
    return Array.from({ length: batch.rows }, (_, row) => readers.map((read) => read(row)));

  const names = head.columns.map(({ name }) => name);
  // Copies of this share one shape, in which even `__proto__` is an ordinary property.
  const blank: Row = Object.fromEntries(names.map((name) => [name, null]));
  if (Object.keys(blank).length < names.length) checkRepeatedNames(names, readers, batch.rows);
  const rows: Row[] = [];
  for (let row = 0; row < batch.rows; row++) {
    const values = { ...blank };
    for (let i = 0; i < names.length; i++) values[names[i]!] = readers[i]!(row);
    rows.push(values);
  }
  return rows;
}

/** One property can stand for equal columns, as where dialect 2 appends a key that is also selected. */
function checkRepeatedNames(
  names: readonly string[],
  readers: readonly CellReader[],
  rows: number,
): void {
  for (const [i, name] of names.entries()) {
    const first = names.indexOf(name);
    if (first === i) continue;
    for (let row = 0; row < rows; row++)
      if (!isDeepStrictEqual(readers[first]!(row), readers[i]!(row)))
        throw invalidCall(
          `the result has two columns named "${name}": give one an alias, or set rowMode to 'array'`,
        );
  }
}

function readerOf(vector: Vector, column: ResultColumn, format: RowFormat): CellReader {
  if (vector.kind === 'str') return stringReader(vector, column.type);
  const convert = numberConverter(column, format);
  return (row) => {
    const value = vectorValue(vector, row) as null | number | bigint;
    return value === null ? null : convert(value);
  };
}

function numberConverter(
  { name, type, precision }: ResultColumn,
  { bigintAsNumber = false }: RowFormat,
): (value: number | bigint) => Value {
  if (type === SqlType.BOOL) return Boolean;
  if (type === SqlType.FLOAT) return floatOf;
  if (type === SqlType.TIMESTAMP) return precision === 'ms' ? dateOf : BigInt;
  if (!isWideType(type)) return Number;
  if (!bigintAsNumber) return BigInt;
  return (value) => {
    if (Number.isSafeInteger(Number(value))) return Number(value);
    throw invalidCall(`column "${name}" has ${value}, which bigintAsNumber would round`);
  };
}

/** 10.3 instead of 10.300000190734863. Both are the same FLOAT. */
function floatOf(value: number | bigint): number {
  const float = Math.fround(Number(value));
  return Number.isSafeInteger(float) ? float : Number(shortestFloat(float));
}

/** A TIMESTAMP column can hold more than the 273,790 years of a Date. */
function dateOf(ms: number | bigint): Date | bigint {
  const date = new Date(Number(ms));
  return Number.isNaN(date.getTime()) ? BigInt(ms) : date;
}

function stringReader(vector: StrVector, type: SqlType): CellReader {
  const { family } = sqlTypes[type];
  const bytes = Buffer.from(vector.bytes.buffer, vector.bytes.byteOffset, vector.bytes.length);
  return (row) => {
    if (isNullString(vector, row)) return null;
    const start = vector.offsets[row]!;
    const end = vector.offsets[row + 1]!;
    if (family === 'json') return parseJson(bytes.toString('utf8', start, end));
    if (family === 'string') {
      const text = bytes.toString('utf8', start, end);
      // BINARY takes any bytes, and those that are not text would be lost in a string.
      if (!text.includes('\uFFFD') || isUtf8(bytes.subarray(start, end))) return text;
    }
    return Buffer.from(bytes.subarray(start, end));
  };
}
