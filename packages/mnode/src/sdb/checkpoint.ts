/**
 * The checkpoint: the whole metadata state in one file, so that startup reads only it and the WAL
 * records after it. See docs/internals/formats/mnode.md.
 *
 * The file is replaced atomically (write, fsync, rename, fsync of the folder). A checksum mismatch
 * is corruption that only another mnode can repair, because the WAL before the checkpoint may be
 * gone.
 */
import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CorruptionError, type FileSystem } from '@tdnode/common';
import { decodeRecord, writeRecord, type SdbRecord } from '@tdnode/contracts';
import { alertStateRecords } from './apply-alerts.ts';
import { applyRecord, beginWithTables } from './apply.ts';
import { countTables, type DbState } from './db-state.ts';
import { databaseDefinitions, userRecords } from './definitions.ts';
import { MNODE_VGID } from './replication.ts';
import { emptyState, type SdbState } from './state.ts';
import type { TableList } from './table-index.ts';
import { tagValueRecords } from './tag-values.ts';

/** The checkpoint's file name in the mnode's folder. */
export const CHECKPOINT_FILE = 'checkpoint';
const MAGIC = 0x4e4d4454; // "TDMN"
/** Version of the file format. */
const FORMAT = 1;
const HEADER_BYTES = 32;

export interface Checkpoint {
  readonly state: SdbState;
  /** Version of the last WAL record that it includes. */
  readonly version: number;
  /** Size of the file. */
  readonly bytes: number;
}

/** Reads `dir/checkpoint`. Returns an empty state if there is none. */
export function readCheckpoint(fs: FileSystem, dir: string): Checkpoint {
  const path = `${dir}/${CHECKPOINT_FILE}`;
  if (!fs.exists(path)) return { state: emptyState(), version: 0, bytes: 0 };
  const bytes = fs.readFile(path);
  const { version, body } = verifiedBody(bytes, path);
  return { state: decodeState(body, path), version, bytes: bytes.length };
}

/** Checks the header and checksum of a checkpoint file; throws CorruptionError. */
export function verifiedBody(
  bytes: Uint8Array,
  path: string,
): { readonly version: number; readonly body: Uint8Array } {
  const header = new ByteReader(bytes);
  const magic = header.u32();
  const format = header.u32();
  const crc = header.u32();
  const reserved = header.u32();
  const version = header.f64();
  const length = header.f64();
  if (header.error !== undefined || magic !== MAGIC)
    throw new CorruptionError(path, 0, 'not a checkpoint of the metadata');
  if (format !== FORMAT)
    throw new CorruptionError(
      path,
      4,
      `checkpoint format ${format}, this build supports ${FORMAT}`,
    );
  if (reserved !== 0) throw new CorruptionError(path, 12, 'header is corrupt');
  // The file system may return a Buffer, whose subarrays (one per table name) cost three times as
  // much as a plain Uint8Array's.
  const body = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length).subarray(HEADER_BYTES);
  if (body.length !== length)
    throw new CorruptionError(path, 24, `body has ${body.length} bytes, expected ${length}`);
  if (crc32(bytes.subarray(16)) !== crc)
    throw new CorruptionError(path, 8, 'checksum does not match');
  return { version, body };
}

/** A snapshot of the metadata at one version, as the bytes of a checkpoint file. */
export interface CheckpointImage {
  readonly version: number;
  /** Size of the whole file. */
  readonly byteLength: number;
  /**
   * The file after its header, in pieces of a few thousand tables. Each piece is valid only until
   * the next is requested. It can be read once.
   */
  readonly pieces: () => Iterable<Uint8Array>;
}

/** Tables per piece: about 1 ms of work. */
const PIECE_TABLES = 4096;

/** Snapshots the state for a checkpoint. The state may change while the pieces are read. */
export function checkpointImage(state: SdbState, version: number): CheckpointImage {
  const definitions = new ByteWriter(4096);
  writeDefinitions(definitions, state);
  const dbs = [...state.dbs.values()].map(tablesOf);
  const byteLength = dbs.reduce(
    (sum, { head, bytes }) => sum + head.length + bytes,
    HEADER_BYTES + definitions.length,
  );
  return {
    version,
    byteLength,
    *pieces() {
      yield definitions.view();
      for (const { head, list, uidBySchema } of dbs) {
        yield head;
        const writer = new ByteWriter(PIECE_TABLES * 64);
        for (let position = 0; position < list.length; position += PIECE_TABLES) {
          writer.reset();
          const end = Math.min(list.length, position + PIECE_TABLES);
          writeTables(writer, list, { from: position, to: end, uidBySchema });
          yield writer.view();
        }
        list.free();
      }
    },
  };
}

/**
 * Encodes the file header. `crc` is the checksum of all pieces, computed with `crcOfHeader` as its
 * initial value.
 */
export function checkpointHeader(
  { version, byteLength }: CheckpointImage,
  crc: number,
): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES);
  writer.u32(MAGIC);
  writer.u32(FORMAT);
  writer.u32(crc);
  writer.u32(0);
  writer.f64(version);
  writer.f64(byteLength - HEADER_BYTES);
  return writer.view();
}

/**
 * Returns the checksum of the header's version and length, which is the initial value for the
 * file's checksum.
 */
export function crcOfHeader(image: CheckpointImage): number {
  return crc32(checkpointHeader(image, 0).subarray(16));
}

/** Encodes a whole checkpoint file in memory. */
export function encodeCheckpoint(state: SdbState, version: number): Uint8Array {
  const image = checkpointImage(state, version);
  const bytes = new Uint8Array(image.byteLength);
  let at = HEADER_BYTES;
  let crc = crcOfHeader(image);
  for (const piece of image.pieces()) {
    bytes.set(piece, at);
    at += piece.length;
    crc = crc32(piece, crc);
  }
  bytes.set(checkpointHeader(image, crc));
  return bytes;
}

