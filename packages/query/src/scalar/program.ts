/** Static analysis of programs. */
import { isStringType } from '@tdnode/common';
import type { Program, ScanColumn } from '@tdnode/contracts';
import { findScalar } from './table.ts';

/** The distinct stored columns needed to read these stored or computed columns. */
export function storedColumns(columns: readonly ScanColumn[]): ScanColumn[] {
  const stored = new Map<number, ScanColumn>();
  for (const { colId, type, program } of columns) {
    if (program === undefined) stored.set(colId, { colId, type });
    else for (const step of program.steps) if (step.kind === 'column') stored.set(step.colId, step);
  }
  return [...stored.values()];
}

/** Whether the program's value is constant for all rows of a table. */
export function isOfTable({ steps }: Program): boolean {
  return steps.every(({ kind }) => kind !== 'column' && kind !== 'time');
}

/** The colId of the string column that alone determines the program's value within a table, if there is one. */
export function onlyTextColumn({ steps }: Program): number | undefined {
  let colId: number | undefined;
  for (const step of steps) {
    if (
      step.kind === 'time' ||
      (step.kind === 'call' && findScalar(step.name)?.isVolatile === true)
    )
      return undefined;
    if (step.kind !== 'column') continue;
    if (!isStringType(step.type) || step.colId !== (colId ?? step.colId)) return undefined;
    ({ colId } = step);
  }
  return colId;
}
