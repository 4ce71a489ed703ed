/** Static analysis of programs. */
import type { Program, ScanColumn } from '@tdnode/contracts';

/** The distinct stored columns needed to read these stored or computed columns. */
export function storedColumns(columns: readonly ScanColumn[]): number[] {
  const stored = new Set<number>();
  for (const { colId, program } of columns) {
    if (program === undefined) stored.add(colId);
    else for (const step of program.steps) if (step.kind === 'column') stored.add(step.colId);
  }
  return [...stored];
}

/** Whether the program's value is constant for all rows of a table. */
export function isOfTable({ steps }: Program): boolean {
  return steps.every(({ kind }) => kind !== 'column' && kind !== 'time');
}
