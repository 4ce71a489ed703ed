/** Parts of the metadata's records: users, dnodes, streams, options, as bytes. Page: docs/format/mnode.md. */
import {
  dnodeOf,
  lifeOf,
  replicaIdOf,
  type ByteReader,
  type ByteWriter,
  type DbOptions,
  type Grant,
  type Precision,
  type SqlDialect,
} from '@tdnode/common';
import type { DnodeRole } from '@tdnode/rpc';
import type { TokenState } from '../auth/tokens.ts';
import type { SkippedIds } from './skipped-ids.ts';
import type { DnodeState, MnodeState, Privilege, UserState } from './state.ts';
import type { Move, StreamState } from './db-state.ts';

const privileges: readonly Privilege[] = ['super', 'writable', 'readable'];
const precisions: readonly Precision[] = ['ms', 'us', 'ns'];

/** Where the next table goes, after this record. */
export interface FillMark {
  readonly room: number;
  readonly current: number;
}

/** A list: a varint count, and the items. */
export function readMany<T>(reader: ByteReader, read: () => T): T[] {
  const items: T[] = [];
  const count = reader.varint();
  for (let i = 0; i < count && reader.error === undefined; i++) items.push(read());
  return items;
}

/** `fill`. */
export function writeFill(writer: ByteWriter, fill: FillMark): void {
  writer.u32(fill.room);
  writer.u16(fill.current);
}

/** `fill`. */
export function readFill(reader: ByteReader): FillMark {
  return { room: reader.u32(), current: reader.u16() };
}

/** Fields of `putStream` behind the database. */
export function writeStream(writer: ByteWriter, stream: StreamState): void {
  writer.f64(stream.uid);
  writer.string(stream.user);
  writer.string(stream.db);
  writer.string(stream.timezone);
  writer.f64(stream.created);
  writer.string(stream.sql);
}

/** Fields of `putStream` behind the database. */
export function readStream(reader: ByteReader): StreamState {
  return {
    uid: reader.f64(),
    user: reader.string(),
    db: reader.string(),
    timezone: reader.string(),
    created: reader.f64(),
    sql: reader.string(),
  };
}

/** A dialect's number; 0 stands for none. */
export function readDialect(reader: ByteReader): SqlDialect | undefined {
  const value = reader.u8();
  return value === 2 || value === 3 ? value : undefined;
}

/** Bits of a dnode's flags. */
const Flag = { isDropping: 1, hasJoined: 2 } as const;

/** Fields of `putDnode`. */
export function writeDnode(writer: ByteWriter, dnode: DnodeState): void {
  writer.u32(dnode.id);
  writer.string(dnode.endPoint);
  writer.f64(dnode.created);
  writer.u8(dnode.role);
  writer.u8((dnode.isDropping ? Flag.isDropping : 0) | (dnode.hasJoined ? Flag.hasJoined : 0));
}

/** A dnode as it was written before there were several. */
export function readFirstDnode(reader: ByteReader): DnodeState {
  return {
    id: reader.u32(),
    endPoint: reader.string(),
    created: reader.f64(),
    role: 0,
    isDropping: false,
    hasJoined: true,
  };
}

/** Fields of `putDnode`. */
export function readDnode(reader: ByteReader): DnodeState {
  const dnode = readFirstDnode(reader);
  const role = reader.u8();
  const flags = reader.u8();
  return {
    ...dnode,
    role: role <= 2 ? (role as DnodeRole) : 0,
    isDropping: (flags & Flag.isDropping) !== 0,
    hasJoined: (flags & Flag.hasJoined) !== 0,
  };
}

/** Fields of `putMnode`: the replica's id says dnode and life. */
export function readMnode(reader: ByteReader): MnodeState {
  const id = reader.u32();
  return { dnodeId: dnodeOf(id), life: lifeOf(id), created: reader.f64() };
}

/** A move: the replica that comes, and the dnode whose replica goes. */
export function writeMove(writer: ByteWriter, move: Move | undefined): void {
  writer.u32(move === undefined ? 0 : replicaIdOf(move.life, move.target));
  writer.u32(move?.source ?? 0);
}

/** A move; undefined where nobody comes and nobody goes. */
export function readMove(reader: ByteReader): Move | undefined {
  const target = reader.u32();
  const source = reader.u32();
  if (target === 0 && source === 0) return undefined;
  return { target: dnodeOf(target), source, life: lifeOf(target) };
}

/** Fields of `putUser`. */
export function writeUser(writer: ByteWriter, user: UserState): void {
  writer.string(user.name);
  writer.u8(privileges.indexOf(user.privilege));
  writer.varint(user.salt.length);
  writer.bytes(user.salt);
  writer.varint(user.hash.length);
  writer.bytes(user.hash);
  writer.f64(user.created);
}

