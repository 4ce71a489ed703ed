/**
 * A 64-bit running hash of logical values. It detects accidental differences and is not cryptographic.
 *
 * The result depends only on the sequence of values: not on how they are split into vectors, nor on
 * whether an integer arrives as a double or as 64 bits. Releases compare their hashes, so it must
 * not change.
 */
import type { TagValue } from '../types/schema.ts';
import { isNullString, type I64Vector, type StrVector, type Vector } from './vector.ts';

const TWO_32 = 2 ** 32;
const SIGN_BIT = -(2 ** 31);
/** Marks a NULL. As the high word of a double it denotes a NaN, so it collides with no number. */
const NULL_WORD = -1;

const double = new Float64Array(1);
const doubleWords = new Int32Array(double.buffer);

/** Hashes the values that are added to it, in order. */
export class ValueHash {
  readonly #state = new Int32Array(2);

  /** The hash so far. */
  get value(): bigint {
    return (BigInt(this.#state[0]! >>> 0) << 32n) | BigInt(this.#state[1]! >>> 0);
  }

  reset(): void {
    this.#state.fill(0);
  }

  /** Adds a number; NaN is NULL, and -0 equals 0. */
  addNumber(value: number): void {
    if (value !== value) return this.#mix(0, NULL_WORD);
    double[0] = value + 0;
    this.#mix(doubleWords[0]!, doubleWords[1]!);
  }

  /** Adds `bytes[from, to)` as one string. */
  addBytes(bytes: Uint8Array, from = 0, to = bytes.length): void {
    this.#mix(to - from, 0);
    let at = from;
    for (; at + 4 <= to; at += 4)
      this.#mix(bytes[at]! | (bytes[at + 1]! << 8), bytes[at + 2]! | (bytes[at + 3]! << 8));
    for (; at < to; at++) this.#mix(bytes[at]!, 0);
  }

  /** Adds a tag's value. */
  addTag(value: TagValue): void {
    if (value === null) this.addNumber(NaN);
    else if (typeof value === 'number') this.addNumber(value);
    else if (typeof value !== 'bigint') this.addBytes(value);
    else this.#addInteger(Number(value >> 32n), Number(BigInt.asUintN(32, value)));
  }

  /** Adds the first `rows` values of a vector. */
  addVector(vector: Vector, rows: number): void {
    if (vector.kind === 'f64') this.addNumbers(vector.data, rows);
    else if (vector.kind === 'i64') this.#addIntegers(vector, rows);
    else this.#addStrings(vector, rows);
  }

  /** Adds the first `count` numbers. */
  addNumbers(values: Float64Array, count: number): void {
    for (let i = 0; i < count; i++) this.addNumber(values[i]!);
  }

  /** Adds another hash as a value. */
  addHash(other: ValueHash): void {
    this.#mix(other.#state[0]!, other.#state[1]!);
  }

  /** Adds another hash as a set member: the order of these calls does not matter. */
  addMember(member: ValueHash): void {
    member.#mix(0, 0);
    this.#state[0]! += member.#state[0]!;
    this.#state[1]! += member.#state[1]!;
  }

  #addIntegers({ data, unsigned }: I64Vector, rows: number): void {
    const words = new Int32Array(data.buffer, data.byteOffset, rows * 2);
    for (let i = 0; i < words.length; i += 2) {
      const low = words[i]!;
      const high = words[i + 1]!;
      const isNull = unsigned ? low === -1 && high === -1 : low === 0 && high === SIGN_BIT;
      if (isNull) this.addNumber(NaN);
      else this.#addInteger(unsigned ? high >>> 0 : high, low >>> 0);
    }
  }

  /** Adds `high` × 2³² + `low` as the nearest double, followed by the rounding error if there is one. */
  #addInteger(high: number, low: number): void {
    const nearest = high * TWO_32 + low;
    const error = high * TWO_32 - nearest + low;
    this.addNumber(nearest);
    if (error !== 0) this.#mix(error, NULL_WORD);
  }

  #addStrings(vector: StrVector, rows: number): void {
    const { bytes, offsets } = vector;
    for (let row = 0; row < rows; row++) {
      if (isNullString(vector, row)) this.addNumber(NaN);
      else this.addBytes(bytes, offsets[row], offsets[row + 1]);
    }
  }

  /** A bijection of the state for any input, so one changed value always changes the result. */
  #mix(low: number, high: number): void {
    const state = this.#state;
    let a = Math.imul((state[0]! ^ low) + 0x7f4a7c15, 0x85ebca6b);
    a ^= a >>> 15;
    let b = Math.imul((state[1]! ^ high) + a, 0xc2b2ae35);
    b ^= b >>> 13;
    state[0] = a + Math.imul(b, 0x9e3779b1);
    state[1] = b;
  }
}
