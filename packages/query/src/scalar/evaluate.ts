/**
 * Evaluates a program over rows of a block, producing one vector per step. Every step is computed for
 * all rows, so a failure is a value: it passes from step to step, unless a step such as `case` does not
 * need it, and is an error only if it arrives at the result of a row that is needed.
 */
import {
  SqlType,
  assert,
  countWork,
  isStringType,
  ticksOfStored,
  timeZone,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import type { Program, Step } from '@tdnode/contracts';
import { valueOf } from '../functions/cells.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { READ_UNITS, VALUE_UNITS } from './cost.ts';
import { sqlPatterns } from './pattern-cache.ts';
import type { Argument, Failure, Failures, ScalarFunction } from './scalar-function.ts';
import { findScalar } from './table.ts';
import { stepsToRun } from './value-list.ts';

/** The source of a program's leaf values. */
export interface ProgramInputs {
  column(colId: number): Vector;
  /** Stored times. */
  time(): Float64Array;
  tag(colId: number): TagValue;
  readonly tableName: string;
}

const encoder = new TextEncoder();

/**
 * The program's value for rows `[from, to)`, at the same indexes of the result. Throws TaosError if
 * a needed row fails.
 */
export function evaluate(
  program: Program,
  inputs: ProgramInputs,
  from: number,
  to: number,
  isNeeded?: (row: number) => boolean,
): Vector {
  const { vector, failures } = attempt(program, inputs, from, to);
  const failure = failures?.find((one, row) => one !== undefined && isNeeded?.(row) !== false);
  if (failure !== undefined) throw failure();
  return vector;
}

/** Like `evaluate`, but returns the failures, for a caller that finds the needed rows only if there are any. */
export function attempt(
  program: Program,
  inputs: ProgramInputs,
  from: number,
  to: number,
): Argument {
  const zone = timeZone(program.zone);
  let failures: (Failure | undefined)[] | undefined;
  const fail = (row: number, failure: Failure): void => {
    (failures ??= Array.from<Failure | undefined>({ length: to }))[row] ??= failure;
  };
  const values: Argument[] = [];
  for (const step of stepsToRun(program)) {
    if (step.kind === 'list') {
      values.push({ type: SqlType.BOOL, vector: NO_ROWS, constant: null, list: step });
      continue;
    }
    if (step.kind !== 'call') {
      values.push(new Leaf(step, inputs, program, from, to));
      continue;
    }
    const definition = findScalar(step.name);
    assert(definition !== undefined, `there is a function ${step.name}`);
    const args = step.args.map((at) => values[at]!);
    const { type, bytes } = step;
    const { precision } = program;
    const compiled = <T extends object>(make: () => T): T => compiledFor(step, make);
    failures = undefined;
    if (args.some(hasFailures)) {
      const { failureAt = firstFailure }: ScalarFunction = definition;
      for (let row = from; row < to; row++) {
        const failure = failureAt(args, row);
        if (failure !== undefined) fail(row, failure);
      }
    }
    const vector = definition.evaluate(args, {
      from,
      to,
      type,
      bytes,
      precision,
      zone: step.zone === undefined ? zone : timeZone(step.zone),
      compiled,
      compiledPattern: (compile) => sqlPatterns.get(step, compile),
      fail,
    });
    let units = args.length + (to - from) * VALUE_UNITS + textBytes(vector, from, to);
    for (const arg of args)
      if (arg.constant === undefined && isStringType(arg.type))
        units += textBytes(arg.vector, from, to) * READ_UNITS;
    countWork(units);
    values.push({ type, vector: withNulls(vector, failures), constant: undefined, failures });
  }
  return values.at(-1)!;
}

function hasFailures({ failures }: Argument): boolean {
  return failures !== undefined;
}

function firstFailure(args: readonly Argument[], row: number): Failure | undefined {
  for (let i = 0; i < args.length; i++) {
    const failure = args[i]!.failures?.[row];
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** A condition that failed is NULL, so that it decides no `and`, `or` or `case`. */
function withNulls(vector: Vector, failures: Failures | undefined): Vector {
  if (failures === undefined || vector.kind !== 'f64') return vector;
  const data = vector.data.slice(0, failures.length);
  for (let row = 0; row < data.length; row++) if (failures[row] !== undefined) data[row] = NaN;
  return { kind: 'f64', data, nullCount: -1 };
}

function textBytes(vector: Vector, from: number, to: number): number {
  return vector.kind === 'str' ? vector.offsets[to]! - vector.offsets[from]! : 0;
}

/** The cache of `Evaluation.compiled`. An entry lives as long as its step. */
const compiledSteps = new WeakMap<Step, object>();

function compiledFor<T extends object>(step: Step, make: () => T): T {
  const known = compiledSteps.get(step) as T | undefined;
  if (known !== undefined) return known;
  const made = make();
  compiledSteps.set(step, made);
  return made;
}

const NO_ROWS = { kind: 'f64', data: new Float64Array(1), nullCount: 0 } as const;

interface Table {
  readonly name: string;
  readonly tag: (colId: number) => TagValue;
}

/** The value of a program that reads tags and the name only. */
export function valueOfTable(program: Program, table: Table): TagValue {
  return valueOf(evaluate(program, inputsOf(table), 0, 1), 0);
}

/** The values of a program that reads no column, at some stored times of a table. */
export function valuesAtTimes(
  program: Program,
  table: Table,
  times: Float64Array,
  isNeeded: (row: number) => boolean,
): Vector {
  return evaluate(program, { ...inputsOf(table), time: () => times }, 0, times.length, isNeeded);
}

/** The value of a program that reads nothing; undefined if it fails. */
export function constantValue(program: Program): TagValue | undefined {
  const { vector, failures } = attempt(program, NO_INPUTS, 0, 1);
  return failures === undefined ? valueOf(vector, 0) : undefined;
}

const NO_INPUTS = inputsOf({ name: '', tag: () => null });

function inputsOf(table: Table): ProgramInputs {
  return {
    column: () => NO_ROWS,
    time: () => NO_ROWS.data,
    tag: (colId) => table.tag(colId),
    tableName: table.name,
  };
}

/** An input value of a program. Its vector is created on first use. */
class Leaf implements Argument {
  readonly #step: Exclude<Step, { kind: 'call' }>;
  readonly #inputs: ProgramInputs;
  readonly #program: Program;
  readonly #from: number;
  readonly #to: number;
  #vector: Vector | undefined;

  constructor(
    step: Exclude<Step, { kind: 'call' }>,
    inputs: ProgramInputs,
    program: Program,
    from: number,
    to: number,
  ) {
    this.#step = step;
    this.#inputs = inputs;
    this.#program = program;
    this.#from = from;
    this.#to = to;
  }

  get type(): SqlType {
    const step = this.#step;
    if (step.kind === 'time') return SqlType.TIMESTAMP;
    return step.kind === 'tbname' ? SqlType.BINARY : step.type;
  }

  get constant(): TagValue | undefined {
    return this.#step.kind === 'constant' ? this.#step.value : undefined;
  }

  get vector(): Vector {
    return (this.#vector ??= this.#make());
  }

  #make(): Vector {
    const step = this.#step;
    switch (step.kind) {
      case 'column':
        return this.#inputs.column(step.colId);
      case 'time':
        return ticksVector(this.#inputs.time(), this.#program, this.#from, this.#to);
      case 'tag':
        return this.#repeated(this.#inputs.tag(step.colId));
      case 'tbname':
        return this.#repeated(encoder.encode(this.#inputs.tableName));
      case 'constant':
        return this.#repeated(step.value);
    }
  }

  #repeated(value: TagValue): Vector {
    if (typeof value === 'number')
      return { kind: 'f64', data: new Float64Array(this.#to).fill(value), nullCount: 0 };
    if (value instanceof Uint8Array) countWork(value.length * this.#to);
    const builder = new ColumnBuilder(this.#to, this.type);
    builder.appendValue(value, this.#to);
    return builder.finish();
  }
}

/** Converts stored times to a vector of ticks. */
function ticksVector(
  times: Float64Array,
  { precision }: Program,
  from: number,
  to: number,
): Vector {
  if (precision !== 'ns') return { kind: 'f64', data: times, nullCount: 0 };
  const data = new BigInt64Array(to);
  for (let i = from; i < to; i++) data[i] = ticksOfStored(times[i]!);
  return { kind: 'i64', data, unsigned: false, nullCount: 0 };
}
