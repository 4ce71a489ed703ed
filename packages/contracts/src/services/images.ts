/**
 * The calls with which the mnode leader copies vgroups. An image is a replica's snapshot plus the
 * WAL after it; a seed is a new vnode that is being built from one. Backup, restore, split and
 * undrop are sequences of these calls. See docs/internals/protocols/images.md.
 */
import {
  advisory,
  blob,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  oneOf,
  optional,
  since,
  string,
  struct,
  tuple,
  u32,
  type Fields,
  type ObjectOf,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import type { VgId } from '@tdnode/common';
import { call, service, type Call } from '../call.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import type { Service } from '../service.ts';
import { dbOptions, vgId } from '../values.ts';
import { replicaDigest } from './vnode.ts';
import { vnodeConfig } from './vnode-config.ts';
import { damageReport } from './vnode-state.ts';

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

/** Until the last piece of a file, `size` may be any number beyond the piece's end, and `crc` is ignored. */
const filePiece = { file, offset: count, bytes };
export type FilePiece = ObjectOf<typeof filePiece>;

/** The tables that a split moves, as ascending f64 uids. Their state tables are implied. Omitted: all. */
const movingUids = since(39, bytes);

const extractStep = struct({ piece: optional(struct(filePiece)), isComplete: bool });
export type ExtractStep = TypeOf<typeof extractStep>;

const seedStart = {
  options: dbOptions,
  /** The disk space to reserve for the snapshot's files. */
  expectedBytes: advisory(39, f64),
  /** The seed skips the WAL's rows of other tables. */
  movingUids,
};
export type SeedStart = ObjectOf<typeof seedStart>;

/**
 * Identifies a WAL record by its write time and checksum. With checksum 0, the time is only an upper
 * bound.
 */
const recordProof = struct({ time: f64, checksum: u32 });
export type RecordProof = TypeOf<typeof recordProof>;
const proof = advisory(36, recordProof);

/**
 * A snapshot that a replica keeps readable, with the WAL after it, until it is unpinned or has not
 * been used for a minute.
 */
const pinned = struct({
  pinId: f64,
  /** The files hold all writes up to this version. */
  version: f64,
  files: list(file),
  /** Of the record `version`. */
  proof,
});
export type PinnedImage = TypeOf<typeof pinned>;

const logCopy = struct({
  /** WAL records, headers included. */
  bytes,
  /** The version of the last record here. */
  last: f64,
  /** The replica's last version at the time of the request. */
  end: f64,
  isLeader: bool,
  /** Of the record `last`. */
  proof,
  /** The replica's log does not continue the request's `after`; no records are returned. */
  isRewound: advisory(36, bool),
});
export type LogCopy = TypeOf<typeof logCopy>;

/** The readers for which flushed WAL is retained long-term. */
const reader = oneOf('archive', 'feed');
export type LogReader = TypeOf<typeof reader>;

/** How far back a replica's WAL reaches. */
const logRange = struct({
  first: f64,
  /** Whether its readers need earlier records, and its limits allow them. */
  wantsEarlier: bool,
});
export type LogRange = TypeOf<typeof logRange>;

/** The tables that a seed keeps, besides those of `extendSeed`. */
const seedSelection = {
  /** A change payload that creates the schemas, with their kept columns, and the tables, without tag values. */
  catalog: bytes,
  /** A table's uid in `catalog` is its uid in the image plus this. */
  uidShift: f64,
  /** Replaces `uidShift`: f64 pairs of a table's uid in `catalog` and in the image. */
  uidPairs: since(36, bytes),
};

/** A piece of `seedSelection`. A table's schema is in the same piece or in an earlier one. */
const seedPiece = { catalog: bytes, uidPairs: bytes };
export type SeedPiece = ObjectOf<typeof seedPiece>;

const seedDigestRequest = {
  ...seedSelection,
  /** By schema uid, the stored timestamp before which rows count as expired. */
  keptFrom: list(tuple<[uid: number, time: number]>(f64, f64)),
};
export type SeedSelection = ObjectOf<typeof seedDigestRequest>;

const seedDigest = struct({ digest: replicaDigest, expiredRows: f64, isComplete: bool });
export type SeedDigest = TypeOf<typeof seedDigest>;

/** The parameters that turn a seed into a vnode. */
const seedEnd = {
  config: vnodeConfig,
  ...seedSelection,
  /** Whether the image must have released all these tables to the new vgroup, as in a split. */
  isReleased: bool,
};
export type SeedEnd = ObjectOf<typeof seedEnd>;

const finishedSeed = struct({
  /** The new vnode's files end at this version, and its WAL begins after it. */
  version: f64,
  /** The child tables of `catalog` that were omitted because the image lacks them, as f64 uids. */
  missing: bytes,
});
export type FinishedSeed = TypeOf<typeof finishedSeed>;

/** How far a replica is with verifying all its files. */
const verificationReport = struct({
  isComplete: bool,
  /** Of its bytes. */
  percent: count,
  /** The damage that is known and not yet repaired. */
  damaged: optional(damageReport),
});
export type VerificationReport = TypeOf<typeof verificationReport>;

/** Declares an image call. The deadline allows for a flush. */
function imageCall<F extends Fields, R>(
  fields: F,
  response: Shape<R>,
  level: number = 36,
): Call<{ readonly vgId: VgId } & ObjectOf<F>, R> {
  return call({
    since: level,
    request: struct<Fields>({ vgId, ...fields }) as Shape<{ readonly vgId: VgId } & ObjectOf<F>>,
    response,
    isIdempotent: false,
    maxBytes: MAX_LARGE_BYTES,
    deadlineMs: 300_000,
  });
}

/** Each call applies to the replica of `vgId` on the dnode that is called. */
export const imageCalls = service('image', {
  /**
   * Flushes up to `minVersion`, and pins the files. With `movingUids` it lists only the table metadata,
   * and the rows come from `readExtract`.
   */
  pin: imageCall({ minVersion: f64, movingUids }, pinned),
  readFile: imageCall({ pinId: f64, file: count, offset: count, length: count }, bytes),
  /**
   * Returns the next piece of the files with the moving tables' rows, or none after about a second
   * without one. A failure ends the pin.
   */
  readExtract: imageCall({ pinId: f64 }, extractStep, 39),
  /**
   * Extends the pin's lease. Its WAL is retained from `logFrom` on, or not at all if that is
   * Infinity.
   */
  renew: imageCall({ pinId: f64, logFrom: f64 }, nothing),
  unpin: imageCall({ pinId: f64 }, nothing),
  /**
   * Returns final records starting at `from`, or undefined if the WAL does not reach back that far.
   * A leader first makes all its records final, unless enough are. `after` is the proof of the record
   * before `from`.
   */
  readLog: imageCall({ from: f64, after: proof }, maybe(logCopy)),
  /**
   * Retains the WAL from this version on for the archive or the change feed. Infinity releases it.
   */
  holdLog: imageCall({ reader, from: f64 }, nothing),
  logRange: imageCall({}, logRange),
  /**
   * Returns final records that end directly before a version, or undefined if the replica does not
   * have them.
   */
  readLogBefore: imageCall({ before: f64 }, maybe(bytes)),
  /**
   * Adds records at the beginning of the retained WAL; ignored unless they end just before it. No
   * records mean that the earlier ones are lost.
   */
  prependLog: imageCall({ bytes }, logRange),
  /** Starts an empty seed, replacing an unfinished one. */
  beginSeed: imageCall(seedStart, nothing),
  /** Appends to a file of the seed's snapshot. */
  writeSeed: imageCall(filePiece, nothing),
  /**
   * Applies WAL records, after all files are written. With `flushes`, the memtable is flushed
   * afterwards.
   */
  replaySeed: imageCall({ bytes, flushes: bool }, nothing),
  /** Adds to the schemas and tables that `digestSeed` reads and that `finishSeed` keeps. */
  extendSeed: imageCall(seedPiece, nothing, 40),
  /**
   * Reads all rows of the given tables. It responds after about a second, and is repeated until the
   * result is complete.
   */
  digestSeed: imageCall(seedDigestRequest, seedDigest),
  /** Reduces the seed to the given tables and opens it as one of the vgroup's initial replicas. */
  finishSeed: imageCall(seedEnd, finishedSeed),
  discardSeed: imageCall({}, nothing),
  /** Opens the vnode that a drop moved to `vnode_bak`. Returns false if this dnode has no copy. */
  attach: imageCall({ config: vnodeConfig }, bool),
  /** Removes that vnode from `vnode_bak`. */
  purge: imageCall({}, nothing),
  /**
   * Verifies all files in the background, and responds at once. An operation sets `restarts` in its
   * first call, so that no earlier result counts, and then polls without it.
   */
  verify: call({
    since: 38,
    request: struct({ vgId, restarts: bool }),
    response: verificationReport,
    isIdempotent: true,
    lane: 'control',
    deadlineMs: 15_000,
  }),
});

export type ImageService = Service<typeof imageCalls>;
