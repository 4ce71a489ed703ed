/** Functions that build strings from other values (`||`, `replace`, `repeat`, `char`) or codes from strings. */
import { crc32 } from 'node:zlib';
import { SqlType } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import { asText, cast, textType } from './cast.ts';
import { badArgument } from './literals.ts';
import { measureRows, writeRows } from './operands.ts';
import type { Operand } from './operands.ts';
import type {
  Argument,
  Evaluation,
  Failure,
  ScalarFunction,
  ValueType,
} from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { characters, joinedType, NCHAR_WIDTH } from './texts.ts';
import { BIGINT, isNullLiteral, isNumber, isText, NULL } from './value-types.ts';

/** The longest result of `replace` and `repeat`, unless their input is longer: a block holds thousands of them. */
export const MAX_GROWN_BYTES = 16_384;

/** The type of a text that grows by at most this factor. */
function grownType(text: ValueType, factor: number): ValueType {
  if (isNullLiteral(text)) return NULL;
  const limit = MAX_GROWN_BYTES / (text.type === SqlType.NCHAR ? NCHAR_WIDTH : 1);
  return { type: text.type, bytes: Math.max(text.bytes, Math.min(limit, text.bytes * factor)) };
}

/** The length in the unit of the result type: characters for NCHAR, otherwise bytes. */
function sizeOf({ bytes, start, end }: Operand, { type }: Evaluation): number {
  return type === SqlType.NCHAR ? characters(bytes, start, end) : end - start;
}

function tooLong(name: string, size: number, { type, bytes }: Evaluation): Failure {
  const unit = type === SqlType.NCHAR ? 'characters' : 'bytes';
  return () => badArgument(`the result of ${name} has ${size} ${unit}, the limit is ${bytes}`);
}

function printed(arg: Argument, evaluation: Evaluation): Argument {
  return { type: SqlType.BINARY, vector: asText(arg, evaluation), constant: undefined };
}

const concatenate: ScalarFunction = {
  name: '||',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => joinedType(args.map(textType)),
  evaluate: (args, rows) =>
    writeRows(
      args.map((arg) => printed(arg, rows)),
      rows,
      (builder, a, b) => {
        builder.append(a.bytes, a.start, a.end);
        builder.append(b.bytes, b.start, b.end);
      },
    ),
};

const replace: ScalarFunction = {
  name: 'replace',
  doc: {
    usage: 'replace(text, old, new)',
    description:
      'Replaces every occurrence; case-sensitive. A result that grows beyond 16,384 bytes (4,096 characters of NCHAR) is an error.',
    example: "select replace('plant.line.motor', '.', '/') from t1 limit 1",
  },
  arity: [3, 3],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  result(args) {
    const [text, , replacement] = args;
    if (!args.every(isText)) return undefined;
    const width = replacement!.type === SqlType.NCHAR ? NCHAR_WIDTH : 1;
    return grownType(text!, replacement!.bytes * width);
  },
  neverFails: ([text, , replacement]) =>
    text!.bytes * replacement!.bytes * NCHAR_WIDTH ** 2 <= MAX_GROWN_BYTES,
  evaluate: (args, rows) =>
    writeRows(args, rows, (builder, text, old, replacement) => {
      const count = old.length === 0 ? 0 : text.count(old);
      const growth = count * (sizeOf(replacement, rows) - sizeOf(old, rows));
      const size = growth > 0 ? sizeOf(text, rows) + growth : 0;
      if (size > rows.bytes) return rows.fail(text.row, tooLong('replace', size, rows));
      let start = text.start;
      for (let i = 0; i < count; i++) {
        const at = text.find(old, start);
        builder.append(text.bytes, start, at);
        builder.append(replacement.bytes, replacement.start, replacement.end);
        start = at + old.length;
      }
      builder.append(text.bytes, start, text.end);
    }),
};

const repeat: ScalarFunction = {
  name: 'repeat',
  doc: {
    usage: 'repeat(text, n)',
    description:
      'The text n times; empty if n is less than 1. The size limit of `replace` applies.',
    example: "select a, repeat('*', a) from t1",
  },
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  result([text, count]) {
    if (!isText(text!) || !isNumber(count!)) return undefined;
    return grownType(text!, Math.trunc(Number(count!.value ?? MAX_GROWN_BYTES)));
  },
  evaluate: (args, rows) =>
    writeRows(args, rows, (builder, text, { integer: count }) => {
      if (text.length === 0 || count < 1) return;
      const size = count > 1 ? Math.max(1, sizeOf(text, rows)) * count : 0;
      if (size > rows.bytes) return rows.fail(text.row, tooLong('repeat', size, rows));
      builder.append(text.bytes, text.start, text.end);
      builder.repeatLast(text.length, count);
    }),
};

const char: ScalarFunction = {
  name: 'char',
  doc: {
    usage: 'char(code, …)',
    description:
      'The bytes with these codes. A code above 255 gives up to four bytes, the most significant first. NULL is skipped.',
    example: 'select char(84, 68) from t1 limit 1',
  },
  arity: [1, Infinity],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: (args) =>
    args.every((arg) => isNumber(arg) || isText(arg))
      ? { type: SqlType.BINARY, bytes: args.length * 4 }
      : undefined,
  evaluate(args, evaluation) {
    const { from, to } = evaluation;
    const codes = args.map((arg) => {
      const { vector } = arg;
      const numbers =
        vector.kind === 'str' ? cast.evaluate([arg], { ...evaluation, ...BIGINT }) : vector;
      return asNumbers(numbers, from, to);
    });
    const builder = new TextBuilder(from, to, (to - from) * args.length);
    for (let i = from; i < to; i++) {
      for (const column of codes) {
        if (Number.isNaN(column[i])) continue;
        const code = column[i]! >>> 0;
        for (let shift = 24; shift > 0; shift -= 8)
          if (code >>> shift !== 0) builder.appendByte(code >>> shift);
        builder.appendByte(code);
      }
      builder.end();
    }
    return builder.finish();
  },
};

const ascii: ScalarFunction = {
  name: 'ascii',
  doc: {
    usage: 'ascii(text)',
    description: 'Code of the first byte; 0 for an empty string.',
    example: 'select s, ascii(s) from t2',
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: ([text]) => (isText(text!) ? BIGINT : undefined),
  evaluate: (args, rows) =>
    measureRows(args, rows, ({ bytes, start, end }) => (start < end ? bytes[start]! : 0)),
};

/** BIGINT, because INT UNSIGNED reserves the checksum 0xffffffff for NULL. */
const checksum: ScalarFunction = {
  name: 'crc32',
  doc: {
    usage: 'crc32(x)',
    description: 'CRC-32 of a string, or of another value as `cast` prints it.',
    example: 'select s, crc32(s) from t2',
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: () => BIGINT,
  evaluate: ([x], rows) =>
    measureRows([printed(x!, rows)], rows, ({ bytes, start, end }) =>
      crc32(bytes.subarray(start, end)),
    ),
};

export const textConstruction: readonly ScalarFunction[] = [
  concatenate,
  replace,
  repeat,
  char,
  ascii,
  checksum,
];