/** Fields of `putUser`. */
export function readUser(reader: ByteReader): UserState {
  return {
    name: reader.string(),
    privilege: privileges[reader.u8()] ?? 'readable',
    salt: reader.bytes(reader.varint()).slice(),
    hash: reader.bytes(reader.varint()).slice(),
    created: reader.f64(),
  };
}

/** Bits of a grant; the first byte of a list says whether there is one. */
const RightBit = { read: 1, write: 2 } as const;

/** Fields of `setGrants` behind the user. */
export function writeGrants(writer: ByteWriter, grants: readonly Grant[] | undefined): void {
  writer.u8(grants === undefined ? 0 : 1);
  if (grants === undefined) return;
  writer.varint(grants.length);
  for (const { db, read, write } of grants) {
    writer.string(db);
    writer.u8((read ? RightBit.read : 0) | (write ? RightBit.write : 0));
  }
}

/** Fields of `setGrants` behind the user. */
export function readGrants(reader: ByteReader): Grant[] | undefined {
  if (reader.u8() === 0) return undefined;
  return readMany(reader, () => {
    const db = reader.string();
    const bits = reader.u8();
    return { db, read: (bits & RightBit.read) !== 0, write: (bits & RightBit.write) !== 0 };
  });
}

/** Fields of `setTokens` behind the user. */
export function writeTokens(writer: ByteWriter, tokens: readonly TokenState[]): void {
  writer.varint(tokens.length);
  for (const { name, hash, isEnabled, created, expires } of tokens) {
    writer.string(name);
    writer.bytes(hash);
    writer.u8(isEnabled ? 1 : 0);
    writer.f64(created);
    writer.f64(expires);
  }
}

const TOKEN_HASH_BYTES = 32;

/** Fields of `setTokens` behind the user. */
export function readTokens(reader: ByteReader): TokenState[] {
  return readMany(reader, () => ({
    name: reader.string(),
    hash: reader.bytes(TOKEN_HASH_BYTES).slice(),
    isEnabled: reader.u8() === 1,
    created: reader.f64(),
    expires: reader.f64(),
  }));
}

/** Set in the precision byte of database options that end with `future`. */
const HAS_FUTURE = 0x80;

/** `options`. */
export function writeDbOptions(writer: ByteWriter, options: DbOptions): void {
  for (const value of [
    options.replica,
    options.quorum,
    options.comp,
    options.walLevel,
    options.update,
    options.cacheLast,
  ]) {
    writer.u8(value);
  }
  writer.u8(
    precisions.indexOf(options.precision) | (options.future === undefined ? 0 : HAS_FUTURE),
  );
  for (const value of [
    options.days,
    ...options.keep,
    options.cache,
    options.blocks,
    options.minRows,
    options.maxRows,
    options.fsync,
  ]) {
    writer.u32(value);
  }
  if (options.future !== undefined) writer.u32(options.future);
}

/** `options`. */
export function readDbOptions(reader: ByteReader): DbOptions {
  const small = {
    replica: reader.u8(),
    quorum: reader.u8(),
    comp: reader.u8(),
    walLevel: reader.u8(),
    update: reader.u8(),
    cacheLast: reader.u8(),
  };
  const flags = reader.u8();
  return {
    ...small,
    precision: precisions[flags & ~HAS_FUTURE] ?? 'ms',
    days: reader.u32(),
    keep: [reader.u32(), reader.u32(), reader.u32()],
    cache: reader.u32(),
    blocks: reader.u32(),
    minRows: reader.u32(),
    maxRows: reader.u32(),
    fsync: reader.u32(),
    ...((flags & HAS_FUTURE) === 0 ? {} : { future: reader.u32() }),
  };
}

/** Epoch u32; vgIds and dnode ids, each from u32 and to u32; the next uid f64. */
export function writeSkipped(writer: ByteWriter, ids: SkippedIds): void {
  writer.u32(ids.epoch);
  for (const { from, to } of [ids.vgIds, ids.dnodeIds]) {
    writer.u32(from);
    writer.u32(to);
  }
  writer.f64(ids.nextUid);
}

/** What `writeSkipped` wrote. */
export function readSkipped(reader: ByteReader): SkippedIds {
  return {
    epoch: reader.u32(),
    vgIds: { from: reader.u32(), to: reader.u32() },
    dnodeIds: { from: reader.u32(), to: reader.u32() },
    nextUid: reader.f64(),
  };
}
