/**
 * Finds the parts of a program that depend on one column, and otherwise only on constants and the
 * table. If the column has a dictionary, such a part can run once for each of its values. In
 * `case when side = 'buy' then qty else -qty end`, the parts are `side = 'buy'` and `-qty`.
 */
import { isStringType } from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import { findScalar } from './table.ts';
import { stepsToRun, type RunStep } from './value-list.ts';

/** All calls of a program that depend on one column alone. Positions are those of `stepsToRun`. */
export interface ColumnPart {
  readonly colId: number;
  readonly isOfStrings: boolean;
  readonly calls: Set<number>;
  /** The calls that the rest of the program reads, or the program's result. */
  readonly results: Set<number>;
  /** Whether its result is that of the program. */
  isWhole: boolean;
  /** Whether it reads a tag or the table's name, so that its results hold for one table only. */
  readsTable: boolean;
  /** Whether kernels compute all its calls. */
  isVectorized: boolean;
}

/** What a step's value varies with, within a table: nothing, one column, or anything else. */
type Source = 'none' | ColumnPart | 'row';

const known = new WeakMap<Program, readonly ColumnPart[]>();

/** The parts of a program, at most one for each column. */
export function columnPartsOf(program: Program): readonly Readonly<ColumnPart>[] {
  let parts = known.get(program);
  if (parts === undefined) known.set(program, (parts = findParts(stepsToRun(program))));
  return parts;
}

function findParts(steps: readonly RunStep[]): ColumnPart[] {
  const parts = new Map<number, ColumnPart>();
  const sources: Source[] = [];
  const readsTable: boolean[] = [];
  const addResult = (at: number): void => {
    const source = sources[at]!;
    if (typeof source === 'object' && source.calls.has(at)) source.results.add(at);
  };
  for (const [at, step] of steps.entries()) {
    if (step.kind !== 'call') {
      sources.push(sourceOfLeaf(step, parts));
      readsTable.push(step.kind === 'tag' || step.kind === 'tbname');
      continue;
    }
    const definition = findScalar(step.name);
    const ofArguments = step.args.map((arg) => sources[arg]!).reduce(combined, 'none');
    const source = definition?.isVolatile === true ? 'row' : ofArguments;
    sources.push(source);
    readsTable.push(step.args.some((arg) => readsTable[arg]));
    if (source === 'row') step.args.forEach(addResult);
    if (typeof source !== 'object') continue;
    source.calls.add(at);
    source.readsTable ||= readsTable[at]!;
    source.isVectorized &&= definition?.isVectorized === true && !isStringType(step.type);
  }
  const last = sources.at(-1);
  addResult(steps.length - 1);
  if (typeof last === 'object') last.isWhole = true;
  return [...parts.values()].filter(({ results }) => results.size > 0);
}

function sourceOfLeaf(step: RunStep, parts: Map<number, ColumnPart>): Source {
  if (step.kind === 'time') return 'row';
  if (step.kind !== 'column') return 'none';
  const { colId, type } = step;
  const part = parts.get(colId) ?? {
    colId,
    isOfStrings: isStringType(type),
    calls: new Set<number>(),
    results: new Set<number>(),
    isWhole: false,
    readsTable: false,
    isVectorized: !isStringType(type),
  };
  parts.set(colId, part);
  return part;
}

function combined(a: Source, b: Source): Source {
  if (a === 'none' || a === b) return b;
  return b === 'none' ? a : 'row';
}
