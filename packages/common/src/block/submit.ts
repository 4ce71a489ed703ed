/**
 * The submit payload: columnar rows that pass unchanged from the insert parser through the WAL and
 * replication to the memtable. docs/internals/formats/submit.md describes each field.
 *
 * A payload is a sequence of groups. A group holds rows of one schema (the child tables of one
 * supertable, or one normal table) with the same set of columns:
 *
 *   group := u32 groupBytes  u32 rows  u32 segments  u16 columns  u16 schemaVersion
 *            f64 schemaUid              the supertable's uid, or a normal table's own
 *            f64 tsMin  f64 tsMax       stored times (stored-time.ts), over all rows
 *            f64 uid[segments]          the table of each segment
 *            u32 rowFrom[segments + 1]  segment i has the rows [rowFrom[i], rowFrom[i + 1])
 *            columns × { u16 colId, u8 type, u8 form, u32 offset, u32 byteLength }
 *            the data of each column
 *
 * A shared group holds rows of several supertables that have the same schema version and columns,
 * all 8 bytes wide. In place of `schemaUid` it has minus their number n, and it ends with:
 *
 *            f64 schemaUid[n]
 *            u32 segmentFrom[n + 1]     supertable i has the segments [segmentFrom[i], segmentFrom[i + 1])
 *
 * Each array and each column's data is padded to a multiple of 8. A column has one of two forms:
 * - 0: native width, with the type's reserved value as NULL. Strings are u32 offsets[rows + 1], u8
 *   nulls[ceil(rows / 8)], and the bytes that the offsets index.
 * - 1: integers as doubles, with NaN as NULL: those of 64 bits if all are within ±2⁵³, and narrower
 *   ones if one of them equals the type's reserved value.
 *
 * Invariants: column 0 is the timestamp, in form 1 and without NULL. A segment is not empty, and
 * its rows strictly ascend in time (time-order.ts). A payload is 8-byte aligned in its ArrayBuffer.
 * A column that is absent from the directory is NULL in every row.
 */
import { assert } from '../errors/assert.ts';
import { type SqlType } from '../types/sql-type.ts';
import { SUBMIT_MARK_BYTES, isMarkAt, readMark, type SubmitMode } from './submit-mark.ts';

/**
 * The size of a group's fixed header, which precedes the uids of its segments. In this file, a
 * segment is a run of consecutive rows of one table, not a segment file.
 */
export const SUBMIT_GROUP_HEADER_BYTES = 40;
/**
 * The size of one entry in a group's directory, the list that gives each column's id, type, form
 * and location.
 */
export const SUBMIT_DIRECTORY_ENTRY_BYTES = 12;

/** The encodings of a column's data (docs/internals/formats/submit.md). */
export const ColumnForm = { NATIVE: 0, WIDE_AS_DOUBLE: 1 } as const;
/** One of the values of `ColumnForm`. */
export type ColumnForm = (typeof ColumnForm)[keyof typeof ColumnForm];

/** The location and encoding of one column of a group. */
export interface SubmitColumn {
  readonly colId: number;
  readonly type: SqlType;
  readonly form: ColumnForm;
  /** Bytes from the start of the underlying ArrayBuffer; a multiple of 8. */
  readonly byteOffset: number;
  readonly byteLength: number;
}

/** The supertables of a shared group. */
export interface SharedSchemas {
  readonly uids: Float64Array;
  /** The first segment of each, followed by the group's number of segments. */
  readonly segmentFrom: Uint32Array;
}

