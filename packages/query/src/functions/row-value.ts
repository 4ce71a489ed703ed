/**
 * The aggregates behind `cols()`. Each chooses one row, and returns a value of it that may be NULL.
 * Their parameter is the value's type, and their input is packed by the scalar function `row value`:
 *
 *   u32 length of the value, u8 form, the value, sort keys
 *
 * The value has no part in the choice, so all calls with the same selector take the same row.
 */
import type { SqlType, StrVector, TagValue, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { ColumnBuilder } from '../column-builder.ts';
import type { FunctionDefinition } from './aggregator.ts';
import { isNull } from './cells.ts';
import { Edge } from './edge.ts';
import { first } from './first.ts';
import { TextExtreme } from './text-extreme.ts';

/** How a value is packed. Numbers take eight bytes, little-endian. */
export const ValueForm = { null: 0, double: 1, signed: 2, unsigned: 3, bytes: 4 } as const;
export const FORM_AT = 4;
export const VALUE_AT = 5;

/** The position of the sort keys of the packed row at `at`. */
export function keysAt(bytes: Uint8Array, at: number): number {
  const length =
    bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  return at + VALUE_AT + length;
}

function valueAt(bytes: Buffer, at: number): TagValue {
  switch (bytes[at + FORM_AT]!) {
    case ValueForm.double:
      return bytes.readDoubleLE(at + VALUE_AT);
    case ValueForm.signed:
      return bytes.readBigInt64LE(at + VALUE_AT);
    case ValueForm.unsigned:
      return bytes.readBigUInt64LE(at + VALUE_AT);
    case ValueForm.bytes:
      return bytes.subarray(at + VALUE_AT, keysAt(bytes, at));
    default:
      return null;
  }
}

/** The values of packed rows. */
export function unpacked(
  packed: Vector,
  rows: number,
  { parameters: [type] }: FunctionCall,
): Vector {
  const { bytes, offsets } = packed as StrVector;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const builder = new ColumnBuilder(rows, type as SqlType);
  for (let row = 0; row < rows; row++)
    builder.appendValue(isNull(packed, row) ? null : valueAt(buffer, offsets[row]!), 1);
  return builder.finish();
}

class ValueAtEdge extends Edge {
  readonly #call: FunctionCall;

  constructor(call: FunctionCall, rule: 'first' | 'last') {
    super(call, rule);
    this.#call = call;
  }

  override result(slots: number): Vector {
    return unpacked(super.result(slots), slots, this.#call);
  }
}

class ValueAtLeast extends TextExtreme {
  readonly #call: FunctionCall;

  constructor(call: FunctionCall) {
    super(false, keysAt);
    this.#call = call;
  }

  override result(slots: number): Vector {
    return unpacked(super.result(slots), slots, this.#call);
  }
}

export const valueAtFirst: FunctionDefinition = {
  name: 'value at first',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: ['number'],
  onSupertables: 'yes',
  order: 'oldest',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'no',
  doc: first.doc,
  partialColumns: 2,
  // Only `cols()` calls it, and knows the result's type.
  accepts: () => false,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new ValueAtEdge(call, 'first'),
};

export const valueAtLast: FunctionDefinition = {
  ...valueAtFirst,
  name: 'value at last',
  order: 'newest',
  create: (call) => new ValueAtEdge(call, 'last'),
};

export const valueAtLeast: FunctionDefinition = {
  ...valueAtFirst,
  name: 'value at least',
  order: 'given',
  create: (call) => new ValueAtLeast(call),
};
