/**
 * The change payload: what the mnode tells a vnode about its tables, and what the vnode's log keeps of it.
 * Page: docs/format/change.md. One payload is applied whole.
 */
import {
  ByteReader,
  ByteWriter,
  CorruptionError,
  type Column,
  type Schema,
  type SqlType,
  type TagValue,
} from '@tdnode/common';

export type Change =
  /**
   * First in a payload of the mnode's change stream. The vnode takes the payload only if `after` is the number of its last change,
   * which is `last` from then on.
   */
  | { readonly kind: 'sequence'; readonly after: number; readonly last: number }
  /** Makes or replaces the schema of a stable or a normal table. */
  | {
      readonly kind: 'putSchema';
      readonly uid: number;
      readonly name: string;
      readonly isStable: boolean;
      readonly schema: Schema;
    }
  /** Makes tables: child tables of `stableUid`, or the normal table of that schema uid (`tags` empty). */
  | {
      readonly kind: 'createTables';
      readonly schemaUid: number;
      /** Left out: the values are in the order of the schema that the vnode has, as release 0.1.0 wrote them. */
      readonly layout?: TagLayout;
      readonly tables: readonly NewTable[];
    }
  | { readonly kind: 'dropTables'; readonly uids: readonly number[] }
  /** Drops a stable's schema and all its child tables. */
  | { readonly kind: 'dropStable'; readonly uid: number }
  | {
      readonly kind: 'setTag';
      readonly uid: number;
      readonly colId: number;
      readonly value: TagValue;
    }
  /** Deletes the rows of a table, or of all child tables of a stable, in `[from, to]` (ticks). */
  | {
      readonly kind: 'deleteRows';
      readonly uid: number;
      readonly isStable: boolean;
      readonly from: number;
      readonly to: number;
    }
  /** Tables or supertables were dropped and may come back: they keep their rows. `isComplete`: no others are hidden. */
  | { readonly kind: 'hide'; readonly uids: readonly number[]; readonly isComplete: boolean }
  /** A hidden table or supertable is back, a table under `name`. */
  | { readonly kind: 'reveal'; readonly uid: number; readonly name: string }
  /**
   * These tables take no more changes, because they move to vgroup `target`. Splits after the one to `after` were given up, and their
   * tables stay. With `target` equal to `after` and no tables, that is all it does.
   */
  | {
      readonly kind: 'release';
      readonly after: number;
      readonly target: number;
      readonly uids: readonly number[];
    }
  /** Drops the tables that moved to vgroups up to `upTo`. */
  | { readonly kind: 'purgeMoved'; readonly upTo: number }
  /** The deletes of this payload were planned after the vgroup's split to `lastSplit`. */
  | { readonly kind: 'placement'; readonly lastSplit: number };

/** Which tags the values of new child tables belong to. */
export interface TagLayout {
  /** The version of the supertable's schema that they were created under. */
  readonly schemaVersion: number;
  readonly tagIds: readonly number[];
}

export interface NewTable {
  readonly uid: number;
  readonly name: string;
  /** One value per tag of the layout. */
  readonly tags: readonly TagValue[];
}

const Kind = {
  putSchema: 1,
  createTables: 2,
  dropTables: 3,
  dropStable: 4,
  setTag: 5,
  deleteRows: 6,
  sequence: 7,
  hide: 9,
  reveal: 10,
  release: 11,
  purgeMoved: 12,
  placement: 13,
} as const;

/** `createTables` with a layout. */
const CREATE_CHILDREN = 8;

/** Encodes changes that are applied together. */
export function encodeChanges(changes: readonly Change[]): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(256);
  writer.varint(changes.length);
  for (const change of changes) writeChange(writer, change);
  return writer.copy();
}

/** One payload of several, in their order. */
export function joinChanges(payloads: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const readers = payloads.map((payload) => new ByteReader(payload));
  const writer = new ByteWriter(1024);
  writer.varint(readers.reduce((sum, reader) => sum + reader.varint(), 0));
  readers.forEach(({ offset }, i) => writer.bytes(payloads[i]!.subarray(offset)));
  return writer.copy();
}

