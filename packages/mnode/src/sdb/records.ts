/**
 * Records of the metadata log, one change each; a batch of new child tables is one record.
 * Page: docs/format/mnode.md. Byte layout: kind (u8), then the fields in the order of the interfaces below.
 */
import {
  ByteReader,
  ByteWriter,
  CorruptionError,
  SqlType,
  type DbOptions,
  type Grant,
  type Schema,
  type SqlDialect,
} from '@tdnode/common';
import { readSchema, writeSchema } from '@tdnode/rpc';
import type { TokenState } from '../auth/tokens.ts';
import {
  AlertKind,
  isAlertRecord,
  readAlertRecord,
  writeAlertRecord,
  type AlertRecord,
} from './alert-records.ts';
import {
  FeedKind,
  isFeedRecord,
  readFeedRecord,
  writeFeedRecord,
  type FeedRecord,
} from './feed-records.ts';
import {
  OperationKind,
  isOperationRecord,
  readOperation,
  writeOperation,
  type OperationRecord,
} from './operation-records.ts';
import * as fields from './record-fields.ts';
import type { FillMark } from './record-fields.ts';
import type { SkippedIds } from './skipped-ids.ts';
import { mnodeReplicaId, type DnodeState, type MnodeState, type UserState } from './state.ts';
import type { Move, StreamState } from './db-state.ts';

/** Child tables that go to one vgroup: the very change payload that its vnodes get. */
export interface ChildRun {
  readonly vgId: number;
  readonly payload: Uint8Array;
}

/** Enough to tell its vnodes of it again. */
export interface DroppedTable {
  readonly name: string;
  readonly uid: number;
  readonly vgId: number;
}

/** A stable or a normal table's schema, made or replaced. */
export interface PutSchema {
  readonly kind: 'putSchema';
  readonly db: string;
  readonly uid: number;
  readonly name: string;
  readonly isStable: boolean;
  readonly created: number;
  readonly nextColId: number;
  readonly nextTagId: number;
  readonly schema: Schema;
}

