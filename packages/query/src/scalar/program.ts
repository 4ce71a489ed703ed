/** Static analysis of programs. */
import type { Program, ScanColumn } from '@tdnode/contracts';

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

/** Whether the program's value depends on a tag or on the table's name. */
export function readsTable({ steps }: Program): boolean {
  return steps.some(({ kind }) => kind === 'tag' || kind === 'tbname');
}
