import {
  type SqlType,
  TextSlots,
  f64Vector,
  isFloatType,
  type I64Vector,
  type Vector,
} from '@tdnode/common';
import { nullBits } from '../cursor/vectors.ts';
import { NO_SLOT, TidSlots } from '../tid-slots.ts';

/** In a list of slots, stands for NULL. */
export const NO_VALUE = -1;

const GROWTH = 1.25;
const MAX_EXACT = 2n ** 53n;

/** Maps tids to times. A table without an entry reads as NaN. */
export class TimesByTable {
  readonly slots = new TidSlots();
  /** By slot. */
  times: Float64Array = Float64Array.of(NaN);

  get byteSize(): number {
    return this.slots.byteSize + this.times.byteLength;
  }

  has(tid: number): boolean {
    return this.slots.of(tid) !== NO_SLOT;
  }

  of(tid: number): number {
    return this.times[this.slots.of(tid)]!;
  }

  /** Returns the table's slot. */
  set(tid: number, time: number): number {
    const slot = this.slots.add(tid);
    if (slot >= this.times.length)
      this.times = resized(this.times, Math.ceil(this.slots.end * GROWTH));
    this.times[slot] = time;
    return slot;
  }

  remove(tid: number): void {
    this.slots.remove(tid);
  }
}

/**
 * What is known of the newest value in one column, for some tables: either that value with its time,
 * or a time from which on all the table's rows have NULL.
 */
export class LatestColumn {
  /** The time of each value; NaN for a table that has only `nullSince`. */
  readonly valueTimes = new TimesByTable();
  /**
   * By slot: the numeric value, or `nullSince` for a table without a value. NaN for an integer
   * beyond ±2⁵³, which is in `#wide`.
   */
  #numbers: Float64Array = new Float64Array(0);
  #wide: BigInt64Array | undefined;
  #isUnsigned = false;
  readonly #texts: TextSlots | undefined;

  constructor(isString: boolean) {
    this.#texts = isString ? new TextSlots() : undefined;
  }

  get byteSize(): number {
    const others = (this.#wide?.byteLength ?? 0) + (this.#texts?.byteSize ?? 0);
    return this.valueTimes.byteSize + this.#numbers.byteLength + others;
  }

  /** For a slot without a value: the time from which all the table's rows are known to be NULL. */
  nullSince(slot: number): number {
    return this.#numbers[slot]!;
  }

  setNullSince(tid: number, time: number): void {
    const slot = this.#slotOf(tid, NaN);
    this.#numbers[slot] = time;
    this.#texts?.clear(slot);
  }

  /** Copies a row that is not NULL. */
  setValue(tid: number, time: number, vector: Vector, row: number): void {
    this.replaceValue(this.#slotOf(tid, time), time, vector, row);
  }

  /** Like `setValue`, for the slot of a table that is known. */
  replaceValue(slot: number, time: number, vector: Vector, row: number): void {
    this.valueTimes.times[slot] = time;
    if (vector.kind === 'f64') this.#numbers[slot] = vector.data[row]!;
    else if (vector.kind === 'str') this.#texts!.set(slot, vector, row);
    else this.#setInteger(slot, vector, row);
  }

  remove(tid: number): void {
    this.#texts?.clear(this.valueTimes.slots.of(tid));
    this.valueTimes.remove(tid);
  }

  /** Copies the values of the first `rows` of these slots. */
  values(slots: Int32Array, rows: number, type: SqlType): Vector {
    if (this.#texts !== undefined) return this.#texts.toVector(rows, slots);
    const numbers = this.#numbers;
    const data = new Float64Array(rows);
    for (let row = 0; row < rows; row++) {
      const slot = slots[row]!;
      const value = slot === NO_VALUE ? NaN : numbers[slot]!;
      if (value !== value && slot !== NO_VALUE) return this.#wideValues(slots, rows, type);
      data[row] = value;
    }
    return f64Vector(data);
  }

  #wideValues(slots: Int32Array, rows: number, type: SqlType): Vector {
    const unsigned = this.#isUnsigned;
    if (isFloatType(type)) return this.#roundedValues(slots, rows);
    const data = new BigInt64Array(rows).fill(nullBits(unsigned));
    for (let row = 0; row < rows; row++) {
      const slot = slots[row]!;
      if (slot === NO_VALUE) continue;
      const value = this.#numbers[slot]!;
      data[row] = value === value ? BigInt(value) : this.#wide![slot]!;
    }
    return { kind: 'i64', data, unsigned, nullCount: -1 };
  }

  /**
   * Converts the values to doubles, for a column that became DOUBLE after `#wide` got an integer.
   */
  #roundedValues(slots: Int32Array, rows: number): Vector {
    const valueAt = (slot: number): number => {
      if (slot === NO_VALUE) return NaN;
      if (!Number.isNaN(this.#numbers[slot])) return this.#numbers[slot]!;
      const bits = this.#wide![slot]!;
      return Number(this.#isUnsigned ? BigInt.asUintN(64, bits) : bits);
    };
    return f64Vector(Float64Array.from(slots.subarray(0, rows), valueAt));
  }

  #setInteger(slot: number, { data, unsigned }: I64Vector, row: number): void {
    const bits = data[row]!;
    // An unsigned value beyond 2⁶³ is negative as signed bits.
    const isExact = bits <= MAX_EXACT && bits >= (unsigned ? 0n : -MAX_EXACT);
    this.#numbers[slot] = isExact ? Number(bits) : NaN;
    if (isExact) return;
    if (this.#wide === undefined || slot >= this.#wide.length) {
      const wide = new BigInt64Array(this.#numbers.length);
      wide.set(this.#wide ?? []);
      this.#wide = wide;
    }
    this.#wide[slot] = bits;
    this.#isUnsigned = unsigned;
  }

  #slotOf(tid: number, time: number): number {
    const slot = this.valueTimes.set(tid, time);
    if (slot >= this.#numbers.length)
      this.#numbers = resized(this.#numbers, this.valueTimes.times.length);
    return slot;
  }
}

function resized(array: Float64Array, length: number): Float64Array {
  const larger = new Float64Array(length);
  larger.set(array);
  return larger;
}
