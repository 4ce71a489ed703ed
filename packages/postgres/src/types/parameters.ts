/** Checks the values that a client sends, and converts them to `Parameter`s. */
import {
  postgresTypeByOid,
  postgresTypes,
  type PostgresType,
  type PostgresTypeName,
} from '@tdnode/common';
import { readBoolean } from '@tdnode/query';
import { OPEN_TYPE, type Parameter } from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { strictText } from '../wire/message-body.ts';
import { binaryArrayItems, textArrayItems } from './arrays.ts';
import { USUAL_TIME, intervalOfBinary, timeOfMicros, timeOfText } from './times.ts';
import type { Format } from './value-encoder.ts';

/** Both functions return a parameter's text, or undefined if the input is invalid. */
interface Decoder {
  readonly type: Exclude<Parameter['type'], 'null' | 'array'>;
  text(text: string): string | undefined;
  /** The length has been checked if the type fixes it. */
  binary(bytes: Buffer): string | undefined;
}

const NULL: Parameter = { type: 'null' };
const UNKNOWN_OID = 705;
const INTEGER = /^[+-]?\d+$/;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const US_PER_DAY = 86_400_000_000n;

const text: Decoder = { type: 'text', text: (value) => value, binary: textOf };

const decoders: { readonly [N in PostgresTypeName]: Decoder } = {
  bool: {
    type: 'bool',
    text(value) {
      const truth = readBoolean(value);
      return truth === undefined ? undefined : truth ? 't' : 'f';
    },
    binary: (bytes) => (bytes[0] === 0 ? 'f' : 't'),
  },
  bytea: { type: 'bytes', text: byteaOfText, binary: (bytes) => `\\x${bytes.toString('hex')}` },
  int2: integer('int2', (bytes) => bytes.readInt16BE()),
  int4: integer('int4', (bytes) => bytes.readInt32BE()),
  int8: integer('int8', (bytes) => bytes.readBigInt64BE()),
  oid: integer('oid', (bytes) => bytes.readUInt32BE()),
  float4: {
    type: 'float',
    text: (value) => floatOfText(value, 'float4'),
    binary: (bytes) => floatText(bytes.readFloatBE()),
  },
  float8: {
    type: 'float',
    text: (value) => floatOfText(value, 'float8'),
    binary: (bytes) => floatText(bytes.readDoubleBE()),
  },
  numeric: { type: 'float', text: numericOfText, binary: numericOfBinary },
  date: {
    type: 'timestamp',
    text: (value) => timeOfText(value, 'date'),
    binary: (bytes) => timeOfMicros(BigInt(bytes.readInt32BE()) * US_PER_DAY),
  },
  timestamp: {
    type: 'timestamp',
    text: (value) => timeOfText(value, 'timestamp'),
    binary: (bytes) => timeOfMicros(bytes.readBigInt64BE()),
  },
  timestamptz: {
    type: 'timestamp',
    text: (value) => timeOfText(value, 'timestamptz'),
    binary: (bytes) => `${timeOfMicros(bytes.readBigInt64BE())}+00`,
  },
  // The binder checks the text of these two, like that of a literal.
  time: {
    ...text,
    type: 'time',
    binary: (bytes) => timeOfMicros(bytes.readBigInt64BE()).split(' ')[1],
  },
  interval: { ...text, type: 'interval', binary: intervalOfBinary },
  uuid: { type: 'text', text: uuidOf, binary: (bytes) => uuidOf(bytes.toString('hex')) },
  jsonb: { ...text, binary: (bytes) => (bytes[0] === 1 ? textOf(bytes.subarray(1)) : undefined) },
  json: text,
  char: text,
  name: text,
  text,
  bpchar: text,
  varchar: text,
};

/** The type that a Parse message gives a parameter. It has two ways to leave it open. */
export function declaredType(oid: number): number {
  return oid === UNKNOWN_OID ? OPEN_TYPE : oid;
}

/** Decodes one value. Throws PostgresError. */
export function decodeParameter(oid: number, format: Format, bytes: Buffer | null): Parameter {
  if (bytes === null) return nullOf(oid);
  if (oid === OPEN_TYPE) return { type: 'unknown', text: textOf(bytes) };
  const type = requireType(oid);
  if (oid === type.oid) return decodeValue(type, format === 'text' ? textOf(bytes) : bytes);
  const items = format === 'text' ? textArrayItems(textOf(bytes)) : binaryArrayItems(bytes, type);
  return {
    type: 'array',
    items: items.map((item) => (item === null ? nullOf(type.oid) : decodeValue(type, item))),
  };
}