export type SdbRecord =
  | OperationRecord
  | FeedRecord
  | AlertRecord
  | { readonly kind: 'cluster'; readonly id: string; readonly created: number }
  | { readonly kind: 'putUser'; readonly user: UserState }
  | { readonly kind: 'dropUser'; readonly name: string }
  /** All that a user may do from now on; undefined: what his privilege says. `putUser` leaves it as it is. */
  | {
      readonly kind: 'setGrants';
      readonly user: string;
      readonly grants: readonly Grant[] | undefined;
    }
  /** All tokens of a user; `putUser` leaves them as they are. */
  | {
      readonly kind: 'setTokens';
      readonly user: string;
      readonly tokens: readonly TokenState[];
    }
  /** A user's dialect; undefined: the server's. `putUser` leaves it as it is. */
  | {
      readonly kind: 'setUserDialect';
      readonly user: string;
      readonly dialect: SqlDialect | undefined;
    }
  | { readonly kind: 'putDnode'; readonly dnode: DnodeState }
  | { readonly kind: 'dropDnode'; readonly id: number }
  | { readonly kind: 'putMnode'; readonly mnode: MnodeState }
  | { readonly kind: 'dropMnode'; readonly dnodeId: number }
  | {
      readonly kind: 'putDb';
      readonly name: string;
      readonly created: number;
      readonly options: DbOptions;
    }
  | { readonly kind: 'dropDb'; readonly name: string; readonly vgIds: readonly number[] }
  | {
      readonly kind: 'addVgroup';
      readonly db: string;
      readonly vgId: number;
      readonly replicas: readonly number[];
    }
  /** The first copies of a vgroup are there and have taken something. */
  | { readonly kind: 'beginVgroup'; readonly db: string; readonly vgId: number }
  /** A vgroup that has no copy left is given up, with its tables. */
  | { readonly kind: 'dropVgroup'; readonly db: string; readonly vgId: number }
  /** The members of a vgroup, as its own log has them from `membersVersion` on. */
  | {
      readonly kind: 'setReplicas';
      readonly db: string;
      readonly vgId: number;
      readonly membersVersion: number;
      readonly replicas: readonly number[];
    }
  /** What the members are to become; undefined: nothing more. */
  | {
      readonly kind: 'setMove';
      readonly db: string;
      readonly vgId: number;
      readonly move: Move | undefined;
    }
  /** The last life that a copy of a vgroup was given (vgroup 1: an mnode). Only in checkpoints: moves tell it. */
  | { readonly kind: 'setLife'; readonly vgId: number; readonly life: number }
  | PutSchema
  /** Drops a stable and all its child tables. */
  | { readonly kind: 'dropStable'; readonly db: string; readonly uid: number }
  /** A normal table whose schema `putSchema` made just before. */
  | {
      readonly kind: 'putNormal';
      readonly db: string;
      readonly uid: number;
      readonly vgId: number;
      readonly fill: FillMark;
    }
  | {
      readonly kind: 'putChildren';
      readonly db: string;
      readonly created: number;
      readonly fill: FillMark;
      readonly runs: readonly ChildRun[];
    }
  /** Drops child or normal tables. */
  | { readonly kind: 'dropTables'; readonly db: string; readonly tables: readonly DroppedTable[] }
  /** A continuous query that writes the normal table of its uid. */
  | { readonly kind: 'putStream'; readonly db: string; readonly stream: StreamState }
  /** Follows the `putStream` of a query that is not in dialect 2. */
  | {
      readonly kind: 'setStreamDialect';
      readonly db: string;
      readonly uid: number;
      readonly dialect: SqlDialect;
    }
  | { readonly kind: 'dropStream'; readonly db: string; readonly uid: number }
  /** Days that the rows of a stable are kept. */
  | {
      readonly kind: 'setStableKeep';
      readonly db: string;
      readonly uid: number;
      readonly days: number;
    }
  /** After a take-over: ids that may be in use without the metadata knowing it. */
  | { readonly kind: 'skipIds'; readonly ids: SkippedIds }
  /** Replaces the queue of a vgroup's changes; its first payload has the number after `trimmed`. */
  | {
      readonly kind: 'setChanges';
      readonly db: string;
      readonly vgId: number;
      readonly trimmed: number;
      readonly payloads: readonly Uint8Array[];
    }
  /** A majority of the vgroup has synced its changes up to this number. */
  | {
      readonly kind: 'trimChanges';
      readonly db: string;
      readonly vgId: number;
      readonly trimmed: number;
    }
  /** Written by release 0.1.0, with `told`: the encoded records that a vgroup had not got. */
  | {
      readonly kind: 'owe';
      readonly db: string;
      readonly vgId: number;
      readonly records: readonly Uint8Array[];
    }
  /** Every dnode reads segment format 2, so vnodes may write it. It stays in every checkpoint. */
  | { readonly kind: 'enableSegmentFormat2' }
  /** Every mnode writes a checkpoint of this version. The last of its batch. */
  | { readonly kind: 'told' };

/** A dnode without role and flags: read, not written any more. */
const FIRST_PUT_DNODE = 4;

/** Numbers on disk; never used for anything else once given. */
const Kind = {
  cluster: 1,
  putUser: 2,
  dropUser: 3,
  dropDnode: 5,
  putDb: 6,
  dropDb: 7,
  addVgroup: 8,
  putSchema: 9,
  dropStable: 10,
  putNormal: 11,
  putChildren: 12,
  dropTables: 13,
  putDnode: 14,
  putMnode: 15,
  dropMnode: 16,
  setReplicas: 17,
  setMove: 18,
  told: 19,
  putStream: 20,
  dropStream: 21,
  dropVgroup: 22,
  setLife: 23,
  skipIds: 24,
  beginVgroup: 25,
  owe: 26,
  setStableKeep: 27,
  setGrants: 28,
  setTokens: 29,
  setChanges: 30,
  trimChanges: 31,
  setUserDialect: 32,
  setStreamDialect: 33,
  /** `putSchema` with a JSON or VARBINARY type, which older builds must not receive. */
  putSchemaWithNewTypes: 34,
  enableSegmentFormat2: 35,
  ...OperationKind,
  ...FeedKind,
  ...AlertKind,
} as const satisfies { readonly [K in SdbRecord['kind'] | 'putSchemaWithNewTypes']: number };

