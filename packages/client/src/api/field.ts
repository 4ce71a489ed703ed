import { isDate, isUint8Array } from 'node:util/types';
import {
  SqlType,
  declaredType,
  integerRangeOf,
  isStringType,
  isWideType,
  jsonTagOf,
  parseNanoseconds,
  tickScaler,
  type IntegerRange,
  type Precision,
  type TagValue,
  type TickScaler,
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { mistakenUnitOf } from '@tdnode/sql';
import { invalidCall, shown } from './errors.ts';
import { isJsonObject, printJson } from './json.ts';

const NS_PER_MS = 1_000_000n;
/** The most UTF-8 bytes that one unit of a string's length takes. */
const MAX_BYTES_PER_UNIT = 3;

/**
 * A column or tag that a writer fills. It converts a program's values, and refuses those that it
 * would have to change. The server checks them too, but by then their `write` has returned.
 */
export class Field {
  readonly name: string;
  readonly type: SqlType;
  /** The vector in which its values are sent. */
  readonly kind: Vector['kind'];
  readonly bytes: number;
  readonly #precision: Precision;
  readonly #range: IntegerRange | undefined;
  readonly #ticksOfNanoseconds: TickScaler;
  readonly #zone: TimeZone;

  constructor({ name, type, bytes }: ResultColumn, precision: Precision, zone: TimeZone) {
    this.name = name;
    this.type = type;
    if (isStringType(type)) this.kind = 'str';
    else if (type === SqlType.TIMESTAMP && precision === 'ms') this.kind = 'f64';
    else this.kind = isWideType(type) ? 'i64' : 'f64';

    this.bytes = bytes;
    this.#precision = precision;
    this.#range = integerRangeOf(type);
    this.#ticksOfNanoseconds = tickScaler('ns', precision);
    this.#zone = zone;
  }

  /** For the kind `f64`. */
  toNumber(value: unknown): number {
    const number = typeof value === 'number' ? value : this.#otherToNumber(value);
    const range = this.#range;
    const isHeld =
      range === undefined
        ? !Number.isNaN(number)
        : Number.isSafeInteger(number) && range.includes(number);
    if (isHeld) return number;
    throw this.#misfit(value);
  }

  /** For the kind `i64`. */
  toBigInt(value: unknown): bigint {
    const integer = this.#integerOf(value);
    const isTimeAsNumber = this.type === SqlType.TIMESTAMP && typeof value === 'number';
    const mistake = isTimeAsNumber ? mistakenUnitOf(value, this.#precision) : undefined;
    if (mistake !== undefined) throw this.#misfit(value, mistake);
    if (this.#range!.includesBigInt(integer)) return integer;
    throw this.#misfit(value);
  }

  /** For the kind `str`. Bytes are copied, since the program may reuse them. */
  toText(value: unknown): string | Buffer {
    if (typeof value !== 'string' && !isUint8Array(value)) throw this.#misfit(value);
    const text = typeof value === 'string' ? value : Buffer.from(value);
    if (text.length * MAX_BYTES_PER_UNIT <= this.bytes) return text;
    const length =
      this.type === SqlType.NCHAR ? [...text.toString()].length : Buffer.byteLength(text);
    if (length <= this.bytes) return text;
    throw this.#misfit(value, `its length is ${length}`);
  }

  /** For a tag of any kind. */
  toTag(value: unknown): TagValue {
    if (this.kind === 'f64') return this.toNumber(value);
    if (this.kind === 'i64') return this.toBigInt(value);
    if (this.type !== SqlType.JSON) return Buffer.from(this.toText(value));
    const text = isJsonObject(value) ? printJson(value) : value;
    if (typeof text !== 'string') throw this.#misfit(value);
    const json = jsonTagOf(Buffer.from(text));
    if (json.reason !== undefined) throw this.#misfit(value, json.reason);
    return json.value;
  }

  #otherToNumber(value: unknown): number {
    if (this.type === SqlType.BOOL && typeof value === 'boolean') return Number(value);
    if (this.type === SqlType.TIMESTAMP && value instanceof Date) return value.getTime();
    const number = Number(this.#integerOf(value));
    if (Number.isSafeInteger(number)) return number;
    throw this.#misfit(value);
  }

  #integerOf(value: unknown): bigint {
    if (typeof value === 'bigint') return value;
    if (Number.isSafeInteger(value)) return BigInt(value as number);
    if (Number.isInteger(value)) throw this.#misfit(value, 'it may be rounded, so pass a bigint');
    const ns = this.type === SqlType.TIMESTAMP ? this.#nanosecondsOf(value) : undefined;
    if (ns === undefined) throw this.#misfit(value);
    const ticks = this.#ticksOfNanoseconds(ns);
    if (ticks !== undefined) return ticks;
    throw this.#misfit(value, "it is finer than the database's precision");
  }

  #nanosecondsOf(value: unknown): bigint | undefined {
    if (typeof value === 'string') return parseNanoseconds(value, this.#zone);
    if (!isDate(value) || Number.isNaN(value.getTime())) return undefined;
    return BigInt(value.getTime()) * NS_PER_MS;
  }

  #misfit(value: unknown, reason?: string): Error {
    const type = declaredType({ type: this.type, bytes: this.bytes });
    const detail = `"${this.name}" is ${type} and cannot hold ${shown(value)}`;
    return invalidCall(reason === undefined ? detail : `${detail}: ${reason}`);
  }
}
