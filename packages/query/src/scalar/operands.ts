/** Row-by-row access to the arguments of a string function whose result is NULL if any argument is. */
import { isNullString, type StrVector, type Vector } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import type { Argument, Evaluation } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';

const NO_BYTES = new Uint8Array(0);

/** One argument in the current row: a range of bytes, or an integer. Reused for all rows. */
export class Operand {
  /** Both are undefined for a constant, which needs no vector. */
  readonly #strings: StrVector | undefined;
  readonly #numbers: Float64Array | undefined;
  readonly bytes: Uint8Array = NO_BYTES;
  row = 0;
  start = 0;
  end = 0;
  integer = 0;

  constructor(arg: Argument, { from, to }: Evaluation) {
    const { constant } = arg;
    if (constant instanceof Uint8Array) this.bytes = constant;
    else if (typeof constant === 'number') this.integer = Math.trunc(constant);
    else if (arg.vector.kind === 'str') {
      this.#strings = arg.vector;
      this.bytes = arg.vector.bytes;
    } else this.#numbers = asNumbers(arg.vector, from, to);
  }

  get length(): number {
    return this.end - this.start;
  }

  /** Moves to a row; false if the value there is NULL. */
  load(row: number): boolean {
    this.row = row;
    const strings = this.#strings;
    if (strings === undefined) {
      if (this.#numbers !== undefined) this.integer = Math.trunc(this.#numbers[row]!);
      this.start = 0;
      this.end = this.bytes.length;
      return this.integer === this.integer;
    }
    this.start = strings.offsets[row]!;
    this.end = strings.offsets[row + 1]!;
    return !isNullString(strings, row);
  }

  /** Whether `part` occurs at byte `at`. */
  hasAt(part: Operand, at: number): boolean {
    const { length } = part;
    if (at < this.start || at + length > this.end) return false;
    for (let i = 0; i < length; i++)
      if (this.bytes[at + i] !== part.bytes[part.start + i]) return false;
    return true;
  }

  /** The first byte from `from` on at which `part` occurs, or -1. */
  find(part: Operand, from: number): number {
    if (part.length > SHORT_BYTES) return this.#search(part, from, 1);
    if (part.length === 0) return from <= this.end ? Math.max(from, this.start) : -1;
    const { bytes } = this;
    const first = part.bytes[part.start];
    const last = this.end - part.length;
    for (let at = from; at <= last; at++)
      if (bytes[at] === first && this.hasAt(part, at)) return at;
    return -1;
  }

  /** The start of the last occurrence of `part` that ends at `before` or earlier, or -1. */
  findLast(part: Operand, before: number): number {
    if (part.length > SHORT_BYTES) return this.#search(part, before - 1, -1);
    for (let at = before - part.length; at >= this.start; at--) if (this.hasAt(part, at)) return at;
    return -1;
  }

  /** How often a non-empty `part` occurs without overlapping. */
  count(part: Operand): number {
    let count = 0;
    for (let at = this.find(part, this.start); at >= 0; at = this.find(part, at + part.length))
      count++;
    return count;
  }

  /** The Knuth-Morris-Pratt search, forwards or backwards from byte `from`. It takes linear time. */
  #search({ bytes: sought, start, length }: Operand, from: number, step: 1 | -1): number {
    if (length > (step === 1 ? this.end - from : from + 1 - this.start)) return -1;
    const first = step === 1 ? start : start + length - 1;
    if (borders.length < length) borders = new Int32Array(length);
    for (let i = 1, matched = 0; i < length; i++) {
      const byte = sought[first + i * step];
      while (matched > 0 && byte !== sought[first + matched * step])
        matched = borders[matched - 1]!;
      if (byte === sought[first + matched * step]) matched++;
      borders[i] = matched;
    }
    for (let at = from, matched = 0; at >= this.start && at < this.end; at += step) {
      const byte = this.bytes[at];
      while (matched > 0 && byte !== sought[first + matched * step])
        matched = borders[matched - 1]!;
      if (byte === sought[first + matched * step]) matched++;
      if (matched === length) return step === 1 ? at + 1 - length : at;
    }
    return -1;
  }
}

/** A string of up to this many bytes is searched for by trying each position. */
const SHORT_BYTES = 8;
/** For each prefix of the string that is searched for, the longest shorter prefix that ends it. */
let borders = new Int32Array(0);

/** Moves the operands to a row; false if any is NULL there. */
export function loadAll(operands: readonly Operand[], row: number): boolean {
  for (let i = 0; i < operands.length; i++) if (!operands[i]!.load(row)) return false;
  return true;
}

/** Appends the result of one row. Operands beyond the function's arguments repeat the first. */
export type RowWriter = (builder: TextBuilder, a: Operand, b: Operand, c: Operand) => void;

/** A string for each row. */
export function writeRows(args: readonly Argument[], rows: Evaluation, write: RowWriter): Vector {
  const operands = args.map((arg) => new Operand(arg, rows));
  const [a, b = a, c = a] = operands;
  const builder = new TextBuilder(rows.from, rows.to, (rows.to - rows.from) * 16);
  for (let i = rows.from; i < rows.to; i++) {
    if (loadAll(operands, i)) {
      write(builder, a!, b!, c!);
      builder.end();
    } else builder.endNull();
  }
  return builder.finish();
}

/** A number for each row. */
export function measureRows(
  args: readonly Argument[],
  rows: Evaluation,
  measure: (a: Operand, b: Operand) => number,
): Vector {
  const operands = args.map((arg) => new Operand(arg, rows));
  const [a, b = a] = operands;
  const data = rows.temporaries.take(rows.to);
  for (let i = rows.from; i < rows.to; i++) data[i] = loadAll(operands, i) ? measure(a!, b!) : NaN;
  return { kind: 'f64', data, nullCount: -1 };
}
