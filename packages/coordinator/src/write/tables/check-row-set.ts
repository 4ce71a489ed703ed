/** Checks that a row set, which may come from any client, is internally consistent. */
import { invalidOperation, isSqlType, isStringType, type Vector } from '@tdnode/common';
import type { RowSet, RowSetColumn } from '@tdnode/contracts';

/** Throws TSC_INVALID_OPERATION unless counts, types and string offsets agree. */
export function checkRowSet({ columns, tables, batch }: RowSet<unknown>): void {
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  if (rows !== batch.rows) throw malformed(`its tables have ${rows} rows, its batch ${batch.rows}`);
  if (columns.length !== batch.columns.length)
    throw malformed(`it names ${columns.length} columns, its batch has ${batch.columns.length}`);
  columns.forEach((column, i) => {
    if (!isVectorOf(column, batch.columns[i]!, rows))
      throw malformed(
        `the values of column ${column.name ?? i + 1} do not match its type or the number of rows`,
      );
  });
}

function isVectorOf({ type }: RowSetColumn, vector: Vector, rows: number): boolean {
  if (!isSqlType(type) || isStringType(type) !== (vector.kind === 'str')) return false;
  if (vector.kind !== 'str') return vector.data.length >= rows;
  const { offsets, bytes, nulls } = vector;
  if (offsets.length <= rows || offsets[rows]! > bytes.length) return false;
  for (let row = 0; row < rows; row++) if (offsets[row]! > offsets[row + 1]!) return false;
  return nulls === undefined || nulls.length * 8 >= rows;
}

function malformed(why: string): Error {
  return invalidOperation('invalid parameters', `malformed row set: ${why}`);
}