/**
 * Decodes a value whose type the client has left open. Text that is no value of the inferred type
 * may be one of TDnode's own forms, such as ticks for a time, so it is read like a string literal.
 */
export function decodeInferred(oid: number, format: Format, bytes: Buffer | null): Parameter {
  const type = postgresTypeByOid(oid);
  if (bytes === null || type?.oid !== oid) return decodeParameter(oid, format, bytes);
  const decoder = decoders[type.name];
  if (decoder === text) return decodeParameter(OPEN_TYPE, format, bytes);
  if (format === 'binary') return decodeValue(type, bytes);
  const written = textOf(bytes);
  const isUsual = type.name === 'timestamptz' && USUAL_TIME.test(written);
  const decoded = isUsual ? written : decoder.text(written);
  return decoded === undefined
    ? { type: 'unknown', text: written }
    : parameterOf(type.name, decoded);
}

function nullOf(oid: number): Parameter {
  const type = postgresTypeByOid(oid);
  if (type?.oid !== oid) return NULL;
  return { type: 'null', of: decoders[type.name].type, sentAs: type.name };
}

/** The type, or that of an array's items. Throws PostgresError if it is not supported. */
export function requireType(oid: number): PostgresType {
  const type = postgresTypeByOid(oid);
  if (type !== undefined) return type;
  throw new PostgresError(
    SqlState.featureNotSupported,
    `the type with oid ${oid} is not supported: send the value as text`,
  );
}

function decodeValue({ name, sqlName, length }: PostgresType, value: string | Buffer): Parameter {
  const decoder = decoders[name];
  let result: string | undefined;
  if (typeof value === 'string') result = decoder.text(value);
  else if (length < 0 || decoder === text || value.length === length)
    result = decoder.binary(value);
  if (result === undefined)
    throw typeof value === 'string'
      ? new PostgresError(
          SqlState.invalidTextRepresentation,
          `invalid input syntax for type ${sqlName}: "${value}"`,
        )
      : new PostgresError(
          SqlState.invalidBinaryRepresentation,
          `invalid binary data for type ${sqlName}: ${value.length} bytes, \\x${value.toString('hex', 0, 32)}`,
        );
  return parameterOf(name, result);
}

function parameterOf(name: PostgresTypeName, decoded: string): Parameter {
  // A double would round an unsigned 64-bit integer, for which clients have no other type.
  const isInteger = name === 'numeric' && wholeNumber(decoded) !== undefined;
  return { type: isInteger ? 'integer' : decoders[name].type, text: decoded, sentAs: name };
}

function textOf(bytes: Buffer): string {
  const value = strictText(bytes);
  if (!value.includes('\0')) return value;
  throw new PostgresError(
    SqlState.characterNotInRepertoire,
    'invalid byte sequence for encoding "UTF8": 0x00',
  );
}

function integer(name: PostgresTypeName, read: (bytes: Buffer) => number | bigint): Decoder {
  const count = 2n ** BigInt(postgresTypes[name].length * 8);
  const min = name === 'oid' ? 0n : -count / 2n;
  return {
    type: 'integer',
    text(value) {
      if (!INTEGER.test(value.trim())) return undefined;
      const number = wholeNumber(value.trim());
      if (number === undefined || number < min || number >= min + count)
        throw outOfRange(value, name);
      return String(number);
    },
    binary: (bytes) => String(read(bytes)),
  };
}

/** The value of a text that is a signed or unsigned 64-bit integer. */
function wholeNumber(value: string): bigint | undefined {
  if (!INTEGER.test(value) || Math.abs(Number(value)) > 2 ** 64) return undefined;
  const number = BigInt(value);
  return number >= -(2n ** 63n) && number < 2n ** 64n ? number : undefined;
}

function floatText(value: number): string {
  return Object.is(value, -0) ? '-0' : String(value);
}

