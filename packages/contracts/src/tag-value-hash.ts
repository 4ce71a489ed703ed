/**
 * Hashes of single tag values, by which the mnode knows the vgroups that may have them. They are
 * stored, so these functions never change (docs/internals/protocols/catalog.md).
 */
import type { TagValue } from '@tdnode/common';
import { endOfValue, isTextAt, startOfText, valueAt } from './encoded-tags.ts';

const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

/**
 * The value hash that stands for every value of a tag. If a real value has this hash, selects only
 * ask more vgroups than they need.
 */
export const ANY_VALUE = 0;

const number = new DataView(new ArrayBuffer(8));

/** Equal numbers have one hash, whether they are doubles or bigints. */
export function valueHashOf(value: NonNullable<TagValue>): number {
  if (typeof value !== 'object') {
    // Adding zero turns -0 into 0.
    number.setFloat64(0, Number(value) + 0);
    return mixed(number.getInt32(0) ^ FNV_OFFSET) ^ number.getInt32(4);
  }
  return textHashOf(value, 0, value.length);
}

/** `valueHashOf` the encoded value at an offset, which must not be NULL. */
export function encodedValueHash(bytes: Uint8Array, at: number): number {
  if (!isTextAt(bytes, at)) return valueHashOf(valueAt(bytes, at)!);
  return textHashOf(bytes, startOfText(bytes, at), endOfValue(bytes, at));
}

function textHashOf(bytes: Uint8Array, from: number, to: number): number {
  let hash = FNV_OFFSET;
  for (let at = from; at < to; at++) hash = Math.imul(hash ^ bytes[at]!, FNV_PRIME);
  return hash;
}

/** The hash of a value in one tag of one supertable: an unsigned 32-bit integer other than 0. */
export function tagValueHash(schemaUid: number, colId: number, valueHash: number): number {
  const tag = mixed(mixed(schemaUid | 0) + colId);
  return mixed(tag ^ valueHash) >>> 0 || 1;
}

/** Makes each bit depend on all others, with the constants of MurmurHash3's last step. */
function mixed(hash: number): number {
  const first = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
