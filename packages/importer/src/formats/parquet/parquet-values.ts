/** Writes the values of each Parquet type as exact text. */
import { shortestFloat, varbinaryText } from '@tdnode/common';
import { isSameCell, type ParquetColumn } from '@tdnode/parquet';
import type { DeclaredType } from '../../values/column-profile.ts';
import { clockField, dateField } from '../../values/time-fields.ts';

/** How the values of one column are read. */
export interface ValueReader {
  /** `text` becomes `bytes` at the first value that is not text. */
  type: DeclaredType;
  fieldOf(value: unknown): string;
}

const UNIT_DIGITS = { MILLIS: 3, MICROS: 6, NANOS: 9 } as const;
const SECONDS_PER_DAY = 86_400n;
/** Those of a decimal of 256 bits, the widest in use. */
const MAX_DECIMAL_DIGITS = 76;
const MAX_DECIMAL_BYTES = 32;

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const encoder = new TextEncoder();

/** What a column is, if a table has no type for it. */
export function unsupportedKind({ path: [, ...fields] }: ParquetColumn): string | undefined {
  for (const { element } of fields) {
    const annotation = element.logical_type?.type ?? element.converted_type;
    if (element.repetition_type === 'REPEATED') return 'a list or a map';
    if (annotation === 'VARIANT') return 'a variant';
    if (annotation === 'INTERVAL' || element.converted_type === 'INTERVAL') return 'an interval';
  }
  return undefined;
}

/** Older writers give only a converted type, which the logical type has replaced. */
export function valueReader({ element }: ParquetColumn): ValueReader {
  const { type, logical_type: logical, converted_type: converted } = element;
  if (logical?.type === 'TIMESTAMP')
    return timestamps(UNIT_DIGITS[logical.unit], logical.isAdjustedToUTC);
  if (logical?.type === 'TIME') return timesOfDay(UNIT_DIGITS[logical.unit]);
  if (logical?.type === 'DECIMAL') return decimals(logical.scale);
  const annotation = logical?.type ?? converted;
  if (annotation === 'TIMESTAMP_MILLIS') return timestamps(UNIT_DIGITS.MILLIS, true);
  if (annotation === 'TIMESTAMP_MICROS') return timestamps(UNIT_DIGITS.MICROS, true);
  if (annotation === 'TIME_MILLIS') return timesOfDay(UNIT_DIGITS.MILLIS);
  if (annotation === 'TIME_MICROS') return timesOfDay(UNIT_DIGITS.MICROS);
  if (annotation === 'DECIMAL') return decimals(element.scale ?? 0);
  if (annotation === 'DATE')
    return { type: 'timestamp', fieldOf: (days) => dateField(days as number) };
  if (annotation === 'UUID') return { type: 'text', fieldOf: String };
  if (annotation === 'FLOAT16' || type === 'FLOAT') return floats('float', shortestFloat);
  if (type === 'DOUBLE') return floats('double', String);
  // The timestamp of Spark and Hive.
  if (type === 'INT96') return timestamps(UNIT_DIGITS.NANOS, true);
  if (type === 'BOOLEAN') return { type: 'bool', fieldOf: String };
  if (type === 'INT32' || type === 'INT64') return { type: 'integer', fieldOf: String };
  return strings(annotation !== undefined);
}

function timestamps(digits: number, isUtc: boolean): ValueReader {
  const perDay = SECONDS_PER_DAY * 10n ** BigInt(digits);
  return {
    type: 'timestamp',
    fieldOf(value) {
      const ticks = value as bigint;
      const sinceMidnight = ((ticks % perDay) + perDay) % perDay;
      const date = dateField(Number((ticks - sinceMidnight) / perDay));
      // pandas stores dates this way, and another column may have their time of day.
      if (sinceMidnight === 0n && !isUtc) return date;
      return `${date} ${clockField(Number(sinceMidnight), digits)}${isUtc ? 'Z' : ''}`;
    },
  };
}

function timesOfDay(digits: number): ValueReader {
  return { type: 'text', fieldOf: (ticks) => clockField(Number(ticks), digits) };
}

function floats(type: DeclaredType, shortest: (value: number) => string): ValueReader {
  return {
    type,
    fieldOf: (value) => (Object.is(value, -0) ? '-0.0' : shortest(value as number)),
  };
}

function decimals(scale: number): ValueReader {
  if (scale < 0 || scale > MAX_DECIMAL_DIGITS) throw new Error(`a decimal has the scale ${scale}`);
  return {
    type: scale === 0 ? 'integer' : 'decimal',
    fieldOf(value) {
      const unscaled =
        value instanceof Uint8Array ? bigEndian(value) : BigInt(value as number | bigint);
      if (scale === 0) return String(unscaled);
      const sign = unscaled < 0n ? '-' : '';
      const digits = String(unscaled)
        .slice(sign.length)
        .padStart(scale + 1, '0');
      return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
    },
  };
}

function bigEndian(bytes: Uint8Array): bigint {
  if (bytes.length > MAX_DECIMAL_BYTES) throw new Error(`a decimal has ${bytes.length} bytes`);
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return BigInt.asIntN(bytes.length * 8, value);
}

/** Some writers do not declare their strings, so the values decide. Other bytes are written as for VARBINARY. */
function strings(isDeclared: boolean): ValueReader {
  return {
    type: 'text',
    fieldOf(value) {
      const bytes = value as Uint8Array;
      const text = decoder.decode(bytes);
      // VARBINARY would read the text `\x41` as one byte.
      const isBinary = !isDeclared && (text.includes('\0') || text.startsWith('\\x'));
      const isValid = !text.includes('\ufffd') || isSameCell(encoder.encode(text), bytes);
      if (isValid && !isBinary) return text;
      this.type = 'bytes';
      return varbinaryText(bytes);
    },
  };
}
