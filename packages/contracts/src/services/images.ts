/**
 * How the mnode leader copies vgroups. An image is a replica's snapshot and the WAL after it; a seed is a new vnode while it is built
 * from one. Backup, restore, split and undrop are sequences of these calls. Page: docs/protocol/images.md.
 */
import {
  blob,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  oneOf,
  string,
  struct,
  type Fields,
  type ObjectOf,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import type { VgId } from '@tdnode/common';
import { call, service, type Call } from '../call.ts';
import { Level } from '../levels.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import type { Service } from '../service.ts';
import { dbOptions, vgId } from '../values.ts';
import { vnodeConfig } from './vnode-config.ts';

const bytes = blob(MAX_LARGE_BYTES);

/** A file of a snapshot. */
const file = struct({
  /** Relative to the vnode's folder. */
  name: string,
  size: count,
  /** CRC-32 of the whole file. */
  crc: count,
});
export type ImageFile = TypeOf<typeof file>;

/** A snapshot that a replica keeps readable, with the WAL after it, until it is unpinned or has not been used for a minute. */
const pinned = struct({
  pinId: f64,
  /** The files hold all writes up to this version. */
  version: f64,
  files: list(file),
});
export type PinnedImage = TypeOf<typeof pinned>;

const logCopy = struct({
  /** WAL records, headers included. */
  bytes,
  /** The version of the last record here. */
  last: f64,
  /** The last version that the replica had logged when it was asked. */
  end: f64,
  isLeader: bool,
});
export type LogCopy = TypeOf<typeof logCopy>;

/** Who needs flushed WAL for long. */
const reader = oneOf('archive', 'feed');
export type LogReader = TypeOf<typeof reader>;

/** How far back a replica's WAL reaches. */
const logRange = struct({
  first: f64,
  /** Whether its readers need earlier records, and its limits have room for them. */
  wantsEarlier: bool,
});
export type LogRange = TypeOf<typeof logRange>;

/** What a seed becomes. */
const seedEnd = {
  config: vnodeConfig,
  /** A change payload that creates the schemas and tables to keep, without tag values. */
  catalog: bytes,
  /** A table's uid in `catalog` is its uid in the image plus this. */
  uidShift: f64,
  /** Whether the image must have released all these tables to the new vgroup, as in a split. */
  isReleased: bool,
};
export type SeedEnd = ObjectOf<typeof seedEnd>;

const finishedSeed = struct({
  /** The new vnode's files end at this version, and its WAL begins after it. */
  version: f64,
  /** The child tables of `catalog` that the image lacks and that were left out, as f64 uids. */
  missing: bytes,
});
export type FinishedSeed = TypeOf<typeof finishedSeed>;

/** A call may wait for a flush. */
function imageCall<F extends Fields, R>(
  fields: F,
  response: Shape<R>,
): Call<{ readonly vgId: VgId } & ObjectOf<F>, R> {
  return call({
    since: Level.declaredCalls,
    request: struct<Fields>({ vgId, ...fields }) as Shape<{ readonly vgId: VgId } & ObjectOf<F>>,
    response,
    isIdempotent: false,
    maxBytes: MAX_LARGE_BYTES,
    deadlineMs: 300_000,
  });
}

/** Each is about the replica of `vgId` on the dnode that is called. */
export const imageCalls = service('image', {
  /** Flushes up to `minVersion`, and pins the files. */
  pin: imageCall({ minVersion: f64 }, pinned),
  readFile: imageCall({ pinId: f64, file: count, offset: count, length: count }, bytes),
  /** Extends the pin. Its WAL is kept from `logFrom` on; Infinity: not at all. */
  renew: imageCall({ pinId: f64, logFrom: f64 }, nothing),
  unpin: imageCall({ pinId: f64 }, nothing),
  /** Final records from a version on; a leader first makes all its records final. Undefined: the WAL does not reach back so far. */
  readLog: imageCall({ from: f64 }, maybe(logCopy)),
  /** The archive, or the readers of the change feed, need the WAL from this version on; Infinity: not at all. */
  holdLog: imageCall({ reader, from: f64 }, nothing),
  logRange: imageCall({}, logRange),
  /** Final records that end just before a version. Undefined: the replica does not have that one. */
  readLogBefore: imageCall({ before: f64 }, maybe(bytes)),
  /** Adds records at the beginning of the retained WAL; ignored unless they end just before it. */
  prependLog: imageCall({ bytes }, logRange),
  /** Starts an empty seed, in place of an unfinished one. */
  beginSeed: imageCall({ options: dbOptions }, nothing),
  /** Appends to a file of the seed's snapshot. */
  writeSeed: imageCall({ file, offset: count, bytes }, nothing),
  /** Applies WAL records, after all files are written. `flushes`: the memtable is empty afterwards. */
  replaySeed: imageCall({ bytes, flushes: bool }, nothing),
  /** Reduces the seed to the given tables and opens it as one of the vgroup's first replicas. */
  finishSeed: imageCall(seedEnd, finishedSeed),
  discardSeed: imageCall({}, nothing),
  /** Opens the vnode that a drop moved to `vnode_bak`. False: this dnode has no copy. */
  attach: imageCall({ config: vnodeConfig }, bool),
  /** Removes that vnode from `vnode_bak`. */
  purge: imageCall({}, nothing),
});

export type ImageService = Service<typeof imageCalls>;