/** A group as views into the payload's buffer; nothing is copied. */
export interface PayloadGroup {
  readonly buffer: ArrayBufferLike;
  /** That of the payload's mark. */
  readonly mode: SubmitMode;
  readonly rows: number;
  readonly segments: number;
  /** 0 if the group is shared. */
  readonly schemaUid: number;
  readonly shared: SharedSchemas | undefined;
  readonly schemaVersion: number;
  readonly tsMin: number;
  readonly tsMax: number;
  /** Table of each segment. */
  readonly uids: Float64Array;
  /** The first row of each segment, followed by the group's number of rows. */
  readonly rowFrom: Uint32Array;
  /** The timestamp of each row, in the representation of time/stored-time.ts. */
  readonly ts: Float64Array;
  /** All columns, the time column first. */
  readonly columns: readonly SubmitColumn[];
  /** Bytes of the whole group. For a part of a shared one, those that it would take alone. */
  readonly byteLength: number;
}

/** A group of one schema. */
export interface SubmitGroup extends PayloadGroup {
  readonly shared: undefined;
}

/** The size of every value in a shared group. */
export const SHARED_VALUE_BYTES = 8;

const pad8 = (n: number): number => (n + 7) & ~7;

/** Bytes of a group before its first column's data. */
export function submitPrefixBytes(segments: number, columns: number): number {
  return (
    SUBMIT_GROUP_HEADER_BYTES +
    segments * 8 +
    pad8((segments + 1) * 4) +
    pad8(columns * SUBMIT_DIRECTORY_ENTRY_BYTES)
  );
}

/** Bytes that end a shared group of this many supertables. */
export function sharedSchemasBytes(count: number): number {
  return count * 8 + pad8((count + 1) * 4);
}

/**
 * Returns views of a payload's groups. The caller must have verified the checksum of the WAL record
 * or message that carried the payload, so a malformed payload is a bug. `payload.byteOffset` must
 * be a multiple of 8.
 */
export function readGroups(payload: Uint8Array): PayloadGroup[] {
  assert(payload.byteOffset % 8 === 0, 'a submit payload starts at a multiple of 8');
  const groups: PayloadGroup[] = [];
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  const { mode } = readMark(payload);
  for (let at = isMarkAt(payload, 0) ? SUBMIT_MARK_BYTES : 0; at < payload.length;) {
    const group = readGroup(view, payload, at, mode);
    groups.push(group);
    at += group.byteLength;
  }
  return groups;
}

/** Like `readGroups`, with each shared group divided by supertable. */
export function readSubmit(payload: Uint8Array): SubmitGroup[] {
  return readGroups(payload).flatMap(bySchema);
}

/** A group's rows as one group for each schema, in the same order. */
export function bySchema(group: PayloadGroup): SubmitGroup[] {
  const { shared } = group;
  if (shared === undefined) return [group as SubmitGroup];
  return Array.from(shared.uids, (_, i) => partOf(group, shared, i));
}

function partOf(group: PayloadGroup, { uids, segmentFrom }: SharedSchemas, i: number): SubmitGroup {
  const first = segmentFrom[i]!;
  const end = segmentFrom[i + 1]!;
  const from = group.rowFrom[first]!;
  const ts = group.ts.subarray(from, group.rowFrom[end]);
  const byteLength = ts.length * SHARED_VALUE_BYTES;
  const columns = group.columns.map(({ colId, type, form, byteOffset }) => {
    return { colId, type, form, byteOffset: byteOffset + from * SHARED_VALUE_BYTES, byteLength };
  });
  let tsMin = Infinity;
  let tsMax = -Infinity;
  for (let row = 0; row < ts.length; row++) {
    tsMin = Math.min(tsMin, ts[row]!);
    tsMax = Math.max(tsMax, ts[row]!);
  }
  const rowFrom = new Uint32Array(end - first + 1);
  for (let at = 0; at < rowFrom.length; at++) rowFrom[at] = group.rowFrom[first + at]! - from;
  return {
    buffer: group.buffer,
    mode: group.mode,
    rows: ts.length,
    segments: end - first,
    schemaVersion: group.schemaVersion,
    schemaUid: uids[i]!,
    shared: undefined,
    tsMin,
    tsMax,
    uids: group.uids.subarray(first, end),
    rowFrom,
    ts,
    columns,
    byteLength: submitPrefixBytes(end - first, columns.length) + columns.length * byteLength,
  };
}

