/**
 * How everybody above reaches a vnode, local or on another host. Buffers given to these calls are copied
 * before the call returns; buffers that come back belong to the caller.
 */
import type { DbOptions, TagValue, VgId } from '@tdnode/common';
import type { FeedKeep } from './feed.ts';

/** Everything a vnode must know to exist; stored as its config.json. */
export interface VnodeConfig {
  readonly vgId: VgId;
  readonly db: string;
  readonly options: DbOptions;
  /** Replicas by dnode id, in the order of `show vgroups`. */
  readonly replicas: readonly { readonly dnodeId: number; readonly endPoint: string }[];
  /** Stables whose rows are kept for fewer days than the database's; undefined: there are none. */
  readonly stableKeeps?: readonly StableKeep[];
  /** Omitted: the database has no topic and no continuous query reads it. */
  readonly feedKeep?: FeedKeep;
}

/** How long the rows of a stable are kept. */
export interface StableKeep {
  readonly uid: number;
  readonly days: number;
}

export interface WriteResult {
  /** The version the write got in its vgroup. */
  readonly version: number;
}

/** Kinds of log records that a client of a vnode may ask for. */
export type WriteKind = 'submit' | 'change' | 'digest';

/** Rows of a running fragment; each item is an encoded batch (`decodeBatch`). */
export interface FragmentStream extends AsyncIterable<Uint8Array> {
  /** Stops the fragment and frees what it holds; also called by leaving the loop early. */
  cancel(): void;
  /**
   * Waits for the first rows, and gives all batches where the vnode answered in one piece; undefined: read them, which is possible either
   * way. Left out: nobody can tell before the end.
   */
  readonly atOnce?: () => Promise<readonly Uint8Array[] | undefined>;
}

export interface VnodeStats {
  readonly db: string;
  readonly tables: number;
  /** Rows in memory and in files; duplicates between them counted twice. */
  readonly rows: number;
  readonly version: number;
  readonly memoryBytes: number;
  readonly fileBytes: number;
  /** The number of the last change that it has of the mnode's stream. */
  readonly lastChange: number;
  /** Records that its log keeps. */
  readonly logRecords: number;
  /** Commits to files since it was opened. */
  readonly commits: number;
  /** How long the last commit took, ms with fractions; left out before one. */
  readonly lastCommitMs?: number;
  /** Bytes of segment files that wait to be merged. Known only on the vnode's own dnode. */
  readonly compactionBacklog?: number;
  readonly replication: VnodeReplicationStats;
  /** Omitted: no damage is known. */
  readonly damaged?: DamageReport;
  /** Times that data was restored from another replica since the vnode was opened; omitted: never. */
  readonly repairs?: number;
}

/** The damage of a replica that is still a working member of its vgroup. */
export interface DamageReport {
  /** The first few files, relative to the replica's folder. */
  readonly files: readonly string[];
  readonly count: number;
  /** No other replica can restore them. */
  readonly isBeyondRepair: boolean;
}

/** The tables of a vnode at one moment. */
export interface VnodeCatalog {
  /** The number of the last change that it has of the mnode's stream. */
  readonly lastChange: number;
  readonly tableUids: Float64Array;
  /** Of supertables and normal tables, with the version of each. */
  readonly schemaUids: Float64Array;
  readonly schemaVersions: Uint32Array;
}

/** A vnode as a replica of its vgroup. */
export interface VnodeReplicationStats {
  readonly role: 'master' | 'slave' | 'syncing' | 'unsynced' | 'offline';
  readonly term: number;
  /** The last version in its log. */
  readonly lastVersion: number;
  /** Versions up to this one are held by a majority. */
  readonly commit: number;
  /** Dnode of the master as far as is known; -1. */
  readonly master: number;
  /** Which copy this is. */
  readonly replicaId: number;
  /** As its log has them (replica ids), with the version of the entry that brought them. */
  readonly members: {
    readonly version: number;
    readonly voters: readonly number[];
    readonly learners: readonly number[];
  };
}

export interface VnodeService {
  /**
   * Logs and applies one write; resolves when it is acknowledged as `walLevel`, `fsync` and `quorum` say; a change of the
   * mnode's stream, or of a tag, also waits until a majority has synced it.
   * A submit (docs/format/submit.md), a change (docs/format/change.md), or an empty `digest` (replica-digest.ts).
   */
  write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult>;
  /**
   * Runs one fragment of a query (made by package `query`; plain data, structured-cloneable). Left out, `atLeast`
   * asks for the master; given, a slave answers too once it has applied that version, or redirects after 100 ms.
   */
  query(vgId: VgId, fragment: object, atLeast?: number): FragmentStream;
  /** The tid of each table, 0 where the vnode has no such table. */
  tids(vgId: VgId, uids: Float64Array): Promise<Uint32Array>;
  /** The tag values of a child table in its schema's order; undefined where the vnode has no such table. */
  tags(vgId: VgId, uid: number): Promise<readonly TagValue[] | undefined>;
  stats(vgId: VgId): Promise<VnodeStats>;
  create(config: VnodeConfig): Promise<void>;
  /** Changed database options reach the vnode. */
  alter(config: VnodeConfig): Promise<void>;
  drop(vgId: VgId): Promise<void>;
  /** What the vgroup's master has of the mnode's catalog; the lists are empty unless `withTables` is set. */
  catalog(vgId: VgId, withTables: boolean): Promise<VnodeCatalog>;
  /** Flushes one replica's memtable, blocking its engine. Statements use `FlushRequest` instead, from feature level 35 on. */
  flush(vgId: VgId): Promise<void>;
}
