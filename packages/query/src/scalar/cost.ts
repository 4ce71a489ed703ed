/**
 * Upper estimates of the work that programs do per row, in the units of `countWork`. They decide how
 * many rows are evaluated at a time, which bounds both the time slice and the computed vectors.
 */
import {
  MAX_BATCH_ROWS,
  SqlType,
  isStringType,
  type CodedColumn,
  type Vector,
} from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import type { ColumnPart } from './column-parts.ts';
import { findScalar } from './table.ts';
import { stepsToRun, type RunStep } from './value-list.ts';

/** The work for the rows that are evaluated at a time: about 10 ms, and 8 MiB. */
const PART_UNITS = 2 * 1024 * 1024;
/** The work of computing a number, and a string besides its bytes. */
export const VALUE_UNITS = 2;
const TEXT_UNITS = 16;
/** The work of reading one byte of a string. */
export const READ_UNITS = 1 / 8;
/** The work per byte of a regular expression whose automaton is built as it goes. */
const REGEX_UNITS = 256;

/** The cost of one row. */
export class RowCost {
  /** The part that does not depend on the lengths of input strings. */
  units = 0;
  /** By string column, the further work for each of its bytes. */
  readonly columns = new Map<number, number>();
  /** The same by tag. */
  readonly tags = new Map<number, number>();

  /**
   * Adds a program's cost per row. For the parts that run `onDictionaries`, only the decoding of
   * their results counts.
   */
  addProgram(program: Program, onDictionaries?: readonly ColumnPart[]): this {
    const steps = stepsToRun(program);
    const skipped = onDictionaries && new Set(onDictionaries.flatMap(({ calls }) => [...calls]));
    for (const { results } of onDictionaries ?? [])
      for (const at of results) this.units += VALUE_UNITS + widthOf(steps[at]!)!;
    for (const [position, step] of steps.entries()) {
      if (skipped?.has(position) === true) continue;
      if (step.kind === 'tag' && isStringType(step.type)) increase(this.tags, step.colId, 1);
      if (step.kind === 'constant') this.units += widthOf(step) ?? 0;
      if (step.kind !== 'call') continue;
      this.units += isStringType(step.type) ? TEXT_UNITS + widthOf(step)! : VALUE_UNITS;
      for (const at of step.args) this.addRead(steps[at]!, READ_UNITS);
      const role = findScalar(step.name)?.roles[1];
      const isRegex = role === 'regex';
      if (!isRegex && role !== 'wildcards') continue;
      const patternBytes = widthOf(steps[step.args[1]!]!) ?? 0;
      this.addRead(steps[step.args[0]!]!, isRegex ? REGEX_UNITS + patternBytes / 2 : patternBytes);
    }
    return this;
  }

  addColumn(colId: number, perByte: number): void {
    increase(this.columns, colId, perByte);
  }

  /** The work per row of a block or batch, judged by the longest string of each column. */
  unitsOver(rows: number, column: (colId: number) => Vector | CodedColumn | undefined): number {
    let { units } = this;
    for (const [colId, perByte] of this.columns) units += perByte * longest(column(colId), rows);
    return units;
  }

  /** Adds work for each byte of a step's string. */
  addRead(step: RunStep, perByte: number): void {
    const width = widthOf(step);
    if (width !== undefined) this.units += width * perByte;
    else if (step.kind === 'tag') increase(this.tags, step.colId, perByte);
    else if (step.kind === 'column') this.addColumn(step.colId, perByte);
  }
}

/** The rows to evaluate at a time, if each takes this much work. */
export function rowsPerPart(units: number): number {
  return Math.max(1, Math.min(MAX_BATCH_ROWS, Math.floor(PART_UNITS / units)));
}

/** The most bytes of a step's string; 0 for a number, and undefined for a stored string. */
function widthOf(step: RunStep): number | undefined {
  if (step.kind === 'tbname') return 192;
  if (step.kind === 'time' || step.kind === 'list' || !isStringType(step.type)) return 0;
  if (step.kind === 'constant') return step.value instanceof Uint8Array ? step.value.length : 0;
  return step.kind === 'call' ? step.bytes * (step.type === SqlType.NCHAR ? 4 : 1) : undefined;
}

function increase(map: Map<number, number>, key: number, amount: number): void {
  map.set(key, (map.get(key) ?? 0) + amount);
}

function longest(vector: Vector | CodedColumn | undefined, rows: number): number {
  if (vector?.kind === 'coded') return longest(vector.values, vector.size);
  if (vector?.kind !== 'str') return 0;
  const { offsets } = vector;
  let most = 0;
  for (let i = 0; i < rows; i++) most = Math.max(most, offsets[i + 1]! - offsets[i]!);
  return most;
}
