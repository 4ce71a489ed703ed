/** Static analysis of programs. */
import type { Program, ScanColumn, Step } from '@tdnode/contracts';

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

/** A key that is equal for identical programs with the same zone and precision. */
export function keyOfProgram({ steps }: Pick<Program, 'steps'>): string {
  return steps.length === 1 ? keyOfStep(steps[0]!) : steps.map(keyOfStep).join(';');
}

/**
 * A key that is equal for identical steps. It must be cheap: a statement may have a hundred
 * thousand steps.
 */
export function keyOfStep(step: Step): string {
  switch (step.kind) {
    case 'column':
    case 'tag':
      return `${step.kind} ${step.colId} ${step.type}`;
    case 'constant': {
      const { type, value } = step;
      const kind = value instanceof Uint8Array ? 'text' : typeof value;
      return `${type} ${kind} ${String(value)}`;
    }
    case 'call':
      return `${step.name}(${step.args.join()}) ${step.type} ${step.bytes}`;
    default:
      return step.kind;
  }
}
