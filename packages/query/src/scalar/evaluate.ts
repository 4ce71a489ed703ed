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
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import type { Program, Step } from '@tdnode/contracts';
import { valueOf } from '../functions/cells.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { withoutOverflows } from './beyond-64-bits.ts';
import { asDouble } from './cast.ts';
import { READ_UNITS, VALUE_UNITS } from './cost.ts';
import { sqlPatterns } from './pattern-cache.ts';
import type { Argument, Evaluation, Failure, Failures, ScalarFunction } from './scalar-function.ts';
import { findScalar } from './table.ts';
import { Temporaries } from './temporaries.ts';
import { stepsToRun, type RunStep } from './value-list.ts';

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

/** A program's value. `failures` is undefined if every row has one. */
export type Result = Pick<Argument, 'vector' | 'failures'>;

/** Like `evaluate`, but returns the failures. */
function attempt(program: Program, inputs: ProgramInputs, from: number, to: number): Result {
  const temporaries = new Temporaries();
  try {
    const { vector, failures } = new ProgramRun(
      program,
      inputs,
      { from, to },
      temporaries,
    ).result();
    return { vector: temporaries.keep(vector, to), failures };
  } finally {
    temporaries.release();
  }
}

type Rows = Pick<Evaluation, 'from' | 'to'>;

/**
 * The values of a program's steps for some rows. Positions are those of `stepsToRun`. The vectors
 * are valid until `temporaries` are released.
 */
export class ProgramRun {
  readonly program: Program;
  readonly inputs: ProgramInputs;
  readonly rows: Rows;
  readonly temporaries: Temporaries;
  readonly #steps: readonly RunStep[];
  readonly #zone: TimeZone;
  readonly #values: (Argument | undefined)[] = [];

  constructor(program: Program, inputs: ProgramInputs, rows: Rows, temporaries: Temporaries) {
    this.program = program;
    this.inputs = inputs;
    this.rows = rows;
    this.temporaries = temporaries;
    this.#steps = stepsToRun(program);
    this.#zone = timeZone(program.zone);
  }

  /** Sets the value of a step, so that neither it nor the steps that only it reads are computed. */
  provide(at: number, value: Argument): void {
    this.#values[at] = value;
  }

  /** Computes the value of the last step. */
  result(): Argument {
    const last = this.#steps.length - 1;
    if (this.#values.length > 0) this.compute([last]);
    else for (const step of this.#steps) this.#values.push(this.#valueOf(step));
    return this.valueAt(last);
  }

  /** Computes some steps, and those that they read. */
  compute(wanted: Iterable<number>): void {
    const steps = this.#steps;
    const values = this.#values;
    countWork(steps.length);
    const isNeeded = new Uint8Array(steps.length);
    for (const at of wanted) isNeeded[at] = 1;
    for (let at = steps.length - 1; at >= 0; at--) {
      const step = steps[at]!;
      if (isNeeded[at] === 0 || values[at] !== undefined || step.kind !== 'call') continue;
      for (const arg of step.args) isNeeded[arg] = 1;
    }
    for (let at = 0; at < steps.length; at++)
      if (isNeeded[at] === 1) values[at] ??= this.#valueOf(steps[at]!);
  }

  /** The value of a step that has been computed. */
  valueAt(at: number): Argument {
    return this.#values[at]!;
  }

  #valueOf(step: RunStep): Argument {
    if (step.kind === 'list')
      return { type: SqlType.BOOL, vector: NO_ROWS, constant: null, list: step };
    if (step.kind !== 'call') return new Leaf(step, this);
    const value = this.#call(step);
    if (value.failures === undefined || step.name !== asDouble.name) return value;
    const computed = { steps: this.#steps, values: this.#values };
    return withoutOverflows(value, step.args[0]!, computed, this.rows);
  }

  #call(step: Extract<Step, { kind: 'call' }>): Argument {
    const { from, to } = this.rows;
    const definition = findScalar(step.name);
    assert(definition !== undefined, `there is a function ${step.name}`);
    const args = step.args.map((at) => this.valueAt(at));
    const { type, bytes } = step;
    let failures: (Failure | undefined)[] | undefined;
    const fail = (row: number, failure: Failure): void => {
      (failures ??= Array.from<Failure | undefined>({ length: to }))[row] ??= failure;
    };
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
      precision: this.program.precision,
      zone: step.zone === undefined ? this.#zone : timeZone(step.zone),
      temporaries: this.temporaries,
      compiled: (make) => compiledFor(step, make),
      compiledPattern: (compile) => sqlPatterns.get(step, compile),
      fail,
    });
    let units = args.length + (to - from) * VALUE_UNITS + textBytes(vector, from, to);
    for (const arg of args)
      if (arg.constant === undefined && isStringType(arg.type))
        units += textBytes(arg.vector, from, to) * READ_UNITS;
    countWork(units);
    return { type, vector: withNulls(vector, failures), constant: undefined, failures };
  }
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
  readonly #run: ProgramRun;
  #vector: Vector | undefined;

  constructor(step: Exclude<Step, { kind: 'call' }>, run: ProgramRun) {
    this.#step = step;
    this.#run = run;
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
    const { inputs, program, rows } = this.#run;
    switch (step.kind) {
      case 'column':
        return inputs.column(step.colId);
      case 'time':
        return ticksVector(inputs.time(), program, rows.from, rows.to);
      case 'tag':
        return this.#repeated(inputs.tag(step.colId));
      case 'tbname':
        return this.#repeated(encoder.encode(inputs.tableName));
      case 'constant':
        return this.#repeated(step.value);
    }
  }

  #repeated(value: TagValue): Vector {
    const { temporaries, rows } = this.#run;
    const { to } = rows;
    if (typeof value === 'number')
      return { kind: 'f64', data: temporaries.take(to).fill(value, 0, to), nullCount: 0 };
    if (value instanceof Uint8Array) countWork(value.length * to);
    const builder = new ColumnBuilder(to, this.type);
    builder.appendValue(value, to);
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
