/** What can be told of a program without running it. */
import type { Program, ScanColumn, Step } from '@tdnode/contracts';

/** The stored columns that these, computed or not, are read from; each once. */
export function storedColumns(columns: readonly ScanColumn[]): number[] {
  const stored = new Set<number>();
  for (const { colId, program } of columns) {
    if (program === undefined) stored.add(colId);
    else for (const step of program.steps) if (step.kind === 'column') stored.add(step.colId);
  }
  return [...stored];
}

/** Whether the program is the same for all rows of a table. */
export function isOfTable({ steps }: Program): boolean {
  return steps.every(({ kind }) => kind !== 'column' && kind !== 'time');
}

/** Equal for programs that come to the same, between steps of one zone and precision. */
export function keyOfProgram({ steps }: Pick<Program, 'steps'>): string {
  return steps.length === 1 ? keyOfStep(steps[0]!) : steps.map(keyOfStep).join(';');
}

/** Equal for steps that come to the same; a statement may have a hundred thousand of them. */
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