function writeDefinitions(writer: ByteWriter, state: SdbState): void {
  writer.f64(state.nextUid);
  writer.u32(state.nextVgId);
  writer.u32(state.nextDnodeId);
  const records = definitionsOf(state);
  const scratch = new ByteWriter(1024);
  writer.varint(records.length);
  for (const record of records) {
    scratch.reset();
    writeRecord(scratch, record);
    writer.varint(scratch.length);
    writer.bytes(scratch.view());
  }
  writer.varint(state.dbs.size);
}

/** Returns the records that recreate everything but the tables. */
function definitionsOf(state: SdbState): SdbRecord[] {
  const records: SdbRecord[] = [];
  if (state.clusterId !== '')
    records.push({ kind: 'cluster', id: state.clusterId, created: state.clusterCreated });
  if (state.featureLevel > 0) records.push({ kind: 'setFeatureLevel', level: state.featureLevel });
  if (state.settings !== undefined) records.push({ kind: 'putSettings', settings: state.settings });
  for (const user of state.users.values()) records.push(...userRecords(user));
  for (const [user, unlisted] of state.unlisted)
    records.push({ kind: 'putUnlisted', user, unlisted });
  for (const dnode of state.dnodes.values()) records.push({ kind: 'putDnode', dnode });
  for (const [id, marks] of state.dnodeMarks) records.push({ kind: 'markDnode', id, marks });
  for (const mnode of state.mnodes.values()) records.push({ kind: 'putMnode', mnode });
  if (state.lastMnodeIncarnation > 0)
    records.push({ kind: 'setLife', vgId: MNODE_VGID, life: state.lastMnodeIncarnation });
  for (const job of state.jobs.values()) records.push({ kind: 'putJob', job });
  for (const transfer of state.droppedSources.values())
    records.push({ kind: 'putDroppedSource', transfer });
  for (const ids of state.skipped) records.push({ kind: 'skipIds', ids });
  for (const dropped of state.dropped.values())
    records.push({ kind: 'putDropped', db: '', dropped });
  const dbs = [...state.dbs.values()];
  const vgroups = dbs.flatMap((db) => db.vgroups);
  return records.concat(
    dbs.flatMap(databaseDefinitions),
    vgroups.flatMap(({ vgId, tagValues }) => tagValueRecords(vgId, tagValues)),
    alertStateRecords(state.alerts),
  );
}

/** A snapshot of one database's tables. */
interface DbTables {
  readonly head: Uint8Array;
  readonly list: TableList;
  readonly uidBySchema: Float64Array;
  /** Encoded size of all tables. */
  readonly bytes: number;
}

/** Encoded size of a table, excluding its name. */
const ROW_BYTES = 28;

function tablesOf(db: DbState): DbTables {
  const head = new ByteWriter(64);
  head.string(db.name);
  head.u32(db.room);
  head.u16(db.current);
  head.varint(db.tables.size);
  const list = db.tables.list();
  const uidBySchema = Float64Array.from(db.schemas, (schema) => schema?.uid ?? 0);
  let bytes = db.tables.size * ROW_BYTES;
  for (let position = 0; position < list.length; position++) {
    const length = list.nameLength(position);
    if (length >= 0) bytes += length + (length < 128 ? 1 : 2);
  }
  return { head: head.view(), list, uidBySchema, bytes };
}

function writeTables(
  writer: ByteWriter,
  list: TableList,
  part: { readonly from: number; readonly to: number; readonly uidBySchema: Float64Array },
): void {
  for (let position = part.from; position < part.to; position++) {
    const name = list.name(position);
    if (name === undefined) continue;
    const { uid, vgId, schema, created } = list.row(position);
    writer.varint(name.length);
    writer.bytes(name);
    writer.f64(uid);
    writer.u32(vgId);
    writer.f64(part.uidBySchema[schema]!);
    writer.f64(created);
  }
}

function decodeState(body: Uint8Array, path: string): SdbState {
  const reader = new ByteReader(body);
  const state = emptyState();
  const nextUid = reader.f64();
  const nextVgId = reader.u32();
  const nextDnodeId = reader.u32();
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--) {
    const bytes = reader.bytes(reader.varint());
    if (reader.error === undefined) applyRecord(state, decodeRecord(bytes));
  }
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    readTables(reader, state, path);
  if (reader.error !== undefined)
    throw new CorruptionError(path, HEADER_BYTES + reader.offset, reader.error);
  state.nextUid = nextUid;
  state.nextVgId = nextVgId;
  state.nextDnodeId = nextDnodeId;
  return state;
}

function readTables(reader: ByteReader, state: SdbState, path: string): void {
  const db = state.dbs.get(reader.string());
  if (db === undefined)
    throw new CorruptionError(path, HEADER_BYTES + reader.offset, 'tables of an unknown database');
  db.room = reader.u32();
  db.current = reader.u16();
  const count = reader.varint();
  db.tables.reserve(count);
  for (let left = count; left > 0; left--) {
    const name = reader.bytes(reader.varint());
    const uid = reader.f64();
    const vgId = reader.u32();
    const schema = db.schemaByUid.get(reader.f64());
    const created = reader.f64();
    if (reader.error !== undefined) return;
    if (schema === undefined)
      throw new CorruptionError(path, HEADER_BYTES + reader.offset, 'a table without a schema');
    db.tables.add(name, { uid, vgId, schema: schema.ordinal, created });
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup === undefined)
      throw new CorruptionError(path, HEADER_BYTES + reader.offset, 'a table without a vgroup');
    countTables(schema, vgroup, 1);
  }
  beginWithTables(db);
}
