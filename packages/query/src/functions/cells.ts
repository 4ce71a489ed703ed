import { TextSlots, isStringType, isUnsignedType, isNullString } from '@tdnode/common';
import type { SqlType, TagValue, Vector } from '@tdnode/common';
import { grown } from './aggregator.ts';
import { NO_DOUBLES } from './short-arrays.ts';

const MIN_I64 = -(2n ** 63n);
/** Shorter strings are not counted, so that they cost no bookkeeping per block. */
const LONG_BYTES = 256;

/**
 * One value of any SQL type per slot, as selectors need. Numbers are in a Float64Array, the rare
 * 64-bit integers beyond ±2⁵³ also in a map, and strings are copied bytes.
 */
export class Cells {
  /** The size of the long strings. */
  heldBytes = 0;
  readonly #type: SqlType;
  #numbers = NO_DOUBLES;
  #wide: Map<number, bigint> | undefined;
  readonly #texts: TextSlots | undefined;

  constructor(type: SqlType) {
    this.#type = type;
    this.#texts = isStringType(type) ? new TextSlots() : undefined;
  }

  grow(slots: number): void {
    if (this.#texts === undefined) this.#numbers = grown(this.#numbers, slots, NaN);
  }

  /** The value of a numeric slot, exact; NaN for NULL. */
  number(slot: number): number | bigint {
    return this.#wide?.get(slot) ?? this.#numbers[slot]!;
  }

  /** The numbers of all slots, to read and write; undefined once any has been beyond ±2⁵³. */
  get exactNumbers(): Float64Array | undefined {
    return this.#wide === undefined ? this.#numbers : undefined;
  }

  setNumber(slot: number, value: number | bigint): void {
    if (typeof value === 'bigint') {
      if (fitsDouble(value)) return this.setNumber(slot, Number(value));
      this.#wide ??= new Map();
      this.#wide.set(slot, value);
      this.#numbers[slot] = Number(value);
      return;
    }
    this.#numbers[slot] = value;
    this.#wide?.delete(slot);
  }

  /** Copies row `row` of a vector of the cells' type. */
  set(slot: number, vector: Vector, row: number): void {
    switch (vector.kind) {
      case 'f64':
        return this.setNumber(slot, vector.data[row]!);
      case 'i64':
        return this.setNumber(slot, wideValue(vector.data[row]!, vector.unsigned));
      case 'str':
        this.heldBytes -= longBytes(this.#texts!.lengthOf(slot));
        this.#texts!.set(slot, vector, row);
        this.heldBytes += longBytes(this.#texts!.lengthOf(slot));
    }
  }

  /** Whether the slot's value is less than that of a row. Neither may be NULL. */
  isBelow(slot: number, vector: Vector, row: number): boolean {
    const value = valueOf(vector, row)!;
    return value instanceof Uint8Array
      ? Buffer.compare(this.#texts!.view(slot), value) < 0
      : this.number(slot) < value;
  }

  /** Slots `[0, slots)`, or the slots listed in `order`, as a vector. */
  toVector(slots: number, order?: Uint32Array): Vector {
    if (this.#texts !== undefined) return this.#texts.toVector(slots);
    if (this.#wide === undefined || this.#wide.size === 0) {
      return { kind: 'f64', data: this.#numbers.subarray(0, slots), nullCount: -1 };
    }
    const data = new BigInt64Array(slots);
    const unsigned = isUnsignedType(this.#type);
    const empty = unsigned ? -1n : MIN_I64;
    for (let slot = 0; slot < slots; slot++) {
      const value = this.number(order === undefined ? slot : order[slot]!);
      data[slot] = value !== value ? empty : BigInt(value);
    }
    return { kind: 'i64', data, unsigned, nullCount: -1 };
  }
}

function longBytes(length: number): number {
  return length < LONG_BYTES ? 0 : length;
}

const MAX_EXACT = 2n ** 53n;
const MIN_EXACT = -MAX_EXACT;

/** Whether an f64 vector may hold this integer. It may then arrive as a number or as a bigint. */
export function fitsDouble(value: bigint): boolean {
  return value >= MIN_EXACT && value <= MAX_EXACT;
}

/**
 * Converts a bound for f64 vectors. Their integers are within ±2⁵³, so a wider bound is equivalent
 * to infinity.
 */
export function asBound(bound: number | bigint): number {
  if (typeof bound === 'number' || fitsDouble(bound)) return Number(bound);
  return bound > 0n ? Infinity : -Infinity;
}

/** `a - b`. Integers of 64 bits are subtracted before they are rounded. */
export function difference(a: number | bigint, b: number | bigint): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const areIntegers = Number.isInteger(Number(a)) && Number.isInteger(Number(b));
  return areIntegers ? Number(BigInt(a) - BigInt(b)) : Number(a) - Number(b);
}

/** A value of an i64 vector as number, bigint, or NaN for NULL. */
export function wideValue(bits: bigint, unsigned: boolean): number | bigint {
  if (unsigned) return bits === -1n ? NaN : BigInt.asUintN(64, bits);
  return bits === MIN_I64 ? NaN : bits;
}

/** A string vector of copied values; undefined is NULL. */
export function stringVector(values: readonly (Uint8Array | undefined)[], rows: number): Vector {
  let length = 0;
  for (let i = 0; i < rows; i++) length += values[i]?.length ?? 0;
  const offsets = new Uint32Array(rows + 1);
  const bytes = new Uint8Array(length);
  const nulls = new Uint8Array((rows + 7) >> 3);
  let nullCount = 0;
  let at = 0;
  for (let i = 0; i < rows; i++) {
    const value = values[i];
    if (value === undefined) {
      nulls[i >> 3]! |= 1 << (i & 7);
      nullCount++;
    } else {
      bytes.set(value, at);
      at += value.length;
    }
    offsets[i + 1] = at;
  }
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}

/** Whether row `row` of any vector is NULL. */
export function isNull(vector: Vector, row: number): boolean {
  switch (vector.kind) {
    case 'f64': {
      const value = vector.data[row]!;
      return value !== value;
    }
    case 'i64':
      return vector.data[row] === (vector.unsigned ? -1n : MIN_I64);
    case 'str':
      return isNullString(vector, row);
  }
}

/**
 * Row `row` of any vector as a single value; a string is returned as a view. For group keys and
 * other cold paths.
 */
export function valueOf(vector: Vector, row: number): TagValue {
  if (isNull(vector, row)) return null;
  if (vector.kind === 'f64') return vector.data[row]!;
  if (vector.kind === 'str')
    return vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]);
  return vector.unsigned ? BigInt.asUintN(64, vector.data[row]!) : vector.data[row]!;
}
