/**
 * The identity of a series within its supertable: the names and values of the tags that are not
 * NULL. Coordinators and vnodes compare its hash, so the function is part of the protocol
 * (docs/internals/protocols/series.md).
 */
import { SqlType, type Column, type TagValue } from '@tdnode/common';
import { endOfValue, isTextAt, startOfText, valueAt } from './encoded-tags.ts';

/** Stands for the tag hash of a table that was found by its name. */
export const NO_TAG_HASH = 0;

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

const number = new DataView(new ArrayBuffer(8));
const numberBytes = new Uint8Array(number.buffer);

/** Hashes one value per tag to a 31-bit integer other than `NO_TAG_HASH`. */
export function tagHashOf(tags: readonly Column[], values: readonly TagValue[]): number {
  let hash = FNV_OFFSET | 0;
  for (let i = 0; i < values.length; i++) hash = withValue(hash, tags[i]!, values[i]!);
  return finished(hash);
}

/** Like `tagHashOf`, for encoded values. `offsetOf` locates a tag's value, or returns -1 for NULL. */
export function encodedTagHash(
  tags: readonly Column[],
  bytes: Uint8Array,
  offsetOf: (colId: number) => number,
): number {
  let hash = FNV_OFFSET | 0;
  for (let i = 0; i < tags.length; i++) {
    const tag = tags[i]!;
    const at = offsetOf(tag.colId);
    if (at < 0) continue;
    if (isTextAt(bytes, at))
      hash = withBytes(hash, tag.name, bytes, startOfText(bytes, at), endOfValue(bytes, at));
    else hash = withValue(hash, tag, valueAt(bytes, at));
  }
  return finished(hash);
}

function withValue(hash: number, tag: Column, sent: TagValue): number {
  const value = canonical(sent, tag);
  if (value === null) return hash;
  const bytes = bytesOf(value);
  return withBytes(hash, tag.name, bytes, 0, bytes.length);
}

function withBytes(
  before: number,
  name: string,
  bytes: Uint8Array,
  from: number,
  to: number,
): number {
  let hash = before;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), FNV_PRIME);
  hash = Math.imul(hash ^ (to - from), FNV_PRIME);
  for (let at = from; at < to; at++) hash = Math.imul(hash ^ bytes[at]!, FNV_PRIME);
  return hash ^ (hash >>> 15);
}

function finished(hash: number): number {
  return Math.max(1, hash & 0x7fffffff);
}

/** Whether two lists of values are the same series. A list may lack the tags that were added last. */
export function areSameTags(
  tags: readonly Column[],
  left: readonly TagValue[],
  right: readonly TagValue[],
): boolean {
  return tags.every((tag, i) => {
    const a = canonical(left[i] ?? null, tag);
    const b = canonical(right[i] ?? null, tag);
    if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) === 0;
    return a === b;
  });
}

/** Whether tags were at most added or made longer, which changes no hash. */
export function keepsTags(before: readonly Column[], after: readonly Column[]): boolean {
  if (before === after) return true;
  return before.every(({ colId, name, type }, i) => {
    const tag = after[i];
    return tag?.colId === colId && tag.name === name && tag.type === type;
  });
}

/** Gives equal numbers one form, whichever interface or release has converted them. */
function canonical(value: TagValue, { type }: Column): TagValue {
  if (typeof value === 'bigint') return BigInt(Number(value)) === value ? Number(value) : value;
  if (typeof value !== 'number') return value;
  if (Number.isNaN(value)) return null;
  // Adding zero turns -0 into 0.
  return (type === SqlType.FLOAT ? Math.fround(value) : value) + 0;
}

function bytesOf(value: NonNullable<TagValue>): Uint8Array {
  if (typeof value === 'object') return value;
  if (typeof value === 'number') number.setFloat64(0, value, true);
  else number.setBigUint64(0, value, true);
  return numberBytes;
}
