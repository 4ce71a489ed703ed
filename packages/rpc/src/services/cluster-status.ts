/**
 * What a dnode tells the mnode's master every `statusInterval`, what it is answered, and what the mnode asks of
 * dnodes meanwhile. Pushed commands come first; the answer to a report only repairs what got lost of them,
 * so every command may be repeated.
 */
import { crc32 } from 'node:zlib';
import type { DbOptions, VgId } from '@tdnode/common';
import type { FeedKeep } from './feed.ts';
import type { StreamDefinition, StreamsReport } from './stream.ts';
import type { DamageReport, StableKeep, VnodeConfig } from './vnode-service.ts';

/** A replica's role as `show vgroups` and `show mnodes` print it. */
export type ReplicaRole = 'master' | 'slave' | 'syncing' | 'unsynced' | 'offline';

/** taos.cfg `role`: 0 any, 1 mnode only, 2 vnodes only. */
export type DnodeRole = 0 | 1 | 2;

/** Settings that must be the same on every dnode of a cluster. Times in seconds, as in taos.cfg. */
export interface ClusterParameters {
  readonly numOfMnodes: number;
  readonly balance: number;
  readonly mnodeEqualVnodeNum: number;
  readonly offlineThreshold: number;
  readonly statusInterval: number;
  readonly maxTablesPerVnode: number;
  readonly maxVgroupsPerDb: number;
  readonly arbitrator: string;
  readonly timezone: string;
}

/** How busy a host is, each in percent of what it has. */
export interface HostLoad {
  readonly cpu: number;
  readonly memory: number;
  /** 100: less is free than the host's `minimalDataDirGB`. */
  readonly disk: number;
  readonly bandwidth: number;
}

/** Members of a vgroup as its own log has them: replica ids (`dnodeOf` says on which dnodes), ascending. */
export interface VgroupMembers {
  /** Version of the log entry that brought them; 0: as created. */
  readonly version: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
}

/** One vnode (or mnode: vgId 1) of the reporting dnode. */
export interface VnodeReport {
  readonly vgId: number;
  /** Which copy this is: its replica id. */
  readonly replicaId: number;
  readonly role: ReplicaRole;
  readonly term: number;
  /** The last version in its log. */
  readonly version: number;
  readonly tables: number;
  readonly rows: number;
  readonly points: number;
  /** Bytes on disk. */
  readonly storage: number;
  /** Of its VnodeConfig, as `optionsHash` makes it; undefined: not known. */
  readonly optionsHash?: number;
  /** The number of its last change of the mnode's stream, told by masters. */
  readonly lastChange?: number;
  /** What its log says, told by masters. */
  readonly members?: VgroupMembers;
  /** Why this copy is lost though its folder is there: its files are damaged, or another dnode's. */
  readonly damage?: string;
  /** Damage that the replica repairs by itself, if it can. */
  readonly damaged?: DamageReport;
}

/** A number that differs when a vnode's options or retention do: the mnode compares it with its own. */
export function optionsHash(
  options: DbOptions,
  stableKeeps: readonly StableKeep[] = [],
  feedKeep?: FeedKeep,
): number {
  const names = Object.keys(options).sort() as (keyof DbOptions)[];
  const keeps = stableKeeps.map(({ uid, days }) => `${uid}=${days}`).sort();
  if (feedKeep !== undefined) keeps.push(`feed=${feedKeep.ms},${feedKeep.bytes}`);
  return crc32([...names.map((name) => `${name}=${String(options[name])}`), ...keeps].join(';'));
}

export interface StatusReport {
  /** 0: never joined a cluster. */
  readonly dnodeId: number;
  /** `fqdn:port`. */
  readonly endPoint: string;
  /** '': never joined a cluster. */
  readonly clusterId: string;
  readonly version: string;
  readonly cores: number;
  readonly role: DnodeRole;
  readonly load: HostLoad;
  readonly parameters: ClusterParameters;
  readonly vnodes: readonly VnodeReport[];
  /** Left out: it runs no continuous queries, and wants none. */
  readonly streams?: StreamsReport;
}

/** Dnodes that a cluster may have: each is told of all. */
export const DNODES_MAX = 1024;

/** A dnode and where it listens. */
export interface DnodeAddress {
  readonly dnodeId: number;
  readonly endPoint: string;
}

export type VnodeCommand =
  | { readonly kind: 'create'; readonly config: VnodeConfig; readonly life: number }
  | { readonly kind: 'alter'; readonly config: VnodeConfig }
  | { readonly kind: 'drop'; readonly vgId: number };

export type StatusAnswer =
  | {
      readonly kind: 'welcome';
      readonly dnodeId: number;
      readonly clusterId: string;
      readonly dnodes: readonly DnodeAddress[];
      /** Dnodes with an mnode, the master first. */
      readonly mnodes: readonly DnodeAddress[];
      /** The replica id of the mnode that this dnode is to have, 0: none. One of another life is to end. */
      readonly mnodeId: number;
      readonly commands: readonly VnodeCommand[];
      /** The continuous queries that this dnode is to run; left out: those that it said. */
      readonly streams?: readonly StreamDefinition[];
      /** The level of the formats that vnodes may write; omitted until every dnode has reported level 35. */
      readonly featureLevel?: number;
    }
  /** Nobody created this end point: knock again, serve nothing. */
  | { readonly kind: 'unknown'; readonly detail: string }
  /** It belongs here but does not fit (parameters, version, ids): stays offline, says why in its log, knocks again. */
  | { readonly kind: 'refused'; readonly reason: string; readonly detail: string }
  /** It was dropped and may not come back with its old data: it exits with status 78. */
  | { readonly kind: 'dropped'; readonly detail: string };

/** A change of a vgroup's members or master, asked of its master. */
export type MemberChange =
  | { readonly kind: 'addLearner'; readonly replicaId: number }
  | { readonly kind: 'promote'; readonly replicaId: number }
  | { readonly kind: 'remove'; readonly replicaId: number }
  /** Hands the mastership over. */
  | { readonly kind: 'transfer'; readonly replicaId: number };

/**
 * How the mnode's master reaches dnodes, its own included. Each call rejects with TaosError when the dnode
 * could not be reached or refused; then it is asked again later.
 */
export interface DnodeCommands {
  /**
   * Makes the dnode's copy in its life `life`: 0 is one of the vgroup's first members, a later one joins behind those
   * that are there and has no vote before they say so. That very copy, or a later one, is no error and stays as it is; an
   * earlier one is dropped first: nobody counts it as a member any more.
   */
  createVnode(dnodeId: number, config: VnodeConfig, life: number): Promise<void>;
  alterVnode(dnodeId: number, config: VnodeConfig): Promise<void>;
  /** A vnode that is not there is no error. */
  dropVnode(dnodeId: number, vgId: VgId): Promise<void>;
  /**
   * Asks the vgroup's master, on `dnodeId`; resolves when the change is committed (a transfer: when it is
   * under way). A change that is in force already is no error.
   */
  changeMembers(dnodeId: number, vgId: VgId, change: MemberChange): Promise<void>;
  /** The vnode as a report would say now; undefined when there is none. */
  vnodeReport(dnodeId: number, vgId: VgId): Promise<VnodeReport | undefined>;
}
