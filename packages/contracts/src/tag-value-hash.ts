/**
 * Hashes of single tag values, by which the mnode knows the vgroups that may have them. They are
 * stored, so these functions never change (docs/internals/protocols/catalog.md).
 */
import type { ByteReader, TagValue } from '@tdnode/common';

const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

/** Stands for every value of a tag. A value that happens to have this hash only widens the choice. */
export const ANY_VALUE = 0;

const number = new DataView(new ArrayBuffer(8));

/** Equal numbers have one hash, whether they are doubles or bigints. */
export function valueHashOf(value: NonNullable<TagValue>): number {
  if (typeof value !== 'object') {
    // Adding zero turns -0 into 0.
    number.setFloat64(0, Number(value) + 0);
    return mixed(number.getInt32(0) ^ FNV_OFFSET) ^ number.getInt32(4);
  }
  let hash = FNV_OFFSET;
  for (let at = 0; at < value.length; at++) hash = Math.imul(hash ^ value[at]!, FNV_PRIME);
  return hash;
}

/** `valueHashOf` the next `length` bytes, without a view of them. */
export function readTextHash(reader: ByteReader, length: number): number {
  let hash = FNV_OFFSET;
  if (length > reader.remaining) reader.skip(length);
  else for (let at = 0; at < length; at++) hash = Math.imul(hash ^ reader.u8(), FNV_PRIME);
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