/** The number of rows in a payload and the tables that they belong to. */
export interface SubmitSummary {
  readonly rows: number;
  readonly uids: readonly number[];
}

/**
 * Counts the rows and lists the table of each segment, without reading any column. The result is a
 * copy, so it stays valid when the payload is overwritten.
 */
export function summarizeSubmit(payload: Uint8Array): SubmitSummary {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  const uids: number[] = [];
  let rows = 0;
  for (let at = 0; at < payload.length; at += view.getUint32(at, true)) {
    rows += view.getUint32(at + 4, true);
    const segments = view.getUint32(at + 8, true);
    for (let i = 0; i < segments; i++)
      uids.push(view.getFloat64(at + SUBMIT_GROUP_HEADER_BYTES + i * 8, true));
  }
  return { rows, uids };
}

/**
 * Whether `test` is true for any group, given its schema and its oldest timestamp. A shared group
 * is tested per supertable. If no group is shared, only the headers are read.
 */
export function someSubmitGroup(
  payload: Uint8Array,
  test: (schemaUid: number, tsMin: number) => boolean,
): boolean {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  const start = isMarkAt(payload, 0) ? SUBMIT_MARK_BYTES : 0;
  for (let at = start; at < payload.length; at += view.getUint32(at, true)) {
    const schemaUid = view.getFloat64(at + 16, true);
    if (schemaUid < 0) return readSubmit(payload).some((one) => test(one.schemaUid, one.tsMin));
    if (test(schemaUid, view.getFloat64(at + 24, true))) return true;
  }
  return false;
}

function readGroup(
  view: DataView,
  payload: Uint8Array,
  at: number,
  mode: SubmitMode,
): PayloadGroup {
  const byteLength = view.getUint32(at, true);
  assert(
    byteLength >= SUBMIT_GROUP_HEADER_BYTES && at + byteLength <= payload.length,
    'a group must have a full header and end within the payload',
  );
  const rows = view.getUint32(at + 4, true);
  const segments = view.getUint32(at + 8, true);
  const columnCount = view.getUint16(at + 12, true);
  const start = payload.byteOffset + at;
  const uidsAt = SUBMIT_GROUP_HEADER_BYTES;
  const rowFromAt = uidsAt + segments * 8;
  const directoryAt = rowFromAt + pad8((segments + 1) * 4);
  const columns: SubmitColumn[] = [];
  for (let i = 0; i < columnCount; i++) {
    const entry = at + directoryAt + i * SUBMIT_DIRECTORY_ENTRY_BYTES;
    columns.push({
      colId: view.getUint16(entry, true),
      type: view.getUint8(entry + 2) as SqlType,
      form: view.getUint8(entry + 3) as ColumnForm,
      byteOffset: start + view.getUint32(entry + 4, true),
      byteLength: view.getUint32(entry + 8, true),
    });
  }
  const schemaUid = view.getFloat64(at + 16, true);
  const isShared = schemaUid < 0;
  return {
    buffer: payload.buffer,
    mode,
    rows,
    segments,
    schemaVersion: view.getUint16(at + 14, true),
    schemaUid: isShared ? 0 : schemaUid,
    shared: isShared ? readSchemas(payload.buffer, start + byteLength, -schemaUid) : undefined,
    tsMin: view.getFloat64(at + 24, true),
    tsMax: view.getFloat64(at + 32, true),
    uids: new Float64Array(payload.buffer, start + uidsAt, segments),
    rowFrom: new Uint32Array(payload.buffer, start + rowFromAt, segments + 1),
    ts: new Float64Array(payload.buffer, columns[0]!.byteOffset, rows),
    columns,
    byteLength,
  };
}

function readSchemas(buffer: ArrayBufferLike, groupEnd: number, count: number): SharedSchemas {
  const at = groupEnd - sharedSchemasBytes(count);
  return {
    uids: new Float64Array(buffer, at, count),
    segmentFrom: new Uint32Array(buffer, at + count * 8, count + 1),
  };
}