function writeChange(writer: ByteWriter, change: Change): void {
  const hasLayout = change.kind === 'createTables' && change.layout !== undefined;
  writer.u8(hasLayout ? CREATE_CHILDREN : Kind[change.kind]);
  switch (change.kind) {
    case 'sequence':
      writer.f64(change.after);
      writer.f64(change.last);
      return;
    case 'putSchema':
      writer.f64(change.uid);
      writer.string(change.name);
      writer.u8(change.isStable ? 1 : 0);
      writeSchema(writer, change.schema);
      return;
    case 'createTables':
      writer.f64(change.schemaUid);
      if (change.layout !== undefined) writeLayout(writer, change.layout);
      writer.varint(change.tables.length);
      for (const table of change.tables) {
        writer.f64(table.uid);
        writer.string(table.name);
        writer.varint(table.tags.length);
        for (const tag of table.tags) writeTagValue(writer, tag);
      }
      return;
    case 'dropTables':
      writeUids(writer, change.uids);
      return;
    case 'dropStable':
      writer.f64(change.uid);
      return;
    case 'setTag':
      writer.f64(change.uid);
      writer.u16(change.colId);
      writeTagValue(writer, change.value);
      return;
    case 'deleteRows':
      writer.f64(change.uid);
      writer.u8(change.isStable ? 1 : 0);
      writer.f64(change.from);
      writer.f64(change.to);
      return;
    default:
      writeMark(writer, change);
  }
}

/** The changes of undrop and split, which mark tables instead of altering them. */
export type MarkChange = Extract<
  Change,
  { readonly kind: 'hide' | 'reveal' | 'release' | 'purgeMoved' | 'placement' }
>;

function writeMark(writer: ByteWriter, change: MarkChange): void {
  switch (change.kind) {
    case 'hide':
      writer.u8(change.isComplete ? 1 : 0);
      return writeUids(writer, change.uids);
    case 'reveal':
      writer.f64(change.uid);
      return writer.string(change.name);
    case 'release':
      writer.u32(change.after);
      writer.u32(change.target);
      return writeUids(writer, change.uids);
    case 'purgeMoved':
      return writer.u32(change.upTo);
    case 'placement':
      return writer.u32(change.lastSplit);
  }
}

/** A count, then each uid as an f64. */
export function writeUids(writer: ByteWriter, uids: readonly number[]): void {
  writer.varint(uids.length);
  for (const uid of uids) writer.f64(uid);
}

/** Reads what `writeUids` wrote. */
export function readUids(reader: ByteReader): number[] {
  const uids: number[] = [];
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    uids.push(reader.f64());
  return uids;
}

/** Decodes a change payload; throws CorruptionError (file empty: the caller knows which) when it is malformed. */
export function decodeChanges(payload: Uint8Array): Change[] {
  const reader = new ByteReader(payload);
  const changes: Change[] = [];
  const count = reader.varint();
  for (let i = 0; i < count && reader.error === undefined; i++) changes.push(readChange(reader));
  if (reader.error !== undefined)
    throw new CorruptionError('', reader.offset, `change payload: ${reader.error}`);
  return changes;
}

function readChange(reader: ByteReader): Change {
  const kind = reader.u8();
  switch (kind) {
    case Kind.putSchema:
      return {
        kind: 'putSchema',
        uid: reader.f64(),
        name: reader.string(),
        isStable: reader.u8() === 1,
        schema: readSchema(reader),
      };
    case Kind.sequence:
      return { kind: 'sequence', after: reader.f64(), last: reader.f64() };
    case Kind.createTables:
    case CREATE_CHILDREN: {
      const schemaUid = reader.f64();
      const layout = kind === CREATE_CHILDREN ? { layout: readLayout(reader) } : {};
      const tables: NewTable[] = [];
      const count = reader.varint();
      for (let i = 0; i < count && reader.error === undefined; i++)
        tables.push(readNewTable(reader));
      return { kind: 'createTables', schemaUid, ...layout, tables };
    }
    case Kind.dropTables:
      return { kind: 'dropTables', uids: readUids(reader) };
    case Kind.dropStable:
      return { kind: 'dropStable', uid: reader.f64() };
    case Kind.setTag:
      return {
        kind: 'setTag',
        uid: reader.f64(),
        colId: reader.u16(),
        value: readTagValue(reader),
      };
    case Kind.deleteRows:
      return {
        kind: 'deleteRows',
        uid: reader.f64(),
        isStable: reader.u8() === 1,
        from: reader.f64(),
        to: reader.f64(),
      };
    default:
      return readMark(reader, kind);
  }
}

function readMark(reader: ByteReader, kind: number): MarkChange {
  switch (kind) {
    case Kind.hide:
      return { kind: 'hide', isComplete: reader.u8() === 1, uids: readUids(reader) };
    case Kind.reveal:
      return { kind: 'reveal', uid: reader.f64(), name: reader.string() };
    case Kind.release:
      return { kind: 'release', after: reader.u32(), target: reader.u32(), uids: readUids(reader) };
    case Kind.purgeMoved:
      return { kind: 'purgeMoved', upTo: reader.u32() };
    case Kind.placement:
      return { kind: 'placement', lastSplit: reader.u32() };
    default:
      throw new CorruptionError('', reader.offset, `change payload: unknown kind ${kind}`);
  }
}

