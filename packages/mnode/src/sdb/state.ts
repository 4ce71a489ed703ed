/**
 * The in-memory metadata: plain data that only `applyRecord` and `queueChanges` change, apart from
 * the cache `addresses`, so that every replica and every WAL replay gets the same state.
 */
import { replicaIdOf } from '@tdnode/common';
import {
  Level,
  type AlertRule,
  type DnodeAddress,
  type DnodeMarks,
  type DnodeState,
  type Dropped,
  type MnodeState,
  type SkippedIds,
  type StoredJob,
  type StoredSettings,
  type TransferDefinition,
  type TransferState,
  type Unlisted,
  type UserState,
} from '@tdnode/contracts';
import type { AlertState } from './alert-state.ts';
import type { Contents, DbState } from './db-state.ts';
import type { TopicState } from './feed-state.ts';
import type { Stages } from './staged-tables.ts';
import { VgroupIndex } from './vgroup-index.ts';

export interface SdbState {
  /** The last feature level that was logged; 0 before the first. See `levelInForce`. */
  featureLevel: number;
  clusterId: string;
  clusterCreated: number;
  /** Undefined until a leader has stored them. Each change replaces the object. */
  settings: StoredSettings | undefined;
  nextUid: number;
  nextVgId: number;
  nextDnodeId: number;
  /**
   * The last incarnation given to an mnode; 0 if there has only been the mnode that created the
   * cluster.
   */
  lastMnodeIncarnation: number;
  readonly users: Map<string, UserState>;
  /** By user. */
  readonly unlisted: Map<string, Unlisted>;
  readonly dnodes: Map<number, DnodeState>;
  /** By dnode id. Read them with `marksOf`. */
  readonly dnodeMarks: Map<number, DnodeMarks>;
  /** Cache of the dnode addresses for status responses; undefined when invalidated. */
  addresses: readonly DnodeAddress[] | undefined;
  /** By dnode id, in order of creation. */
  readonly mnodes: Map<number, MnodeState>;
  readonly dbs: Map<string, DbState>;
  /** Dropped databases that can be undropped, by id, oldest first. */
  readonly dropped: Map<number, Dropped>;
  /**
   * The `Contents` of the dropped databases, by the same ids. Everything else about such a database
   * is in the `records` of its entry in `dropped`.
   */
  readonly droppedContents: Map<number, Contents>;
  /** Dropped sources whose brokers still have their sessions, by uid, oldest first. */
  readonly droppedSources: Map<number, TransferState>;
  /** The tables that restores and undrops are about to publish. */
  readonly stages: Stages;
  /** The vgroups of all databases. */
  readonly vgroups: VgroupIndex;
  /** Id ranges skipped because of takeovers, oldest first. */
  readonly skipped: SkippedIds[];
  readonly alerts: AlertState;
  /** By id, oldest first: the unfinished backups and restores, and the last finished ones. */
  readonly jobs: Map<number, StoredJob>;
}

/** The feature level whose features may be used. The base level is in force without a record. */
export function levelInForce({ featureLevel }: SdbState): number {
  return Math.max(Level.base, featureLevel);
}

/** Returns the state of a cluster that has not been created yet. */
export function emptyState(): SdbState {
  return {
    featureLevel: 0,
    clusterId: '',
    clusterCreated: 0,
    settings: undefined,
    nextUid: 1,
    nextVgId: 2,
    nextDnodeId: 1,
    lastMnodeIncarnation: 0,
    users: new Map(),
    unlisted: new Map(),
    dnodes: new Map(),
    dnodeMarks: new Map(),
    addresses: undefined,
    mnodes: new Map(),
    dbs: new Map(),
    dropped: new Map(),
    droppedContents: new Map(),
    droppedSources: new Map(),
    stages: new Map(),
    vgroups: new VgroupIndex(),
    skipped: [],
    alerts: { groups: new Map(), queues: new Map() },
    jobs: new Map(),
  };
}

/** Returns an mnode's replica id in vgroup 1. */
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

/** All sources and pipes of the cluster. */
export function transferDefinitions({ dbs, clusterId }: SdbState): TransferDefinition[] {
  const definitions: TransferDefinition[] = [];
  for (const { name: db, transfers } of dbs.values())
    for (const transfer of transfers.values()) definitions.push({ ...transfer, db, clusterId });
  return definitions;
}

/** The source or pipe of this name, in any database. */
export function findTransfer(
  state: SdbState,
  { kind, name }: Pick<TransferState, 'kind' | 'name'>,
): TransferDefinition | undefined {
  return transferDefinitions(state).find((one) => one.kind === kind && one.name === name);
}
