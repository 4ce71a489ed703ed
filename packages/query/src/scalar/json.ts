/** The operators and functions of JSON tags. */
import {
  JSON_BYTES_MAX,
  SqlType,
  invalidOperation,
  isNullString,
  jsonTagOf,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import { endOfValue, findMember, jsonReader, kindOf, type JsonValue } from './json-value.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { BOOL, isText } from './value-types.ts';

const JSON_VALUE: ValueType = { type: SqlType.JSON, bytes: JSON_BYTES_MAX };
const LETTER_N = 110;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

const takesKey = ([json, key]: readonly ValueType[]): boolean =>
  json!.type === SqlType.JSON && isText(key!);

/** The key as canonical JSON text has it; undefined for NULL. */
function quotedKey({ constant }: Argument, { compiled }: Evaluation): Uint8Array | undefined {
  if (!(constant instanceof Uint8Array)) return undefined;
  return compiled(() => encoder.encode(JSON.stringify(decoder.decode(constant))));
}

const member: ScalarFunction = {
  name: '->',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  neverFails: true,
  literalsFrom: 1,
  result: (args) => (takesKey(args) ? JSON_VALUE : undefined),
  evaluate([json, name], evaluation) {
    const { from, to } = evaluation;
    const { vector } = json!;
    const key = quotedKey(name!, evaluation);
    const builder = new TextBuilder(from, to, (to - from) * 16);
    for (let row = from; row < to; row++) {
      if (key === undefined || vector.kind !== 'str' || isNullString(vector, row)) {
        builder.endNull();
        continue;
      }
      const { bytes, offsets } = vector;
      const at = findMember(bytes, offsets[row]!, offsets[row + 1]!, key);
      if (at < 0 || bytes[at] === LETTER_N) builder.endNull();
      else {
        builder.append(bytes, at, endOfValue(bytes, at, offsets[row + 1]!));
        builder.end();
      }
    }
    return builder.finish();
  },
};

/** A NULL tag is the empty object, so it contains no key. */
const contains: ScalarFunction = {
  name: 'contains',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  literalsFrom: 1,
  result: (args) => (takesKey(args) ? BOOL : undefined),
  evaluate([json, name], evaluation) {
    const { from, to } = evaluation;
    const { vector } = json!;
    const key = quotedKey(name!, evaluation);
    const data = new Float64Array(to);
    if (key === undefined) data.fill(NaN);
    else if (vector.kind === 'str') {
      const { bytes, offsets } = vector;
      for (let row = from; row < to; row++)
        if (
          !isNullString(vector, row) &&
          findMember(bytes, offsets[row]!, offsets[row + 1]!, key) >= 0
        )
          data[row] = 1;
    }
    return { kind: 'f64', data, nullCount: -1 };
  },
};

const toJson: ScalarFunction = {
  name: 'to_json',
  doc: {
    usage: "to_json('text')",
    description: 'A string literal as JSON, by the rules of a JSON tag.',
    example: `select to_json('{"kw": 7.5}') from t1 limit 1`,
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  literalsFrom: 0,
  result([text]) {
    if (!isText(text!)) return undefined;
    parsedLiteral(text!.value);
    return JSON_VALUE;
  },
  evaluate([text], evaluation) {
    const { value } = evaluation.compiled(() => parsedLiteral(text!.constant));
    return vectorOf(() => value, evaluation);
  },
};

function parsedLiteral(literal: TagValue | undefined): { readonly value: Uint8Array | null } {
  const tag = literal instanceof Uint8Array ? jsonTagOf(literal) : { value: null };
  if ('value' in tag) return tag;
  throw invalidOperation('invalid parameters', `to_json: ${tag.reason}`);
}

/**
 * Bytes that sort as the JSON values do: by kind, then numbers by size and strings by their bytes.
 * Plans sort by it.
 */
const jsonSortKey: ScalarFunction = {
  name: 'json sort key',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: ([json]) =>
    json!.type === SqlType.JSON ? { type: SqlType.VARBINARY, bytes: json!.bytes + 1 } : undefined,
  evaluate: ([json], evaluation) => vectorOf(jsonReader(json!.vector, sortKeyOf), evaluation),
};

function sortKeyOf(value: JsonValue): Uint8Array {
  const kind = Uint8Array.of(kindOf(value));
  if (typeof value === 'boolean') return Uint8Array.of(kind[0]!, Number(value));
  if (typeof value === 'string') return Buffer.concat([kind, encoder.encode(value)]);
  if (value instanceof Uint8Array) return Buffer.concat([kind, value]);
  // The nearest double, with its bits transformed to sort as bytes, then an exact integer's
  // difference from it.
  const double = Number(value);
  const number = Buffer.alloc(10);
  number.writeDoubleBE(double);
  if (double < 0) for (let i = 0; i < 8; i++) number[i]! ^= 0xff;
  else number[0]! ^= 0x80;
  number.writeUInt16BE(
    0x8000 + (typeof value === 'bigint' ? Number(value - BigInt(double)) : 0),
    8,
  );
  return Buffer.concat([kind, number]);
}

function vectorOf(valueAt: (row: number) => Uint8Array | null, { from, to }: Evaluation): Vector {
  const builder = new TextBuilder(from, to, (to - from) * 16);
  for (let row = from; row < to; row++) {
    const value = valueAt(row);
    if (value === null) builder.endNull();
    else {
      builder.append(value, 0, value.length);
      builder.end();
    }
  }
  return builder.finish();
}

/** For the table of scalar functions. */
export const jsonFunctions: readonly ScalarFunction[] = [member, contains, toJson, jsonSortKey];
