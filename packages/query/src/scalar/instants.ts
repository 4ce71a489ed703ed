/**
 * Timestamps of any precision as two exact doubles: milliseconds since 1970 and the ticks within that millisecond.
 * Calendar functions work on these, so that nanoseconds need no big integer per row.
 */
import { invalidOperation, ticksPerSecond } from '@tdnode/common';
import type { I64Vector, Vector } from '@tdnode/common';
import type { Argument, Evaluation, Failure, ValueType } from './scalar-function.ts';
import { ticksOf } from './times.ts';
import { isNumber, isText, isTime } from './value-types.ts';

/** The caller owns the arrays and may overwrite them with results. */
export interface Instants {
  /** Rounded down; NaN is NULL. */
  readonly ms: Float64Array;
  /** From 0 to `ticksPerMs - 1`. */
  readonly ticks: Float64Array;
}

/** The time range of ECMA-262, beyond which no zone is defined. */
export const MAX_MS = 8.64e15;
const TWO_16 = 2 ** 16;
const TWO_31 = 2 ** 31;
const TWO_32 = 2 ** 32;

/** Whether the argument can be read as a time: a timestamp, a number of ticks or a string. */
export function isTimeLike(arg: ValueType): boolean {
  return isTime(arg) || isText(arg) || isNumber(arg);
}

export function ticksPerMs({ precision }: Pick<Evaluation, 'precision'>): number {
  return ticksPerSecond(precision) / 1000;
}

/** The remainder with the sign of the divisor. */
export function floorMod(value: number, divisor: number): number {
  const rest = value % divisor;
  return rest < 0 ? rest + divisor : rest + 0;
}

/** The argument's times. Invalid time strings, and numbers outside the calendar, are NULL. */
export function instantsOf(arg: Argument, evaluation: Evaluation): Instants {
  const { from, to } = evaluation;
  const perMs = ticksPerMs(evaluation);
  const vector = ticksOf(arg, evaluation);
  const ms = new Float64Array(to);
  const ticks = new Float64Array(to);
  if (vector.kind === 'f64' && perMs === 1) {
    copyWholeMs(vector.data, ms, from);
    return { ms, ticks };
  }
  if (vector.kind === 'i64') splitWide(vector, { ms, ticks }, from, perMs);
  else if (vector.kind === 'f64') {
    for (let i = from; i < to; i++) {
      const value = Math.floor(vector.data[i]!);
      const rest = floorMod(value, perMs);
      ms[i] = Math.round((value - rest) / perMs);
      ticks[i] = rest;
    }
  }
  for (let i = from; i < to; i++) if (Math.abs(ms[i]!) > MAX_MS) ms[i] = NaN;
  return { ms, ticks };
}

function copyWholeMs(values: Float64Array, ms: Float64Array, from: number): void {
  for (let i = from; i < ms.length; i++) {
    const value = Math.floor(values[i]!);
    ms[i] = value;
    if (Math.abs(value) > MAX_MS) ms[i] = NaN;
  }
}

function splitWide(vector: I64Vector, { ms, ticks }: Instants, from: number, perMs: number): void {
  const { data, unsigned } = vector;
  const halves = new Int32Array(data.buffer, data.byteOffset, data.length * 2);
  const msPerUpper = Math.floor(TWO_32 / perMs);
  const ticksPerUpper = TWO_32 % perMs;
  for (let i = from; i < ms.length; i++) {
    const low = halves[2 * i]!;
    const high = halves[2 * i + 1]!;
    const isNull = unsigned ? low === -1 && high === -1 : low === 0 && high === -TWO_31;
    const upper = unsigned ? high >>> 0 : high;
    const rest = upper * ticksPerUpper + (low >>> 0);
    const carry = Math.floor(rest / perMs);
    ms[i] = isNull ? NaN : upper * msPerUpper + carry;
    ticks[i] = rest - carry * perMs;
  }
}

/**
 * The instants as a TIMESTAMP vector, which may take their memory. One that does not fit fails,
 * naming the function.
 */
export function timestampsOf(name: string, instants: Instants, evaluation: Evaluation): Vector {
  const { from, to } = evaluation;
  const { ms, ticks } = instants;
  const perMs = ticksPerMs(evaluation);
  const limit = Math.min(MAX_MS, Math.floor(2 ** 63 / perMs) - 1);
  for (let i = from; i < to; i++) {
    if (!(Math.abs(ms[i]!) > limit)) continue;
    evaluation.fail(i, overflow(name, ms[i]!));
    ms[i] = NaN;
  }
  // Milliseconds never need 64 bits.
  if (perMs === 1) return { kind: 'f64', data: ms, nullCount: -1 };
  const data = new Float64Array(to);
  let isWide = evaluation.precision === 'ns';
  for (let i = from; i < to; i++) {
    data[i] = ms[i]! * perMs + ticks[i]!;
    if (Math.abs(data[i]!) > Number.MAX_SAFE_INTEGER) isWide = true;
  }
  return isWide ? joinWide(instants, from, perMs) : { kind: 'f64', data, nullCount: -1 };
}

function overflow(name: string, ms: number): Failure {
  return () =>
    invalidOperation(
      'timestamp out of range',
      `the result of ${name}, ${ms} ms from 1970, overflows TIMESTAMP`,
    );
}

function joinWide({ ms, ticks }: Instants, from: number, perMs: number): Vector {
  const data = new BigInt64Array(ms.length);
  const halves = new Int32Array(data.buffer);
  for (let i = from; i < ms.length; i++) {
    const value = ms[i]!;
    if (value !== value) {
      halves[2 * i + 1] = -TWO_31;
      continue;
    }
    // The product has more than 53 bits, so the lower 16 bits of `value` are multiplied separately.
    const upperMs = Math.floor(value / TWO_16);
    const upper = upperMs * perMs;
    const high = Math.floor(upper / TWO_16);
    const low = (upper - high * TWO_16) * TWO_16 + (value - upperMs * TWO_16) * perMs + ticks[i]!;
    halves[2 * i] = low;
    halves[2 * i + 1] = high + Math.floor(low / TWO_32);
  }
  return { kind: 'i64', data, unsigned: false, nullCount: -1 };
}
