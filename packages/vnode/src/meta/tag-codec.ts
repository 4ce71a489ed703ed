/**
 * Encodes the tags of one child table: a u8 count, then for each tag a u16 colId and the value as
 * in change payloads (docs/internals/formats/change.md). NULL tags are omitted. An absent tag reads
 * as NULL, which also covers tags added to the supertable later.
 */
import { ByteReader, ByteWriter, SqlType, type Column, type TagValue } from '@tdnode/common';
import { tagValue } from '@tdnode/contracts';

/**
 * The type bytes that precede a double and a string value (docs/internals/formats/change.md). For
 * every type except string, the value has eight bytes.
 */
const [NUMBER, TEXT] = [1, 3];
const NUMBER_BYTES = 8;

const number = new Float64Array(1);
const numberBytes = new Uint8Array(number.buffer);

const scratch = new ByteWriter(256);

/** Encodes values in the order of `tagIds`; the result is valid until the next call. */
export function encodeTags(tagIds: readonly number[], values: readonly TagValue[]): Uint8Array {
  scratch.reset();
  scratch.u8(values.reduce<number>((count, value) => count + (value === null ? 0 : 1), 0));
  values.forEach((value, i) => writeTag(scratch, tagIds[i]!, value));
  return scratch.view();
}

function writeTag(writer: ByteWriter, colId: number, value: TagValue): void {
  if (value === null) return;
  writer.u16(colId);
  tagValue.write(writer, value, 0);
}

/**
 * Returns one value of the tags that begin at `start`; a string is a view. Called for every table of
 * a scan, so it avoids other allocations.
 */
export function findTag(tags: Uint8Array, colId: number, start = 0): TagValue {
  const at = offsetOf(tags, colId, start);
  if (at < 0) return null;
  if (tags[at] === NUMBER) {
    for (let i = 0; i < NUMBER_BYTES; i++) numberBytes[i] = tags[at + 1 + i]!;
    return number[0]!;
  }
  if (tags[at] === TEXT) return tags.subarray(startOfText(tags, at), endOfValue(tags, at));
  return tagValue.read(new ByteReader(tags.subarray(at)), 0);
}

/**
 * Returns the tags with FLOAT values rounded to single precision. Tables created by
 * `insert … using` in early releases store more digits.
 */
export function roundFloats(tags: Uint8Array, columns: readonly Column[]): Uint8Array {
  let rounded = tags;
  for (const { colId, type } of columns) {
    const value = type === SqlType.FLOAT ? findTag(rounded, colId) : null;
    if (typeof value !== 'number' || value === Math.fround(value)) continue;
    rounded = replaceTag(rounded.slice(), colId, Math.fround(value)).slice();
  }
  return rounded;
}

/** Returns the offset of a tag's value, or -1 if it is NULL. */
export function offsetOf(tags: Uint8Array, colId: number, start: number): number {
  let at = start + 1;
  for (let count = tags[start]!; count > 0; count--) {
    const id = tags[at]! | (tags[at + 1]! << 8);
    if (id === colId) return at + 2;
    at = endOfValue(tags, at + 2);
  }
  return -1;
}

/** Returns the offset after the value at `at`. */
export function endOfValue(tags: Uint8Array, at: number): number {
  if (tags[at] !== TEXT) return at + 1 + NUMBER_BYTES;
  let length = 0;
  let scale = 1;
  for (let i = at + 1; ; i++) {
    length += (tags[i]! & 0x7f) * scale;
    if (!(tags[i]! >= 0x80)) return i + 1 + length;
    scale *= 0x80;
  }
}

/** Returns the offset of the bytes of the string value at `at`, which follow its type and a varint. */
export function startOfText(tags: Uint8Array, at: number): number {
  let end = at + 1;
  while (tags[end]! >= 0x80) end++;
  return end + 1;
}

/** Calls `visit` with each value that is not NULL. */
export function visitTags(
  tags: Uint8Array,
  visit: (colId: number, value: NonNullable<TagValue>) => void,
): void {
  const reader = new ByteReader(tags);
  for (let count = reader.u8(); count > 0; count--) visit(reader.u16(), tagValue.read(reader, 0)!);
}

/** The inverse of `bytesOfTagValue`. */
export function tagValueOf(bytes: Uint8Array): TagValue {
  return bytes.length === 0 ? null : tagValue.read(new ByteReader(bytes), 0);
}

/**
 * Encodes a value as it is stored, and NULL as no bytes. The result is valid until the next call
 * into this module.
 */
export function bytesOfTagValue(value: TagValue): Uint8Array {
  if (value === null) return new Uint8Array(0);
  scratch.reset();
  tagValue.write(scratch, value, 0);
  return scratch.view();
}

/**
 * Returns the tags with one value replaced. The result is valid until the next call into this
 * module.
 */
export function replaceTag(tags: Uint8Array, colId: number, value: TagValue): Uint8Array {
  const kept: [number, TagValue][] = [];
  visitTags(tags, (id, old) => kept.push([id, old]));
  const others = kept.filter(([id]) => id !== colId);
  scratch.reset();
  scratch.u8(others.length + (value === null ? 0 : 1));
  for (const [id, other] of others) writeTag(scratch, id, other);
  writeTag(scratch, colId, value);
  return scratch.view();
}