/** The feature level of this build: see sdb/known-kinds.ts. All later kinds came with level 35. */
export const LAST_KIND: number = Kind.enableSegmentFormat2;

/** The feature level from which vnodes write segment format 2. */
export const SEGMENT_FORMAT_2_LEVEL: number = Kind.enableSegmentFormat2;

/** The number that a record is stored under. */
export function kindNumber(record: SdbRecord): number {
  if (record.kind !== 'putSchema') return Kind[record.kind];
  const { columns, tags } = record.schema;
  return [...columns, ...tags].some(
    ({ type }) => type === SqlType.JSON || type === SqlType.VARBINARY,
  )
    ? Kind.putSchemaWithNewTypes
    : Kind.putSchema;
}

/** The records that store a continuous query. One in dialect 2 needs no record that older dnodes cannot read. */
export function streamRecords(db: string, stream: StreamState): SdbRecord[] {
  const { uid, dialect = 2, options } = stream;
  const records: SdbRecord[] = [{ kind: 'putStream', db, stream }];
  if (dialect !== 2) records.push({ kind: 'setStreamDialect', db, uid, dialect });
  if (options !== undefined) records.push({ kind: 'setStreamOptions', db, uid, options });
  return records;
}

/** Encodes one record. */
export function encodeRecord(record: SdbRecord): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(128);
  writeRecord(writer, record);
  return writer.copy();
}

/** Appends one record to `writer`. */
export function writeRecord(writer: ByteWriter, record: SdbRecord): void {
  writer.u8(kindNumber(record));
  switch (record.kind) {
    case 'cluster':
      writer.string(record.id);
      writer.f64(record.created);
      return;
    case 'putUser':
      fields.writeUser(writer, record.user);
      return;
    case 'dropUser':
      writer.string(record.name);
      return;
    case 'setGrants':
      writer.string(record.user);
      fields.writeGrants(writer, record.grants);
      return;
    case 'setTokens':
      writer.string(record.user);
      fields.writeTokens(writer, record.tokens);
      return;
    case 'setUserDialect':
      writer.string(record.user);
      writer.u8(record.dialect ?? 0);
      return;
    case 'dropDb':
      writer.string(record.name);
      writer.varint(record.vgIds.length);
      for (const vgId of record.vgIds) writer.u32(vgId);
      return;
    case 'putDnode':
      fields.writeDnode(writer, record.dnode);
      return;
    case 'dropDnode':
      writer.u32(record.id);
      return;
    case 'putMnode':
      writer.u32(mnodeReplicaId(record.mnode));
      writer.f64(record.mnode.created);
      return;
    case 'dropMnode':
      writer.u32(record.dnodeId);
      return;
    case 'putDb':
      writer.string(record.name);
      writer.f64(record.created);
      fields.writeDbOptions(writer, record.options);
      return;
    case 'skipIds':
      fields.writeSkipped(writer, record.ids);
      return;
    case 'told':
    case 'enableSegmentFormat2':
      return;
    case 'setLife':
      writer.u32(record.vgId);
      writer.u32(record.life);
      return;
    default:
      if (isAlertRecord(record)) return writeAlertRecord(writer, record);
      writer.string(record.db);
      if (isOperationRecord(record)) writeOperation(writer, record);
      else if (isFeedRecord(record)) writeFeedRecord(writer, record);
      else writeInDb(writer, record);
  }
}

/** The records that change one existing database's catalog or vgroups. */
export type RecordInDb = Exclude<
  Extract<SdbRecord, { readonly db: string }>,
  OperationRecord | FeedRecord | AlertRecord
>;

function writePutSchema(writer: ByteWriter, record: PutSchema): void {
  writer.f64(record.uid);
  writer.string(record.name);
  writer.u8(record.isStable ? 1 : 0);
  writer.f64(record.created);
  writer.u16(record.nextColId);
  writer.u16(record.nextTagId);
  writeSchema(writer, record.schema);
}

