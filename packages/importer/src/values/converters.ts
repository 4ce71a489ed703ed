/** Converts fields to the values of their column, exactly or not at all. */
import { utf8Length, INVALID_HEX, jsonTagOf, varbinaryOf } from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { StoredAs } from '../read/record-reader.ts';

/** A value for a table. A time is ticks since 1970, a BOOL is 0 or 1, and a bigint is beyond ±2⁵³. */
export type Value = null | number | bigint | string | Uint8Array;

/** A field cannot be converted. Returned rather than thrown: a file may have millions. */
export interface BadValue {
  readonly reason: string;
}

/** Whether a conversion has failed. */
export function isBad(result: Value | BadValue): result is BadValue {
  return typeof result === 'object' && result !== null && 'reason' in result;
}

/** The converter of one column. */
export interface Converter {
  convert(field: string, storedAs?: StoredAs): Value | BadValue;
  /** Values that were stored with less detail than the file has. */
  readonly reduced?: number;
  /** What became of those, as in `rounded to FLOAT`. */
  readonly reduction?: string;
  /** Words such as `n/a` that became NULL. */
  readonly missing?: number;
  /** Local times that a change of clocks repeats or skips. */
  readonly atClockChange?: number;
}

/** An integer as a `Value`. */
export function narrowed(integer: bigint): number | bigint {
  const value = Number(integer);
  return Number.isSafeInteger(value) ? value : integer;
}

/** For BINARY, whose width is in bytes, and NCHAR, whose width is in characters. */
export function stringConverter(type: 'binary' | 'nchar', width: number): Converter {
  return {
    convert(field) {
      if (field.length * 3 > width) {
        const length = type === 'binary' ? utf8Length(field) : Array.from(field).length;
        const unit = type === 'binary' ? 'bytes' : 'characters';
        if (length > width)
          return {
            reason: `${shown(field)} has ${length} ${unit}, too many for ${type}(${width})`,
          };
      }
      return field;
    },
  };
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** For VARBINARY: `\x` and hexadecimal digits, or text. */
export function varbinaryConverter(width: number): Converter {
  return {
    convert(field) {
      const bytes = varbinaryOf(encoder.encode(field));
      if (bytes === undefined) return { reason: `${shown(field)} is ${INVALID_HEX}` };
      if (bytes.length <= width) return bytes;
      return {
        reason: `${shown(field)} has ${bytes.length} bytes, too many for varbinary(${width})`,
      };
    },
  };
}

/** For a JSON tag. Equal objects give equal text. */
export const jsonConverter: Converter = {
  convert(field) {
    const json = jsonTagOf(encoder.encode(field));
    if (json.reason !== undefined) return { reason: `${shown(field)}: ${json.reason}` };
    return json.value === null ? null : decoder.decode(json.value);
  },
};
