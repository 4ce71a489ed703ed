/**
 * PostgreSQL's intervals, and their packed form: the length in whole days and remaining
 * microseconds, with 30 days to a month, and then the months and the days as they were given.
 */
import { isNullString, type TaosError, type Vector } from '@tdnode/common';
import { outOfRange } from './data-errors.ts';
import { roundToEven } from './round-to-even.ts';

export const US_PER_SECOND = 1e6;
export const US_PER_MINUTE = 60e6;
export const US_PER_HOUR = 3600e6;
export const US_PER_DAY = 86_400e6;
export const DAYS_PER_MONTH = 30;
export const SECONDS_PER_DAY = 86_400;
export const INTERVAL_BYTES = 18;

/** Where each number starts in the packed form. */
const [LENGTH_AT, REST_AT, MONTHS_AT, DAYS_AT] = [0, 5, 10, 14];
/** Added to the length, so that negative ones sort first. */
const LENGTH_BIAS = 2 ** 39;
const TWO_32 = 2 ** 32;

/** One interval. A loop reuses it for all rows. */
export class Interval {
  months = 0;
  days = 0;
  micros = 0;

  /** Whether the packed form holds it exactly. The microseconds reach 285 years. */
  get isInRange(): boolean {
    const { months, days, micros } = this;
    return (months | 0) === months && (days | 0) === days && Number.isSafeInteger(micros);
  }

  /** Its length in microseconds, by which intervals are compared. */
  get length(): number {
    return (this.months * DAYS_PER_MONTH + this.days) * US_PER_DAY + this.micros;
  }

  set(months: number, days: number, micros: number): this {
    this.months = months + 0;
    this.days = days + 0;
    this.micros = micros + 0;
    return this;
  }

  /** The fraction of a month becomes days, and that of a day becomes time. */
  setFractional(months: number, days: number, micros: number): this {
    const spareDays = toSixPlaces((months % 1) * DAYS_PER_MONTH);
    const spareSeconds = toSixPlaces(((days % 1) + (spareDays % 1)) * SECONDS_PER_DAY);
    return this.set(
      Math.trunc(months),
      Math.trunc(days) + Math.trunc(spareDays) + Math.trunc(spareSeconds / SECONDS_PER_DAY),
      roundToEven(micros + (spareSeconds % SECONDS_PER_DAY) * US_PER_SECOND),
    );
  }

  /** What makes the error for its present value, which is not in range. */
  overflow(): () => TaosError {
    const { months, days, micros } = this;
    return () => outOfRange(`${months} months ${days} days ${micros} microseconds`, 'interval');
  }

  /** Takes the value of a row; false if that is NULL. */
  load(vector: Vector, row: number): boolean {
    if (vector.kind !== 'str' || isNullString(vector, row)) return false;
    this.unpack(vector.bytes, vector.offsets[row]);
    return true;
  }

  unpack(bytes: Uint8Array, at = 0): this {
    const months = int32At(bytes, at + MONTHS_AT);
    const days = int32At(bytes, at + DAYS_AT);
    const length = uint40At(bytes, at + LENGTH_AT) - LENGTH_BIAS;
    const daysInMicros = length - months * DAYS_PER_MONTH - days;
    return this.set(months, days, daysInMicros * US_PER_DAY + uint40At(bytes, at + REST_AT));
  }

  /** It must be in range. */
  pack(bytes = new Uint8Array(INTERVAL_BYTES), at = 0): Uint8Array {
    const { months, days, micros } = this;
    const daysInMicros = Math.floor(micros / US_PER_DAY);
    const rest = micros - daysInMicros * US_PER_DAY;
    const length = months * DAYS_PER_MONTH + days + daysInMicros;
    putUint40(bytes, at + LENGTH_AT, length + LENGTH_BIAS);
    putUint40(bytes, at + REST_AT, rest);
    putInt32(bytes, at + MONTHS_AT, months);
    putInt32(bytes, at + DAYS_AT, days);
    return bytes;
  }
}

function toSixPlaces(value: number): number {
  return roundToEven(value * 1e6) / 1e6;
}

function int32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

function uint40At(bytes: Uint8Array, at: number): number {
  return bytes[at]! * TWO_32 + (int32At(bytes, at + 1) >>> 0);
}

function putInt32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 24;
  bytes[at + 1] = value >> 16;
  bytes[at + 2] = value >> 8;
  bytes[at + 3] = value;
}

function putUint40(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = Math.floor(value / TWO_32);
  putInt32(bytes, at + 1, value | 0);
}