function writeQueueRecord(
  writer: ByteWriter,
  record: Extract<SdbRecord, { readonly kind: 'owe' | 'setChanges' | 'trimChanges' }>,
): void {
  writer.u32(record.vgId);
  if (record.kind !== 'owe') writer.f64(record.trimmed);
  if (record.kind === 'trimChanges') return;
  const items = record.kind === 'owe' ? record.records : record.payloads;
  writer.varint(items.length);
  for (const item of items) {
    writer.varint(item.length);
    writer.bytes(item);
  }
}

function writeInDb(writer: ByteWriter, record: RecordInDb): void {
  switch (record.kind) {
    case 'addVgroup':
      writer.u32(record.vgId);
      writer.varint(record.replicas.length);
      for (const id of record.replicas) writer.u32(id);
      return;
    case 'setReplicas':
      writer.u32(record.vgId);
      writer.f64(record.membersVersion);
      writer.varint(record.replicas.length);
      for (const id of record.replicas) writer.u32(id);
      return;
    case 'setMove':
      writer.u32(record.vgId);
      fields.writeMove(writer, record.move);
      return;
    case 'putSchema':
      writePutSchema(writer, record);
      return;
    case 'beginVgroup':
    case 'dropVgroup':
      writer.u32(record.vgId);
      return;
    case 'owe':
    case 'setChanges':
    case 'trimChanges':
      writeQueueRecord(writer, record);
      return;
    case 'dropStable':
    case 'dropStream':
      writer.f64(record.uid);
      return;
    case 'setStableKeep':
      writer.f64(record.uid);
      writer.u32(record.days);
      return;
    case 'putStream':
      fields.writeStream(writer, record.stream);
      return;
    case 'setStreamDialect':
      writer.f64(record.uid);
      writer.u8(record.dialect);
      return;
    case 'putNormal':
      writer.f64(record.uid);
      writer.u32(record.vgId);
      fields.writeFill(writer, record.fill);
      return;
    case 'putChildren':
      writer.f64(record.created);
      fields.writeFill(writer, record.fill);
      writer.varint(record.runs.length);
      for (const run of record.runs) {
        writer.u32(run.vgId);
        writer.varint(run.payload.length);
        writer.bytes(run.payload);
      }
      return;
    case 'dropTables':
      writer.varint(record.tables.length);
      for (const { name, uid, vgId } of record.tables) {
        writer.string(name);
        writer.f64(uid);
        writer.u32(vgId);
      }
      return;
  }
}

/** Decodes one record; run payloads are views into `bytes`. Throws CorruptionError (file empty). */
export function decodeRecord(bytes: Uint8Array): SdbRecord {
  const reader = new ByteReader(bytes);
  const record = readRecord(reader);
  if (reader.error !== undefined)
    throw new CorruptionError('', reader.offset, `metadata record: ${reader.error}`);
  return record;
}

function readRecord(reader: ByteReader): SdbRecord {
  const kind = reader.u8();
  switch (kind) {
    case Kind.cluster:
      return { kind: 'cluster', id: reader.string(), created: reader.f64() };
    case Kind.putUser:
      return { kind: 'putUser', user: fields.readUser(reader) };
    case Kind.dropUser:
      return { kind: 'dropUser', name: reader.string() };
    case Kind.setGrants:
      return { kind: 'setGrants', user: reader.string(), grants: fields.readGrants(reader) };
    case Kind.setTokens:
      return { kind: 'setTokens', user: reader.string(), tokens: fields.readTokens(reader) };
    case Kind.setUserDialect:
      return { kind: 'setUserDialect', user: reader.string(), dialect: fields.readDialect(reader) };
    case FIRST_PUT_DNODE:
      return { kind: 'putDnode', dnode: fields.readFirstDnode(reader) };
    case Kind.putDnode:
      return { kind: 'putDnode', dnode: fields.readDnode(reader) };
    case Kind.putMnode:
      return { kind: 'putMnode', mnode: fields.readMnode(reader) };
    case Kind.dropMnode:
      return { kind: 'dropMnode', dnodeId: reader.u32() };
    case Kind.dropDnode:
      return { kind: 'dropDnode', id: reader.u32() };
    case Kind.putDb:
      return {
        kind: 'putDb',
        name: reader.string(),
        created: reader.f64(),
        options: fields.readDbOptions(reader),
      };
    case Kind.dropDb:
      return {
        kind: 'dropDb',
        name: reader.string(),
        vgIds: fields.readMany(reader, () => reader.u32()),
      };
    case Kind.skipIds:
      return { kind: 'skipIds', ids: fields.readSkipped(reader) };
    case Kind.told:
      return { kind: 'told' };
    case Kind.enableSegmentFormat2:
      return { kind: 'enableSegmentFormat2' };
    case Kind.setLife:
      return { kind: 'setLife', vgId: reader.u32(), life: reader.u32() };
    default: {
      const alert = readAlertRecord(reader, kind);
      if (alert !== undefined) return alert;
      const db = reader.string();
      return (
        readOperation(reader, kind, db) ??
        readFeedRecord(reader, kind, db) ??
        readInDb(reader, kind, db)
      );
    }
  }
}

