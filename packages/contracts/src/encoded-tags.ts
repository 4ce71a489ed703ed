/**
 * Reads tag values where they lie encoded (docs/internals/formats/change.md), without an object for
 * each. `at` is the offset of a value's first byte, in bytes that are known to be valid.
 */
import { ByteReader, type TagValue } from '@tdnode/common';
import { ValueTag, tagValue } from './values.ts';

/** The size of every value but a string or NULL, after its first byte. */
const NUMBER_BYTES = 8;

const number = new Float64Array(1);
const numberBytes = new Uint8Array(number.buffer);

/** Whether a value is NULL. */
export function isNullAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === ValueTag.null;
}

/** Whether a value is a string of any type. */
export function isTextAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === ValueTag.bytes;
}

/** Decodes a value; a string is a view. */
export function valueAt(bytes: Uint8Array, at: number): TagValue {
  if (bytes[at] === ValueTag.number) {
    for (let i = 0; i < NUMBER_BYTES; i++) numberBytes[i] = bytes[at + 1 + i]!;
    return number[0]!;
  }
  if (isTextAt(bytes, at)) return bytes.subarray(startOfText(bytes, at), endOfValue(bytes, at));
  return tagValue.read(new ByteReader(bytes.subarray(at)), 0);
}

/** Returns the offset after a value. */
export function endOfValue(bytes: Uint8Array, at: number): number {
  if (!isTextAt(bytes, at)) return isNullAt(bytes, at) ? at + 1 : at + 1 + NUMBER_BYTES;
  let length = 0;
  let scale = 1;
  for (let i = at + 1; ; i++) {
    length += (bytes[i]! & 0x7f) * scale;
    if (!(bytes[i]! >= 0x80)) return i + 1 + length;
    scale *= 0x80;
  }
}

/** Returns the offset of a string's bytes, which follow its type and a varint. */
export function startOfText(bytes: Uint8Array, at: number): number {
  let end = at + 1;
  while (bytes[end]! >= 0x80) end++;
  return end + 1;
}
