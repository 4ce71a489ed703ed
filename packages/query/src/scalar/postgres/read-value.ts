/** Reads strings as PostgreSQL's types do, for literals and for casts of columns alike. */
import {
  SqlType,
  type TaosError,
  isFloatType,
  postgresTypeOf,
  type LogicalType,
  type StrVector,
  type TagValue,
} from '@tdnode/common';
import { ColumnBuilder } from '../../column-builder.ts';
import { valueOf } from '../../functions/cells.ts';
import { infinityOf, plainDecimal } from '../cast.ts';
import { literalText } from '../literals.ts';
import type { ScalarFunction, ValueType } from '../scalar-function.ts';
import { integerIn } from './checked-arithmetic.ts';
import { invalidInput, invalidTime, outOfRange } from '../../types/data-errors.ts';
import { INTERNAL } from './internal.ts';
import { readInterval } from './read-interval.ts';
import { readClock, readTime, type TimeKind, type TimeSettings } from './read-time.ts';

/** A value, or what makes the error for it. */
type Reading = TagValue | (() => TaosError);

const POINT = 46;
const INTEGER = /^[+-]?\d{1,40}$/;
const DECIMAL = /^[+-]?(\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

/** The value of a string in a type that is not text. Throws TaosError. */
export function readValue(text: string, type: ValueType, settings: TimeSettings): TagValue {
  const reading = read(text, type, settings);
  if (typeof reading === 'function') throw reading();
  return reading;
}

/** Reads a boolean, or any unique prefix of its words. */
export function readBoolean(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (/^(?:t|tr|true?|y|yes?|on|1)$/.test(word)) return true;
  return /^(?:f|fal?|false?|no?|off?|0)$/.test(word) ? false : undefined;
}

export function isIntegerText(text: string): boolean {
  return INTEGER.test(text.trim());
}

export function isNumberText(text: string): boolean {
  return DECIMAL.test(text.trim());
}

function read(text: string, { type, logical }: ValueType, settings: TimeSettings): Reading {
  if (logical === 'interval') return packedInterval(text);
  if (logical === 'time') return readClock(text) ?? (() => invalidTime(text, 'time', '08:30:00'));
  if (type === SqlType.TIMESTAMP)
    return ticks(text, (logical ?? 'timestamptz') as TimeKind, settings);
  if (type === SqlType.VARBINARY) return bytes(text);
  if (isFloatType(type)) return infinityOf(text) ?? float(text, type);
  const { sqlName } = postgresTypeOf(type);
  if (type === SqlType.BOOL) {
    const truth = readBoolean(text);
    return truth === undefined ? () => invalidInput(text, sqlName) : Number(truth);
  }
  if (!isIntegerText(text)) return () => invalidInput(text, sqlName);
  return integerIn(type, BigInt(text)) ?? (() => outOfRange(text, sqlName));
}

function packedInterval(text: string): Reading {
  const interval = readInterval(text);
  if (interval === undefined) return () => invalidTime(text, 'interval', '1 day 02:30');
  return interval.isInRange ? interval.pack() : () => outOfRange(`'${text}'`, 'interval');
}

function ticks(text: string, kind: TimeKind, settings: TimeSettings): Reading {
  const value = readTime(text, kind, settings);
  if (value === undefined)
    return () => invalidTime(text, kind, kind === 'date' ? '2026-03-29' : '2026-03-29 08:00:00');
  const fits = Math.abs(Number(value)) < 2 ** 63;
  return fits ? value : () => outOfRange(`'${text}'`, `${kind} in nanoseconds`);
}

function float(text: string, type: SqlType): Reading {
  const digits = DECIMAL.exec(text.trim())?.[1];
  if (digits === undefined) return () => invalidInput(text, 'number');
  const value = type === SqlType.FLOAT ? Math.fround(Number(text)) : Number(text);
  const fits = value === 0 ? !/[1-9]/.test(digits) : Number.isFinite(value);
  return fits ? value : () => outOfRange(text, postgresTypeOf(type).sqlName);
}

/** Hexadecimal after `\x`; otherwise a backslash precedes another or three octal digits. */
function bytes(text: string): Reading {
  const invalid = (): TaosError => invalidInput(text, 'bytea');
  if (text.startsWith('\\x')) {
    const digits = text.slice(2).replaceAll(/\s/g, '');
    const value = Buffer.from(digits, 'hex');
    return value.length * 2 === digits.length ? new Uint8Array(value) : invalid;
  }
  const escape = /\\(?:\\|([0-3][0-7]{2}))/g;
  if (text.replaceAll(escape, '').includes('\\')) return invalid;
  const unescaped = Buffer.from(text)
    .toString('latin1')
    .replaceAll(escape, (_, octal?: string) =>
      octal === undefined ? '\\' : String.fromCharCode(Number.parseInt(octal, 8)),
    );
  return new Uint8Array(Buffer.from(unescaped, 'latin1'));
}

/** Reads a short DOUBLE, INT or BIGINT without decoding it; NaN for any other string. */
function plainNumber(texts: StrVector, row: number, type: SqlType): number {
  const value = plainDecimal(texts, row);
  if (type === SqlType.DOUBLE || value !== value) return value;
  for (let at = texts.offsets[row]!; at < texts.offsets[row + 1]!; at++)
    if (texts.bytes[at] === POINT) return NaN;
  return type === SqlType.BIGINT || (value | 0) === value ? value : NaN;
}

/** Casts strings. A second argument names the result's logical type. */
export const readStrings: ScalarFunction = {
  ...INTERNAL,
  name: 'pg read',
  arity: [1, 2],
  trend: 'none',
  evaluate([strings, name], evaluation) {
    const { from, to, type } = evaluation;
    const { vector } = strings!;
    const logical = name && (literalText(name.constant!) as LogicalType);
    const wanted = { type, bytes: evaluation.bytes, logical };
    const mayBePlain =
      type === SqlType.DOUBLE ||
      type === SqlType.INT ||
      (type === SqlType.BIGINT && logical !== 'time');
    const builder = new ColumnBuilder(to, type);
    builder.appendValue(null, from);
    for (let row = from; row < to; row++) {
      const plain = vector.kind === 'str' && mayBePlain ? plainNumber(vector, row, type) : NaN;
      if (plain === plain) {
        builder.appendNumber(plain);
        continue;
      }
      const given = valueOf(vector, row);
      const reading =
        given instanceof Uint8Array ? read(literalText(given), wanted, evaluation) : given;
      if (typeof reading === 'function') evaluation.fail(row, reading);
      builder.appendValue(typeof reading === 'function' ? null : reading, 1);
    }
    return builder.finish();
  },
};
