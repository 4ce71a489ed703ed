import { OmittedValues, type Column } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import type { MeasurementRows } from '../rows/measurement-rows.ts';
import type { RowRange } from './copy-rows.ts';

/** Some rows of a set, and the columns that its vectors were copied to. */
export interface CopiedRange extends RowRange {
  readonly columns: readonly Column[];
  readonly isOmitted: RowSet['isOmitted'];
}

/** Whether any copied column lacks a value in some row. */
export function hasNull({ fields, rows }: MeasurementRows): boolean {
  for (const field of fields)
    for (let row = 0; row < rows; row++) if (field.isNull(row)) return true;
  return false;
}

/** Makes sure that a column with only NULLs is sent, since they are to erase values. */
export function sendNullColumns({ fields, rows }: MeasurementRows): void {
  for (const field of fields) if (field.filled === 0) field.setNull(rows - 1);
}

/** The values that some rows leave out although the column is sent; undefined if there are none. */
export function omittedValuesOf(
  { fields }: MeasurementRows,
  ranges: readonly CopiedRange[],
): OmittedValues | undefined {
  let omitted: OmittedValues | undefined;
  const omit = ({ colId }: Column, from: number, to: number): void => {
    omitted ??= new OmittedValues();
    omitted.add(colId, from, to);
  };
  for (const { columns, isOmitted, from, first, count } of ranges) {
    // Besides its fields, a set has the timestamp.
    if (columns.length > fields.length && isOmitted === undefined) continue;
    for (const { column } of fields) {
      const index = columns.indexOf(column!);
      if (index < 0) omit(column!, first, first + count);
      if (index < 0 || isOmitted === undefined) continue;
      for (let i = 0; i < count; i++)
        if (isOmitted(index, from + i)) omit(column!, first + i, first + i + 1);
    }
  }
  return omitted;
}
