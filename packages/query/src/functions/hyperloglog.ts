/**
 * `hyperloglog(column)`: the approximate number of distinct values, in bounded memory.
 *
 * A value's hash selects one of 2¹⁴ registers, which keeps the longest run of leading zeros seen in
 * the remaining bits. A slot starts as a sparse map of registers, since low cardinalities are
 * common, and switches to a dense array. The standard error is 0.8 %. Low cardinalities use linear
 * counting of the empty registers, which is nearly exact.
 */
import { isNullString, SqlType } from '@tdnode/common';
import type { CodedColumn, StrVector, Vector } from '@tdnode/common';
import type { Aggregator, FunctionDefinition, RowRange, RowSlots } from './aggregator.ts';
import { fitsDouble, stringVector, wideValue } from './cells.ts';
import { inChunks } from './ranges.ts';
import { NO_INTS, scratchInts } from './short-arrays.ts';

const BITS = 14;
const REGISTERS = 1 << BITS;
const SPARSE_MAX = 1024;
const SCALE = 0.7213 / (1 + 1.079 / REGISTERS);
const SPARSE_ENTRY_BYTES = 32;
/** 2 to the power of minus each rank. */
const WEIGHTS = Float64Array.from({ length: 256 }, (_, rank) => 2 ** -rank);

/**
 * An *update* is what one value contributes to a sketch: `(rank << BITS) | register`, where the
 * rank is the hash's number of leading zeros plus 1. NULL has rank 0, so it changes nothing.
 */
const NULL_UPDATE = 0;
/** The updates of the rows, or of the dictionary, being added. */
let updates = NO_INTS;

class Sketch {
  #sparse: Map<number, number> | undefined = new Map();
  #dense: Uint8Array | undefined;

  get isEmpty(): boolean {
    return this.#sparse?.size === 0;
  }

  get heldBytes(): number {
    return this.#dense?.length ?? this.#sparse!.size * SPARSE_ENTRY_BYTES;
  }

  /** Applies `updates[row]`, or with `codes` `updates[codes[row]]`, for the rows `[from, to)`. */
  update(from: number, to: number, codes: Int32Array | undefined): void {
    const all = updates;
    const dense = this.#dense;
    for (let row = from; row < to; row++) {
      const update = all[codes === undefined ? row : codes[row]!]!;
      const register = update & (REGISTERS - 1);
      const rank = update >> BITS;
      if (dense === undefined) this.set(register, rank);
      else if (rank > dense[register]!) dense[register] = rank;
    }
  }

