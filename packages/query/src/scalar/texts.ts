/** Basic string functions. Strings are UTF-8, and are never cut inside a character. */
import { f64Vector, isNullString, SqlType, type StrVector, type Vector } from '@tdnode/common';
import { areAscii } from '@tdnode/kernels';
import { writeRows, type Operand } from './operands.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { mapTexts, TextBuilder } from './text-builder.ts';
import { BIGINT, isNumber, isText, typeOf } from './value-types.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** Bytes per NCHAR character, as TDengine counts them. */
export const NCHAR_WIDTH = 4;

const toBigint = (args: readonly ValueType[]): ValueType | undefined =>
  args.every(isText) ? BIGINT : undefined;
const sameText = ([text]: readonly ValueType[]): ValueType | undefined =>
  isText(text!) ? typeOf(text!) : undefined;

/** Whether the byte is a UTF-8 continuation byte. */
export function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

export function characters(bytes: Uint8Array, start: number, end: number): number {
  let count = 0;
  for (let i = start; i < end; i++) if (!isContinuation(bytes[i]!)) count++;
  return count;
}

/** The length of each string: `perCharacter` for each of its characters or, without that, in bytes. */
function lengthsOf(vector: Vector, evaluation: Evaluation, perCharacter?: number): Vector {
  const { from, to, temporaries } = evaluation;
  const data = temporaries.take(to);
  if (vector.kind !== 'str') return f64Vector(data.fill(NaN, from, to));
  const { bytes, offsets } = vector;
  const factor = perCharacter ?? 1;
  if (perCharacter === undefined || areAscii(vector, evaluation))
    for (let i = from; i < to; i++) data[i] = factor * (offsets[i + 1]! - offsets[i]!);
  else
    for (let i = from; i < to; i++)
      data[i] = factor * characters(bytes, offsets[i]!, offsets[i + 1]!);
  if (vector.nulls !== undefined)
    for (let i = from; i < to; i++) if (isNullString(vector, i)) data[i] = NaN;
  return f64Vector(data);
}

