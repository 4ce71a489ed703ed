/**
 * Encodes the tags of one child table: a u8 count, then for each tag a u16 colId and the value as
 * in change payloads (docs/internals/formats/change.md). NULL tags are omitted. An absent tag reads
 * as NULL, which also covers tags added to the supertable later.
 */
import { ByteReader, ByteWriter, SqlType, type Column, type TagValue } from '@tdnode/common';
import { endOfValue, isNullAt, tagValue, valueAt, type NewTableRows } from '@tdnode/contracts';
import type { AddedTable } from './table-map.ts';

const scratch = new ByteWriter(256);

/** Encodes values in the order of `tagIds`; the result is valid until the next call. */
export function encodeTags(tagIds: readonly number[], values: readonly TagValue[]): Uint8Array {
  scratch.reset();
  scratch.u8(values.reduce<number>((count, value) => count + (value === null ? 0 : 1), 0));
  values.forEach((value, i) => writeTag(scratch, tagIds[i]!, value));
  return scratch.view();
}

/** The bytes of the count, and of a tag's id. */
const COUNT_BYTES = 1;
const ID_BYTES = 2;
/** Longer values are copied faster through a view than by a loop. */
const SHORT_VALUE_BYTES = 96;

/**
 * Like `encodeTags`, for the values of a new table, which are copied without decoding. The result is
 * valid until the next call.
 */
export function withStoredTags(tagIds: readonly number[], table: NewTableRows): AddedTable {
  const { uid, bytes, nameFrom, nameTo, tagCount, tagAt } = table;
  scratch.reset();
  const tags = scratch.reserve(COUNT_BYTES + tagCount * ID_BYTES + tagAt[tagCount]! - tagAt[0]!);
  let end = COUNT_BYTES;
  let count = 0;
  for (let i = 0; i < tagCount; i++) {
    const from = tagAt[i]!;
    const length = tagAt[i + 1]! - from;
    if (isNullAt(bytes, from)) continue;
    count++;
    tags[end] = tagIds[i]!;
    tags[end + 1] = tagIds[i]! >>> 8;
    end += ID_BYTES;
    if (length > SHORT_VALUE_BYTES) tags.set(bytes.subarray(from, from + length), end);
    else for (let at = 0; at < length; at++) tags[end + at] = bytes[from + at]!;
    end += length;
  }
  tags[0] = count;
  return { uid, name: bytes, nameFrom, nameTo, tags, tagsFrom: 0, tagsTo: end };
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
  return at < 0 ? null : valueAt(tags, at);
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