  set(register: number, rank: number): void {
    if (this.#dense !== undefined) {
      if (rank > this.#dense[register]!) this.#dense[register] = rank;
      return;
    }
    const sparse = this.#sparse!;
    if (rank > (sparse.get(register) ?? 0)) sparse.set(register, rank);
    if (sparse.size <= SPARSE_MAX) return;
    this.#dense = new Uint8Array(REGISTERS);
    for (const [at, known] of sparse) this.#dense[at] = known;
    this.#sparse = undefined;
  }

  /** Dense: all registers. Sparse: three bytes per non-empty register. */
  encode(): Uint8Array {
    if (this.#dense !== undefined) return this.#dense;
    const bytes = new Uint8Array(this.#sparse!.size * 3);
    let at = 0;
    for (const [register, rank] of this.#sparse!) {
      bytes[at++] = register & 255;
      bytes[at++] = register >> 8;
      bytes[at++] = rank;
    }
    return bytes;
  }

  merge(bytes: Uint8Array): void {
    if (bytes.length === REGISTERS) {
      for (let i = 0; i < REGISTERS; i++) if (bytes[i]! > 0) this.set(i, bytes[i]!);
      return;
    }
    for (let i = 0; i < bytes.length; i += 3)
      this.set(bytes[i]! | (bytes[i + 1]! << 8), bytes[i + 2]!);
  }

  estimate(): number {
    const ranks = this.#dense ?? [...this.#sparse!.values()];
    let empty = REGISTERS - ranks.length;
    let sum = empty;
    for (let i = 0; i < ranks.length; i++) {
      empty += +(ranks[i] === 0);
      sum += WEIGHTS[ranks[i]!]!;
    }
    const raw = (SCALE * REGISTERS * REGISTERS) / sum;
    const isFew = raw <= 2.5 * REGISTERS && empty > 0;
    return Math.round(isFew ? REGISTERS * Math.log(REGISTERS / empty) : raw);
  }
}

const scratch = new DataView(new ArrayBuffer(8));

/** The MurmurHash3 finalizer, which mixes all 32 bits. */
function mixed(value: number): number {
  let hash = value;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/**
 * The update of a value given as two 32-bit words. Of its 64-bit hash, 14 bits choose the register
 * and 50 give the leading zeros.
 */
function updateOf(a: number, b: number): number {
  const high = mixed(a ^ Math.imul(b, 0x9e3779b1));
  const rest = high >>> BITS;
  const zeros =
    rest !== 0
      ? Math.clz32(rest) - BITS
      : 32 - BITS + Math.clz32(mixed(b ^ Math.imul(high, 0x27d4eb2f)));
  return ((zeros + 1) << BITS) | (high & (REGISTERS - 1));
}

function updateOfNumber(value: number): number {
  if (value !== value) return NULL_UPDATE;
  scratch.setFloat64(0, value + 0);
  return updateOf(scratch.getInt32(0), scratch.getInt32(4));
}

/** An integer hashes alike in f64 and i64 vectors. One that a double cannot represent is hashed by its 64 bits. */
function updateOfInteger(value: number | bigint): number {
  if (typeof value === 'number' || fitsDouble(value)) return updateOfNumber(Number(value));
  scratch.setBigUint64(0, BigInt.asUintN(64, value));
  return updateOf(scratch.getInt32(0), scratch.getInt32(4));
}

function updateOfString(input: StrVector, row: number): number {
  if (isNullString(input, row)) return NULL_UPDATE;
  const { bytes, offsets } = input;
  let a = 0x811c9dc5 | 0;
  let b = 0;
  for (let at = offsets[row]!, end = offsets[row + 1]!; at < end; at++) {
    a = Math.imul(a ^ bytes[at]!, 0x01000193);
    b = Math.imul(b + bytes[at]! + 1, 0x5bd1e995);
  }
  return updateOf(a, b);
}

/** Sets the `updates` of the rows `[from, to)`. */
function hashRows(input: Vector, from: number, to: number): void {
  const into = (updates = scratchInts(updates, to));
  switch (input.kind) {
    case 'f64':
      for (let row = from; row < to; row++) into[row] = updateOfNumber(input.data[row]!);
      return;
    case 'i64':
      for (let row = from; row < to; row++)
        into[row] = updateOfInteger(wideValue(input.data[row]!, input.unsigned));
      return;
    case 'str':
      for (let row = from; row < to; row++) into[row] = updateOfString(input, row);
  }
}

class HyperLogLog implements Aggregator {
  readonly #sketches: Sketch[] = [];
  #held = 0;

  grow(slots: number): void {
    while (this.#sketches.length < slots) this.#sketches.push(new Sketch());
  }

  add(slot: number, input: Vector, range: RowRange): void {
    inChunks(input, range, (chunk, from, to) => {
      hashRows(chunk, from, to);
      this.#update(slot, from, to, undefined);
    });
  }

  addRows(input: Vector, rows: RowSlots): boolean {
    hashRows(input, rows.from, rows.to);
    this.#updateRuns(rows, undefined);
    return true;
  }

  addCoded({ values, size, codes }: CodedColumn, rows: RowSlots): void {
    updates = scratchInts(updates, size);
    if (size <= rows.to - rows.from) hashRows(values, 0, size);
    // A filter has left fewer rows than the dictionary has values, so hash only the rows' values.
    else
      for (let row = rows.from; row < rows.to; row++)
        hashRows(values, codes[row]!, codes[row]! + 1);
    this.#updateRuns(rows, codes);
  }

  /** Takes each run of rows with one slot at once. */
  #updateRuns({ slots, from, to }: RowSlots, codes: Int32Array | undefined): void {
    for (let start = from; start < to;) {
      const slot = slots[start]!;
      let end = start + 1;
      while (end < to && slots[end] === slot) end++;
      this.#update(slot, start, end, codes);
      start = end;
    }
  }

  #update(slot: number, from: number, to: number, codes: Int32Array | undefined): void {
    const sketch = this.#sketches[slot]!;
    this.#held -= sketch.heldBytes;
    sketch.update(from, to, codes);
    this.#held += sketch.heldBytes;
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [
      stringVector(
        this.#sketches.slice(0, slots).map((sketch) => sketch.encode()),
        slots,
      ),
    ];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind !== 'str') return false;
    const sketch = this.#sketches[slot]!;
    this.#held -= sketch.heldBytes;
    sketch.merge(states.bytes.subarray(states.offsets[row], states.offsets[row + 1]));
    this.#held += sketch.heldBytes;
    return false;
  }

  hasResult(slot: number): boolean {
    return !this.#sketches[slot]!.isEmpty;
  }

  result(slots: number): Vector {
    const data = Float64Array.from(this.#sketches.slice(0, slots), (sketch) => sketch.estimate());
    return { kind: 'f64', data, nullCount: 0 };
  }

  heldBytes(): number {
    return this.#held;
  }
}

export const hyperloglog: FunctionDefinition = {
  name: 'hyperloglog',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: 0,
  carries: false,
  splits: 'no',
  doc: {
    usage: 'hyperloglog(column)',
    description: 'Approximate number of distinct values, usually within 1 %. Uses 16 KB per group.',
    statistics: 'none',
    example: 'select hyperloglog(a) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  create: () => new HyperLogLog(),
};