const charLength: ScalarFunction = {
  name: 'char_length',
  doc: {
    usage: 'char_length(text)',
    description: 'Length in characters.',
    example: "select char_length('电表') from t1 limit 1",
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: toBigint,
  evaluate: ([text], rows) => lengthsOf(text!.vector, rows, 1),
};

const length: ScalarFunction = {
  name: 'length',
  doc: {
    usage: 'length(text)',
    description:
      'Length of a string or a VARBINARY in bytes; NCHAR counts four per character, as in TDengine.',
    example: 'select s, length(s) from t1 limit 1',
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => (args[0]!.type === SqlType.VARBINARY ? BIGINT : toBigint(args)),
  evaluate: ([text], rows) =>
    lengthsOf(text!.vector, rows, text!.type === SqlType.NCHAR ? NCHAR_WIDTH : undefined),
};

/** Applies a change that keeps the length of ASCII text to rows `[from, to)` of such text, in one call. */
function changeAscii(
  { bytes, offsets, nulls }: StrVector,
  { from, to }: Evaluation,
  change: (text: string) => string,
): StrVector {
  const first = offsets[from]!;
  const moved = new Uint32Array(to + 1);
  for (let i = from; i <= to; i++) moved[i] = offsets[i]! - first;
  const changed = new Uint8Array(moved[to]!);
  encoder.encodeInto(change(decoder.decode(bytes.subarray(first, offsets[to]))), changed);
  return {
    kind: 'str',
    offsets: moved,
    bytes: changed,
    nulls: nulls && Uint8Array.from(nulls.subarray(0, (to + 7) >> 3)),
    nullCount: nulls === undefined ? 0 : -1,
  };
}

/** `lower` and `upper`: bytewise for ASCII strings, and by Unicode's rules otherwise. */
function changeCase(name: 'lower' | 'upper', description: string): ScalarFunction {
  const first = name === 'lower' ? 65 : 97;
  const change = (text: string): string =>
    name === 'lower' ? text.toLowerCase() : text.toUpperCase();
  return {
    name,
    doc: {
      usage: `${name}(text)`,
      description,
      example: `select ${name}('Meter 1') from t1 limit 1`,
    },
    arity: [1, 1],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    result: sameText,
    evaluate([text], rows) {
      const { vector } = text!;
      if (vector.kind === 'str' && areAscii(vector, rows)) return changeAscii(vector, rows, change);
      return mapTexts(vector, rows, (builder, bytes, start, end) => {
        let ascii = true;
        for (let i = start; i < end; i++) ascii &&= bytes[i]! < 0x80;
        if (!ascii) {
          const changed = encoder.encode(change(decoder.decode(bytes.subarray(start, end))));
          return builder.append(changed, 0, changed.length);
        }
        builder.append(bytes, start, end);
        builder.flipLast(end - start, first);
      });
    },
  };
}

/** The type of the concatenation of these arguments; undefined if any is not a string. */
export function joinedType(args: readonly ValueType[]): ValueType | undefined {
  if (!args.every(isText)) return undefined;
  const type = args.some((text) => text.type === SqlType.NCHAR) ? SqlType.NCHAR : SqlType.BINARY;
  return { type, bytes: args.reduce((sum, { bytes }) => sum + bytes, 0) };
}

/** The same if the first argument stands between the others. */
export function separatedType(args: readonly ValueType[]): ValueType | undefined {
  const joined = joinedType(args);
  return joined && { ...joined, bytes: joined.bytes + (args.length - 3) * args[0]!.bytes };
}

/** Concatenates strings, with `separator` between them. NULL if any is NULL. */
function join(
  texts: readonly Argument[],
  separator: Argument | undefined,
  { from, to }: Evaluation,
): ReturnType<TextBuilder['finish']> {
  const builder = new TextBuilder(from, to, (to - from) * 16);
  for (let row = from; row < to; row++) {
    let isNull = false;
    const append = ({ vector }: Argument): void => {
      if (vector.kind !== 'str' || isNullString(vector, row)) isNull = true;
      else builder.append(vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!);
    };
    for (let i = 0; i < texts.length; i++) {
      if (i > 0 && separator !== undefined) append(separator);
      append(texts[i]!);
    }
    if (isNull) builder.endNull();
    else builder.end();
  }
  return builder.finish();
}

const concat: ScalarFunction = {
  name: 'concat',
  doc: {
    usage: 'concat(text, text, …)',
    description: 'Concatenates strings; NULL if any is NULL.',
    example: "select concat(s, '-', tbname) from t1 limit 1",
  },
  arity: [2, 64],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: joinedType,
  evaluate: (texts, evaluation) => join(texts, undefined, evaluation),
};

const concatWs: ScalarFunction = {
  name: 'concat_ws',
  doc: {
    usage: 'concat_ws(separator, text, text, …)',
    description: 'Concatenates strings with a separator; NULL if any is NULL.',
    example: "select concat_ws('/', 'plant', tbname, s) from t1 limit 1",
  },
  arity: [3, 65],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: separatedType,
  evaluate: ([separator, ...texts], evaluation) => join(texts, separator, evaluation),
};

const substr: ScalarFunction = {
  name: 'substr',
  aliases: ['substring'],
  doc: {
    usage: 'substr(text, position), substr(text, position, length)',
    description: 'Substring, in characters. Position 1 is the first, -1 the last.',
    example: "select substr('current', 2, 3), substr('current', -3) from t1 limit 1",
  },
  arity: [2, 3],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: ([text, ...numbers]) =>
    isText(text!) && numbers.every(isNumber) ? typeOf(text!) : undefined,
  evaluate: (args, rows) =>
    writeRows(args, rows, (builder, text, position, count) =>
      writeCharacters(builder, text, position.integer, args.length > 2 ? count.integer : Infinity),
    ),
};

/** Appends at most `most` characters from the position `first`, which counts from the end if it is negative. */
function writeCharacters(builder: TextBuilder, text: Operand, first: number, most: number): void {
  const { bytes, end } = text;
  const skipped = first > 0 ? first - 1 : characters(bytes, text.start, end) + first;
  if (first === 0 || skipped < 0) return;
  const start = afterCharacters(bytes, text.start, end, skipped);
  builder.append(
    bytes,
    start,
    most >= end - start ? end : afterCharacters(bytes, start, end, most),
  );
}

/** The byte offset after `count` characters, at most `end`. */
export function afterCharacters(
  bytes: Uint8Array,
  start: number,
  end: number,
  count: number,
): number {
  let at = start;
  for (let left = count; left > 0 && at < end; left--) {
    at++;
    while (at < end && isContinuation(bytes[at]!)) at++;
  }
  return at;
}

export const texts: readonly ScalarFunction[] = [
  charLength,
  concat,
  concatWs,
  length,
  changeCase('lower', 'Converts to lower case.'),
  substr,
  changeCase('upper', 'Converts to upper case.'),
];