function readInDb(reader: ByteReader, kind: number, db: string): SdbRecord {
  switch (kind) {
    case Kind.putSchema:
    case Kind.putSchemaWithNewTypes:
      return {
        kind: 'putSchema',
        db,
        uid: reader.f64(),
        name: reader.string(),
        isStable: reader.u8() === 1,
        created: reader.f64(),
        nextColId: reader.u16(),
        nextTagId: reader.u16(),
        schema: readSchema(reader),
      };
    case Kind.dropStable:
      return { kind: 'dropStable', db, uid: reader.f64() };
    case Kind.setStableKeep:
      return { kind: 'setStableKeep', db, uid: reader.f64(), days: reader.u32() };
    case Kind.putStream:
      return { kind: 'putStream', db, stream: fields.readStream(reader) };
    case Kind.setStreamDialect:
      return {
        kind: 'setStreamDialect',
        db,
        uid: reader.f64(),
        dialect: fields.readDialect(reader) ?? 2,
      };
    case Kind.dropStream:
      return { kind: 'dropStream', db, uid: reader.f64() };
    case Kind.putNormal:
      return {
        kind: 'putNormal',
        db,
        uid: reader.f64(),
        vgId: reader.u32(),
        fill: fields.readFill(reader),
      };
    case Kind.putChildren:
      return {
        kind: 'putChildren',
        db,
        created: reader.f64(),
        fill: fields.readFill(reader),
        runs: fields.readMany(reader, () => ({
          vgId: reader.u32(),
          payload: reader.bytes(reader.varint()),
        })),
      };
    case Kind.dropTables:
      return {
        kind: 'dropTables',
        db,
        tables: fields.readMany(reader, () => ({
          name: reader.string(),
          uid: reader.f64(),
          vgId: reader.u32(),
        })),
      };
    default:
      return readOfVgroup(reader, kind, db);
  }
}

function readOfVgroup(reader: ByteReader, kind: number, db: string): SdbRecord {
  switch (kind) {
    case Kind.addVgroup:
      return {
        kind: 'addVgroup',
        db,
        vgId: reader.u32(),
        replicas: fields.readMany(reader, () => reader.u32()),
      };
    case Kind.beginVgroup:
      return { kind: 'beginVgroup', db, vgId: reader.u32() };
    case Kind.dropVgroup:
      return { kind: 'dropVgroup', db, vgId: reader.u32() };
    case Kind.owe:
      return {
        kind: 'owe',
        db,
        vgId: reader.u32(),
        records: fields.readMany(reader, () => reader.bytes(reader.varint())),
      };
    case Kind.setChanges:
      return {
        kind: 'setChanges',
        db,
        vgId: reader.u32(),
        trimmed: reader.f64(),
        payloads: fields.readMany(reader, () => reader.bytes(reader.varint())),
      };
    case Kind.trimChanges:
      return { kind: 'trimChanges', db, vgId: reader.u32(), trimmed: reader.f64() };
    case Kind.setReplicas:
      return {
        kind: 'setReplicas',
        db,
        vgId: reader.u32(),
        membersVersion: reader.f64(),
        replicas: fields.readMany(reader, () => reader.u32()),
      };
    case Kind.setMove:
      return { kind: 'setMove', db, vgId: reader.u32(), move: fields.readMove(reader) };
    default:
      throw new CorruptionError('', reader.offset, `metadata record: unknown kind ${kind}`);
  }
}