function floatOfText(value: string, name: 'float4' | 'float8'): string | undefined {
  const word = value.trim();
  if (/^nan$/i.test(word)) return 'NaN';
  if (/^[+-]?inf(?:inity)?$/i.test(word)) return word[0] === '-' ? '-Infinity' : 'Infinity';
  if (!DECIMAL.test(word)) return undefined;
  const number = name === 'float4' ? nearestSingle(word) : Number(word);
  if (!Number.isFinite(number) || (number === 0 && /^[+-]?[0.]*[1-9]/.test(word)))
    throw outOfRange(value, name);
  return floatText(number);
}

/** The nearest double can be halfway between two singles although the decimal is not. */
function nearestSingle(decimal: string): number {
  const double = Number(decimal);
  const single = Math.fround(double);
  const other = 2 * double - single;
  if (single === double || !Number.isFinite(single) || Math.fround(other) !== other) return single;
  const digitsOf = (value: string): string =>
    value.replaceAll(/^[-+0.]+|\.|e.*/gi, '').replace(/(?<!0)0+$/, '');
  // oxlint-disable-next-line number-arg-out-of-range -- the limit has been 100 since ES2018
  const [given, halfway] = [digitsOf(decimal), digitsOf(double.toExponential(100))];
  return given !== halfway && given > halfway === Math.abs(other) > Math.abs(single)
    ? other
    : single;
}

/** A 64-bit integer stays exact. Any other number becomes the nearest double, and looks like one. */
function numericOfText(value: string): string | undefined {
  const word = value.trim();
  const whole = wholeNumber(word.replace(/\.0*$/, ''));
  const keepsPoint = word.includes('.') && Number.isSafeInteger(Number(word));
  if (whole !== undefined && !keepsPoint) return String(whole);
  const nearest = floatOfText(word, 'float8');
  return nearest !== undefined && INTEGER.test(nearest) ? `${nearest}.0` : nearest;
}

const NUMERIC_NEGATIVE = 0x4000;
const NUMERIC_SPECIALS: Readonly<Record<number, string>> = {
  0xc000: 'NaN',
  0xd000: 'Infinity',
  0xf000: '-Infinity',
};

/** The format is a count, the first digit's weight, a sign, a scale, and digits in base 10,000. */
function numericOfBinary(bytes: Buffer): string | undefined {
  if (bytes.length < 8 || bytes.length !== 8 + bytes.readUInt16BE(0) * 2) return undefined;
  const sign = bytes.readUInt16BE(4);
  if (sign !== 0 && sign !== NUMERIC_NEGATIVE) return NUMERIC_SPECIALS[sign];
  let digits = sign === 0 ? '0' : '-0';
  for (let at = 8; at < bytes.length; at += 2) {
    const digit = bytes.readUInt16BE(at);
    if (digit > 9999) return undefined;
    digits += String(digit).padStart(4, '0');
  }
  const exponent = (bytes.readInt16BE(2) + 1 - bytes.readUInt16BE(0)) * 4;
  if (exponent < 0 || exponent > 20) return numericOfText(`${digits}e${exponent}`);
  return numericOfText(digits + '0'.repeat(exponent) + (bytes.readUInt16BE(6) > 0 ? '.0' : ''));
}

/** Reads the hex format, `\x00ff`, and the escape format, `a\\\377`. */
export function byteaOfText(value: string): string | undefined {
  if (value.startsWith('\\x')) {
    const hex = value.slice(2).replaceAll(/\s/g, '').toLowerCase();
    return hex.length % 2 === 0 && !/[^\da-f]/.test(hex) ? `\\x${hex}` : undefined;
  }
  const bytes = Buffer.from(value);
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    if (bytes[at] !== 0x5c || bytes[++at] === 0x5c) {
      bytes[length++] = bytes[at]!;
      continue;
    }
    const octal = bytes.toString('latin1', at, at + 3);
    if (!/^[0-3][0-7]{2}$/.test(octal)) return undefined;
    bytes[length++] = Number.parseInt(octal, 8);
    at += 2;
  }
  return `\\x${bytes.toString('hex', 0, length)}`;
}

function uuidOf(value: string): string | undefined {
  const parts = /^([\da-f]{8})-?([\da-f]{4})-?([\da-f]{4})-?([\da-f]{4})-?([\da-f]{12})$/i.exec(
    value,
  );
  return parts?.slice(1).join('-').toLowerCase();
}

function outOfRange(value: string, name: PostgresTypeName): PostgresError {
  return new PostgresError(
    SqlState.numericValueOutOfRange,
    `value "${value}" is out of range for type ${postgresTypes[name].sqlName}`,
  );
}
