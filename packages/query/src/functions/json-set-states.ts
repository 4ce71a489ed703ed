/**
 * The form of a set as a partial state in a cluster below the level `typedStates`: a JSON array of
 * its keys, followed by the places of its spilled parts.
 */
import type { SqlType, Vector } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import { valueOf } from './cells.ts';
import type { SetPart } from './set-states.ts';
import { decodeKey, encodeKey, jsonOfKeys, keyOf, valueOfKey } from './value-key.ts';

/** The first `count` of `values`, which must be all different and not NULL. */
export function jsonOfSet(values: Vector, count: number, parts: readonly SetPart[]): Uint8Array {
  const keys = Array.from({ length: count }, (_, row) => keyOf(valueOf(values, row)!));
  return jsonOfKeys([...keys.map(encodeKey), ...parts], { has: (key) => keys.includes(key) });
}

/** The inverse of `jsonOfSet`, except that a value may come twice. */
export function setOfJson(
  json: Uint8Array,
  type: SqlType,
): { readonly values: Vector; readonly count: number; readonly parts: readonly SetPart[] } {
  const items = JSON.parse(Buffer.from(json).toString()) as (number | string | null | SetPart)[];
  const builder = new ColumnBuilder(items.length, type);
  const parts: SetPart[] = [];
  for (const item of items)
    if (typeof item === 'object' && item !== null) parts.push(item);
    else builder.appendValue(valueOfKey(decodeKey(item)), 1);
  const count = builder.rows;
  return { values: builder.finish(), count, parts };
}
