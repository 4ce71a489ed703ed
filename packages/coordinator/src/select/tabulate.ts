/** Builds the result of a statement from a list of objects. */
import { MAX_BATCH_ROWS, SqlType, f64Vector, type Batch, type Vector } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { stringVector } from '@tdnode/query';
import type { SqlResult } from '../sql-service.ts';

/** A BINARY or numeric column, and its value in each row; undefined is NULL. */
export interface TabulatedColumn<Row> extends ResultColumn {
  readonly cell: (row: Row) => string | number | undefined;
}

const encoder = new TextEncoder();

/** Timestamps are in ms. Longer texts are cut to their column's width. */
export function tabulate<Row>(
  columns: readonly TabulatedColumn<Row>[],
  rows: readonly Row[],
): SqlResult {
  const batches: Batch[] = [];
  for (let from = 0; from < rows.length; from += MAX_BATCH_ROWS) {
    const part = rows.slice(from, from + MAX_BATCH_ROWS);
    batches.push({ rows: part.length, columns: columns.map((column) => vectorOf(column, part)) });
  }
  const header = columns.map(({ name, type, bytes }) => ({ name, type, bytes }));
  return { kind: 'rows', columns: header, precision: 'ms', batches };
}

function vectorOf<Row>({ type, bytes, cell }: TabulatedColumn<Row>, rows: readonly Row[]): Vector {
  const values = rows.map(cell);
  if (type !== SqlType.BINARY) return f64Vector(Float64Array.from(values, Number));
  const texts = values.map((value) =>
    value === undefined ? undefined : encoder.encode(String(value)).subarray(0, bytes),
  );
  return stringVector(texts, texts.length);
}
