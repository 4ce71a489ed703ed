/**
 * The metadata as it is in memory: plain data, changed only by `applyRecord`, so that every replica and
 * every replay of the log has the same.
 */
import { replicaIdOf, type SqlDialect, type UserRights } from '@tdnode/common';
import type { DnodeAddress, DnodeRole } from '@tdnode/rpc';
import type { AlertRule, AlertState } from './alert-state.ts';
import type { DbState, Dropped } from './db-state.ts';
import type { TopicState } from './feed-state.ts';
import type { SkippedIds } from './skipped-ids.ts';
import type { TokenState } from '../auth/tokens.ts';
import { VgroupIndex } from './vgroup-index.ts';

export type Privilege = UserRights['privilege'];

export interface UserState extends UserRights {
  /** Salt and scrypt hash; both empty: nobody can log in as this user. */
  readonly salt: Uint8Array;
  readonly hash: Uint8Array;
  readonly created: number;
  /** Other logins of this user; left out: none. */
  readonly tokens?: readonly TokenState[];
  /** The dialect of requests that name none; left out: the server's. */
  readonly dialect?: SqlDialect;
}

export interface DnodeState {
  readonly id: number;
  /** `fqdn:port`. */
  readonly endPoint: string;
  readonly created: number;
  readonly role: DnodeRole;
  /** Its vnodes are being moved away; then it is forgotten. */
  readonly isDropping: boolean;
  /** It has reported under its id: it may hold data, and does not come back without. */
  readonly hasJoined: boolean;
}

/** A dnode that carries the metadata; mnodes have no ids of their own. */
export interface MnodeState {
  readonly dnodeId: number;
  readonly created: number;
  /** Which life of the dnode's mnode this is. */
  readonly life: number;
}

export interface SdbState {
  /** The newest kind of record that made this state: who cannot read it cannot be a member. */
  newestKind: number;
  /** The level of the formats that vnodes may write; 0: the oldest. Unlike `newestKind`, it never falls. */
  featureLevel: number;
  clusterId: string;
  clusterCreated: number;
  nextUid: number;
  nextVgId: number;
  nextDnodeId: number;
  /** The last life that an mnode was given; 0: none but the founder's. */
  lastMnodeLife: number;
  readonly users: Map<string, UserState>;
  readonly dnodes: Map<number, DnodeState>;
  /** Where they listen, as each answer to a report says; undefined: to be listed anew. */
  addresses: readonly DnodeAddress[] | undefined;
  /** By dnode id, in order of creation. */
  readonly mnodes: Map<number, MnodeState>;
  readonly dbs: Map<string, DbState>;
  /** Databases that can be brought back, by id, oldest first. */
  readonly dropped: Map<number, Dropped>;
  /** Of all databases. */
  readonly vgroups: VgroupIndex;
  /** Ids that are not given out because of take-overs, by epoch. */
  readonly skipped: SkippedIds[];
  readonly alerts: AlertState;
}

/** A cluster that is not founded yet. */
export function emptyState(): SdbState {
  return {
    newestKind: 0,
    featureLevel: 0,
    clusterId: '',
    clusterCreated: 0,
    nextUid: 1,
    nextVgId: 2,
    nextDnodeId: 1,
    lastMnodeLife: 0,
    users: new Map(),
    dnodes: new Map(),
    addresses: undefined,
    mnodes: new Map(),
    dbs: new Map(),
    dropped: new Map(),
    vgroups: new VgroupIndex(),
    skipped: [],
    alerts: { groups: new Map(), queues: new Map() },
  };
}

/** Who an mnode is in vgroup 1. */
export function mnodeReplicaId({ life, dnodeId }: MnodeState): number {
  return replicaIdOf(life, dnodeId);
}

/** A topic and the database that it reads. Topic names are unique in the cluster. */
export function findTopic(
  { dbs }: SdbState,
  name: string,
): { readonly db: DbState; readonly topic: TopicState } | undefined {
  for (const db of dbs.values()) {
    const topic = db.feed.topics.get(name);
    if (topic !== undefined) return { db, topic };
  }
  return undefined;
}

/** An alert rule and its database. Rule names are unique in the cluster. */
export function findAlert(
  { dbs }: SdbState,
  name: string,
): { readonly db: DbState; readonly rule: AlertRule } | undefined {
  for (const db of dbs.values()) {
    const rule = db.alerts.get(name);
    if (rule !== undefined) return { db, rule };
  }
  return undefined;
}
