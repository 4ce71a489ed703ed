/** The records of undrop, split and restore, and their bytes after the kind and the database. Page: docs/format/mnode.md. */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import { readUids, writeUids } from '@tdnode/rpc';
import type { Dropped, VgroupMarks } from './db-state.ts';
import { readMany } from './record-fields.ts';

/** Where these are about a dropped database, or about no database, `db` is empty. */
export type OperationRecord = { readonly db: string } & (
  | /** Drops the table or supertable `name`, or with an empty name the database, and keeps it as `Dropped`. */
    {
      readonly kind: 'softDrop';
      readonly id: number;
      readonly name: string;
      readonly droppedAt: number;
    }
  /** Brings a dropped object back under `name`. */
  | { readonly kind: 'undrop'; readonly id: number; readonly name: string }
  /** Makes drops final. */
  | { readonly kind: 'purge'; readonly ids: readonly number[] }
  /** Only in checkpoints. */
  | { readonly kind: 'putDropped'; readonly dropped: Dropped }
  /** Tables that their vnodes have already: see table-rows.ts. */
  | { readonly kind: 'putTables'; readonly rows: Uint8Array }
  | {
      readonly kind: 'moveTables';
      readonly from: number;
      readonly to: number;
      readonly uids: readonly number[];
    }
  | { readonly kind: 'setMarks'; readonly vgId: number; readonly marks: VgroupMarks }
  /** Appends a payload to a vgroup's queue of changes. */
  | { readonly kind: 'queueChange'; readonly vgId: number; readonly payload: Uint8Array }
  /** Lower ids are not given out any more. */
  | { readonly kind: 'reserveIds'; readonly nextVgId: number; readonly nextUid: number }
);

/** Their numbers on disk. */
export const OperationKind = {
  softDrop: 36,
  undrop: 37,
  purge: 38,
  putDropped: 39,
  putTables: 40,
  moveTables: 41,
  setMarks: 42,
  queueChange: 43,
  reserveIds: 44,
} as const satisfies { readonly [K in OperationRecord['kind']]: number };

/** Whether a record is one of these. */
export function isOperationRecord(record: { readonly kind: string }): record is OperationRecord {
  return record.kind in OperationKind;
}

const WHAT = ['database', 'stable', 'table', 'vgroup'] as const;

/** Appends the record's own fields. */
export function writeOperation(writer: ByteWriter, record: OperationRecord): void {
  switch (record.kind) {
    case 'softDrop':
    case 'undrop':
      writer.f64(record.id);
      writer.string(record.name);
      if (record.kind === 'softDrop') writer.f64(record.droppedAt);
      return;
    case 'purge':
      return writeUids(writer, record.ids);
    case 'putDropped':
      return writeDropped(writer, record.dropped);
    case 'putTables':
      return writeBlob(writer, record.rows);
    case 'moveTables':
      writer.u32(record.from);
      writer.u32(record.to);
      return writeUids(writer, record.uids);
    case 'setMarks':
      writer.u32(record.vgId);
      return writeMarks(writer, record.marks);
    case 'queueChange':
      writer.u32(record.vgId);
      return writeBlob(writer, record.payload);
    case 'reserveIds':
      writer.u32(record.nextVgId);
      return writer.f64(record.nextUid);
  }
}

/** Undefined: the kind is none of these. Bytes in the record are views. */
export function readOperation(
  reader: ByteReader,
  kind: number,
  db: string,
): OperationRecord | undefined {
  switch (kind) {
    case OperationKind.softDrop: {
      const [id, name] = [reader.f64(), reader.string()];
      return { kind: 'softDrop', db, id, name, droppedAt: reader.f64() };
    }
    case OperationKind.undrop:
      return { kind: 'undrop', db, id: reader.f64(), name: reader.string() };
    case OperationKind.purge:
      return { kind: 'purge', db, ids: readUids(reader) };
    case OperationKind.putDropped:
      return { kind: 'putDropped', db, dropped: readDropped(reader) };
    case OperationKind.putTables:
      return { kind: 'putTables', db, rows: readBlob(reader) };
    case OperationKind.moveTables:
      return {
        kind: 'moveTables',
        db,
        from: reader.u32(),
        to: reader.u32(),
        uids: readUids(reader),
      };
    case OperationKind.setMarks:
      return { kind: 'setMarks', db, vgId: reader.u32(), marks: readMarks(reader) };
    case OperationKind.queueChange:
      return { kind: 'queueChange', db, vgId: reader.u32(), payload: readBlob(reader) };
    case OperationKind.reserveIds:
      return { kind: 'reserveIds', db, nextVgId: reader.u32(), nextUid: reader.f64() };
    default:
      return undefined;
  }
}

function writeBlob(writer: ByteWriter, bytes: Uint8Array): void {
  writer.varint(bytes.length);
  writer.bytes(bytes);
}

function readBlob(reader: ByteReader): Uint8Array {
  return reader.bytes(reader.varint());
}

function writeDropped(writer: ByteWriter, dropped: Dropped): void {
  writer.f64(dropped.id);
  writer.u8(WHAT.indexOf(dropped.what));
  writer.string(dropped.name);
  writer.f64(dropped.droppedAt);
  writer.f64(dropped.stableUid);
  writer.u32(dropped.tables);
  writer.varint(dropped.vgIds.length);
  for (const vgId of dropped.vgIds) writer.u32(vgId);
  writeBlob(writer, dropped.records);
}

function readDropped(reader: ByteReader): Dropped {
  return {
    id: reader.f64(),
    what: WHAT[reader.u8()] ?? 'table',
    name: reader.string(),
    droppedAt: reader.f64(),
    stableUid: reader.f64(),
    tables: reader.u32(),
    vgIds: readMany(reader, () => reader.u32()),
    records: readBlob(reader),
  };
}

function writeMarks(writer: ByteWriter, marks: VgroupMarks): void {
  writer.u32(marks.openSplit);
  writer.u32(marks.lastSplit);
  writer.u8(Number(marks.hasMovedTables));
  writer.u8(Number(marks.needsCompaction));
  writer.u32(marks.parent);
  writer.f64(marks.parentVersion);
  writer.u32(marks.pinnedAt);
}

function readMarks(reader: ByteReader): VgroupMarks {
  return {
    openSplit: reader.u32(),
    lastSplit: reader.u32(),
    hasMovedTables: reader.u8() === 1,
    needsCompaction: reader.u8() === 1,
    parent: reader.u32(),
    parentVersion: reader.f64(),
    pinnedAt: reader.u32(),
  };
}