function writeLayout(writer: ByteWriter, { schemaVersion, tagIds }: TagLayout): void {
  writer.u32(schemaVersion);
  writer.varint(tagIds.length);
  for (const id of tagIds) writer.u16(id);
}

function readLayout(reader: ByteReader): TagLayout {
  const schemaVersion = reader.u32();
  const tagIds: number[] = [];
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    tagIds.push(reader.u16());
  return { schemaVersion, tagIds };
}

function readNewTable(reader: ByteReader): NewTable {
  const uid = reader.f64();
  const name = reader.string();
  const tags: TagValue[] = [];
  const count = reader.varint();
  for (let i = 0; i < count && reader.error === undefined; i++) tags.push(readTagValue(reader));
  return { uid, name, tags };
}

/**
 * Calls `visit` with each new child table of a payload that only creates child tables, without an object a
 * table; `name` is a view into the payload. Throws CorruptionError when the payload is anything else.
 */
export function visitNewTables(
  payload: Uint8Array,
  visit: (schemaUid: number, uid: number, name: Uint8Array) => void,
): void {
  const reader = new ByteReader(payload);
  const changes = reader.varint();
  for (let i = 0; i < changes && reader.error === undefined; i++) {
    const kind = reader.u8();
    if (kind !== Kind.createTables && kind !== CREATE_CHILDREN)
      throw new CorruptionError('', reader.offset, 'change payload: not only new tables');
    const schemaUid = reader.f64();
    if (kind === CREATE_CHILDREN) readLayout(reader);
    const tables = reader.varint();
    for (let k = 0; k < tables && reader.error === undefined; k++) {
      const uid = reader.f64();
      const name = reader.bytes(reader.varint());
      for (let tags = reader.varint(); tags > 0 && reader.error === undefined; tags--)
        skipTagValue(reader);
      if (reader.error === undefined) visit(schemaUid, uid, name);
    }
  }
  if (reader.error !== undefined)
    throw new CorruptionError('', reader.offset, `change payload: ${reader.error}`);
}

function skipTagValue(reader: ByteReader): void {
  const kind = reader.u8();
  if (kind === 3) reader.skip(reader.varint());
  else if (kind !== 0) reader.skip(8);
}

/** One tag value with its kind: 0 NULL, 1 double, 2 int64 beyond ±2⁵³ (as bits), 3 bytes. */
export function writeTagValue(writer: ByteWriter, value: TagValue): void {
  if (value === null) {
    writer.u8(0);
  } else if (typeof value === 'number') {
    writer.u8(1);
    writer.f64(value);
  } else if (typeof value === 'bigint') {
    writer.u8(value < 0n ? 2 : 4);
    writer.i64(BigInt.asIntN(64, value));
  } else {
    writer.u8(3);
    writer.varint(value.length);
    writer.bytes(value);
  }
}

/** Reads what `writeTagValue` wrote; bytes are a copy. */
export function readTagValue(reader: ByteReader): TagValue {
  switch (reader.u8()) {
    case 1:
      return reader.f64();
    case 2:
      return reader.i64();
    case 4:
      return BigInt.asUintN(64, reader.i64());
    case 3:
      return new Uint8Array(reader.bytes(reader.varint()));
    default:
      return null;
  }
}

export function writeSchema(writer: ByteWriter, schema: Schema): void {
  writer.u32(schema.version);
  writeColumns(writer, schema.columns);
  writeColumns(writer, schema.tags);
}

export function readSchema(reader: ByteReader): Schema {
  return { version: reader.u32(), columns: readColumns(reader), tags: readColumns(reader) };
}

function writeColumns(writer: ByteWriter, columns: readonly Column[]): void {
  writer.varint(columns.length);
  for (const column of columns) {
    writer.u16(column.colId);
    writer.u8(column.type);
    writer.u16(column.bytes);
    writer.string(column.name);
  }
}

function readColumns(reader: ByteReader): Column[] {
  const columns: Column[] = [];
  const count = reader.varint();
  for (let i = 0; i < count && reader.error === undefined; i++) {
    const colId = reader.u16();
    const type = reader.u8() as SqlType;
    columns.push({ colId, type, bytes: reader.u16(), name: reader.string() });
  }
  return columns;
}
