/**
 * How the mnode copies vgroups. An image is a replica's snapshot and the WAL after it; a seed is a new vnode while it is built from
 * one. Backup, restore, split and undrop are sequences of these operations. Page: docs/protocol/images.md.
 */
import type { DbOptions, VgId } from '@tdnode/common';
import type { VnodeConfig } from './vnode-service.ts';

/** A file of a snapshot. `name` is relative to the vnode's folder. */
export interface ImageFile {
  readonly name: string;
  readonly size: number;
  /** CRC-32 of the whole file. */
  readonly crc: number;
}

/** A snapshot that a replica keeps readable, with the WAL after it, until it is unpinned or has not been used for a minute. */
export interface PinnedImage {
  readonly pinId: number;
  /** The files hold all writes up to this version. */
  readonly version: number;
  readonly files: readonly ImageFile[];
}

/** Records of a WAL, headers included. */
export interface LogCopy {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The version of the last record here. */
  readonly last: number;
  /** The last version that the replica had logged when it was asked. */
  readonly end: number;
  readonly isLeader: boolean;
}

/** Who needs flushed WAL for long. */
export type LogReader = 'archive' | 'feed';

/** How far back a replica's WAL reaches. */
export interface LogRange {
  readonly first: number;
  /** Whether its readers need earlier records, and its limits have room for them. */
  readonly wantsEarlier: boolean;
}

interface Operation<Request, Response = void> {
  readonly request: Request;
  readonly response: Response;
}

type Nothing = Record<string, never>;

/** The request and response of each operation, all plain data. */
export interface ImageOperations {
  /** Flushes up to `minVersion`, and pins the files. */
  readonly pin: Operation<{ readonly minVersion: number }, PinnedImage>;
  readonly readFile: Operation<
    {
      readonly pinId: number;
      readonly file: number;
      readonly offset: number;
      readonly length: number;
    },
    Uint8Array<ArrayBuffer>
  >;
  /** Extends the pin. Its WAL is kept from `logFrom` on; Infinity: not at all. */
  readonly renew: Operation<{ readonly pinId: number; readonly logFrom: number }>;
  readonly unpin: Operation<{ readonly pinId: number }>;
  /** Final records from a version on; a leader first makes all its records final. Undefined: the WAL does not reach back so far. */
  readonly readLog: Operation<{ readonly from: number }, LogCopy | undefined>;
  /** The archive, or the readers of the change feed, need the WAL from this version on; Infinity: not at all. */
  readonly holdLog: Operation<{ readonly reader: LogReader; readonly from: number }>;
  readonly logRange: Operation<Nothing, LogRange>;
  /** Final records that end just before a version. Undefined: the replica does not have that one. */
  readonly readLogBefore: Operation<{ readonly before: number }, Uint8Array | undefined>;
  /** Adds records at the beginning of the retained WAL; ignored unless they end just before it. */
  readonly prependLog: Operation<{ readonly bytes: Uint8Array }, LogRange>;
  /** Starts an empty seed, in place of an unfinished one. */
  readonly beginSeed: Operation<{ readonly options: DbOptions }>;
  /** Appends to a file of the seed's snapshot. */
  readonly writeSeed: Operation<{
    readonly file: ImageFile;
    readonly offset: number;
    readonly bytes: Uint8Array;
  }>;
  /** Applies WAL records, after all files are written. `flushes`: the memtable is empty afterwards. */
  readonly replaySeed: Operation<{ readonly bytes: Uint8Array; readonly flushes: boolean }>;
  /** Reduces the seed to the given tables and opens it as one of the vgroup's first replicas. */
  readonly finishSeed: Operation<SeedEnd, FinishedSeed>;
  readonly discardSeed: Operation<Nothing>;
  /** Opens the vnode that a drop moved to `vnode_bak`. False: this dnode has no copy. */
  readonly attach: Operation<{ readonly config: VnodeConfig }, boolean>;
  /** Removes that vnode from `vnode_bak`. */
  readonly purge: Operation<Nothing>;
}

/** What a seed becomes. */
export interface SeedEnd {
  readonly config: VnodeConfig;
  /** A change payload that creates the schemas and tables to keep, without tag values. */
  readonly catalog: Uint8Array;
  /** A table's uid in `catalog` is its uid in the image plus this. */
  readonly uidShift: number;
  /** Whether the image must have released all these tables to the new vgroup, as in a split. */
  readonly isReleased: boolean;
}

/** The new vnode. */
export interface FinishedSeed {
  /** Its files end at this version, and its WAL begins after it. */
  readonly version: number;
  /** The child tables of `catalog` that the image lacks and that were left out, as f64 uids. */
  readonly missing: Uint8Array;
}

/** The name of an operation. */
export type ImageOperation = keyof ImageOperations;

/** An operation and its request. */
export type ImageRequest = {
  readonly [K in ImageOperation]: {
    readonly operation: K;
    readonly request: ImageOperations[K]['request'];
  };
}[ImageOperation];

/** Runs an operation on one dnode's replica of a vgroup. Rejects with TaosError. */
export type ImageService = <K extends ImageOperation>(
  dnodeId: number,
  vgId: VgId,
  operation: K,
  request: ImageOperations[K]['request'],
) => Promise<ImageOperations[K]['response']>;
