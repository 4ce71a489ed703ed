/**
 * An aggregate has one input. These functions pack the arguments of one that takes several into a
 * byte string per row, so that gathering, windows and spilling treat it like any other.
 */
import { isNullString, SqlType, type Vector } from '@tdnode/common';
import { isNull, wideValue } from '../functions/cells.ts';
import { fixedWidthStrings } from '../functions/fixed-width-strings.ts';
import { asNumbers } from '../functions/ranges.ts';
import { FORM_AT, VALUE_AT, ValueForm } from '../functions/row-value.ts';
import { newDoubles } from '../functions/short-arrays.ts';
import { LENGTH_BYTES } from '../functions/string-agg.ts';
import { asText, textType } from './cast.ts';
import type { Argument, ScalarFunction, ValueType } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { NCHAR_WIDTH } from './texts.ts';
import { isNumber } from './value-types.ts';

const PAIR_BYTES = 16;

/** Two little-endian doubles; NaN is NULL. */
const numberPair: ScalarFunction = {
  name: 'number pair',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: (args) =>
    args.every(isNumber) ? { type: SqlType.VARBINARY, bytes: PAIR_BYTES } : undefined,
  evaluate(args, { from, to }) {
    const [x, y] = args.map(({ vector }) => asNumbers(vector, from, to));
    const pairs = newDoubles(2 * to);
    interleave(x!, y!, from, to, pairs);
    return fixedWidthStrings(pairs, PAIR_BYTES, to);
  },
};

function interleave(
  x: Float64Array,
  y: Float64Array,
  from: number,
  to: number,
  pairs: Float64Array,
): void {
  for (let row = from; row < to; row++) {
    pairs[2 * row] = x[row]!;
    pairs[2 * row + 1] = y[row]!;
  }
}

const scratch = Buffer.alloc(8);

/**
 * Takes a value, then each sort key with whether it descends. Returns the length of the value's text,
 * that text, and bytes that sort as the keys do; NULL if the value is.
 */
const keyedText: ScalarFunction = {
  name: 'keyed text',
  arity: [1, Infinity],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: packedType,
  evaluate([value, ...keys], rows) {
    const { from, to } = rows;
    const texts = asText(value!, rows);
    const builder = new TextBuilder(from, to, (to - from) * 32);
    for (let row = from; row < to; row++) {
      if (texts.kind !== 'str' || isNullString(texts, row)) {
        builder.endNull();
        continue;
      }
      scratch.writeUInt32LE(texts.offsets[row + 1]! - texts.offsets[row]!);
      builder.append(scratch, 0, LENGTH_BYTES);
      builder.append(texts.bytes, texts.offsets[row]!, texts.offsets[row + 1]!);
      appendKeys(builder, keys, row);
      builder.end();
    }
    return builder.finish();
  },
};

/** Takes a selector's argument, a value, and sort keys as above. See `functions/row-value.ts`. */
const rowValue: ScalarFunction = {
  name: 'row value',
  arity: [2, Infinity],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: (args) => packedType(args.slice(1)),
  evaluate([selected, value, ...keys], { from, to }) {
    const builder = new TextBuilder(from, to, (to - from) * 32);
    for (let row = from; row < to; row++) {
      if (isNull(selected!.vector, row)) {
        builder.endNull();
        continue;
      }
      appendValue(builder, value!.vector, row);
      appendKeys(builder, keys, row);
      builder.end();
    }
    return builder.finish();
  },
};

function appendValue(builder: TextBuilder, vector: Vector, row: number): void {
  if (isNull(vector, row)) {
    appendHeader(builder, ValueForm.null, 0);
  } else if (vector.kind === 'str') {
    const { bytes, offsets } = vector;
    appendHeader(builder, ValueForm.bytes, offsets[row + 1]! - offsets[row]!);
    builder.append(bytes, offsets[row]!, offsets[row + 1]!);
  } else if (vector.kind === 'f64') {
    appendHeader(builder, ValueForm.double, scratch.length);
    builder.append(scratch, 0, scratch.writeDoubleLE(vector.data[row]!));
  } else {
    appendHeader(builder, vector.unsigned ? ValueForm.unsigned : ValueForm.signed, scratch.length);
    builder.append(scratch, 0, scratch.writeBigInt64LE(vector.data[row]!));
  }
}

function appendHeader(builder: TextBuilder, form: number, length: number): void {
  scratch.writeUInt32LE(length);
  scratch[FORM_AT] = form;
  builder.append(scratch, 0, VALUE_AT);
}

function appendKeys(builder: TextBuilder, keys: readonly Argument[], row: number): void {
  for (let k = 0; k < keys.length; k += 2)
    appendKey(builder, keys[k]!.vector, row, keys[k + 1]!.constant === 1 ? 0xff : 0);
}

function packedType(args: readonly ValueType[]): ValueType {
  const bytes = args.reduce((sum, arg) => sum + 2 * maxBytes(textType(arg)) + LENGTH_BYTES, 0);
  return { type: SqlType.VARBINARY, bytes };
}

export function maxBytes({ type, bytes }: ValueType): number {
  return type === SqlType.NCHAR ? bytes * NCHAR_WIDTH : bytes;
}

/** No key's bytes are a prefix of another's, so inverting them with `mask` reverses the order. */
function appendKey(builder: TextBuilder, vector: Vector, row: number, mask: number): void {
  if (isNull(vector, row)) return builder.appendByte(mask);
  builder.appendByte(1 ^ mask);
  if (vector.kind === 'str') {
    for (let at = vector.offsets[row]!; at < vector.offsets[row + 1]!; at++) {
      builder.appendByte(vector.bytes[at]! ^ mask);
      if (vector.bytes[at] === 0) builder.appendByte(1 ^ mask);
    }
    builder.appendByte(mask);
    builder.appendByte(mask);
    return;
  }
  // One column may come as doubles and as 64-bit integers: write the double, then its error.
  const value =
    vector.kind === 'f64' ? vector.data[row]! : wideValue(vector.data[row]!, vector.unsigned);
  const rounded = Number(value);
  appendDouble(builder, rounded, mask);
  appendDouble(builder, typeof value === 'bigint' ? Number(value - BigInt(rounded)) : 0, mask);
}

function appendDouble(builder: TextBuilder, value: number, mask: number): void {
  scratch.writeDoubleBE(-Math.abs(value));
  for (let i = 0; i < 8; i++) builder.appendByte(scratch[i]! ^ (value < 0 ? ~mask : mask));
}

export const packingFunctions: readonly ScalarFunction[] = [numberPair, keyedText, rowValue];
