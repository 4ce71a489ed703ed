/** The part of `SdbState` for one database: its vgroups, tables and continuous queries. */
import {
  assert,
  nextIncarnation,
  isStateTableName,
  type DbOptions,
  type Schema,
} from '@tdnode/common';
import type {
  AlertRule,
  Move,
  SizeCut,
  SupertableKeep,
  StreamState,
  TransferState,
  Undoable,
  VgroupMarks,
  ViewDefinition,
  RecordOf,
  StoredRollup,
} from '@tdnode/contracts';
import { DroppedObjects } from '../pages/dropped-objects.ts';
import { TableIndex } from '../pages/table-index.ts';
import { emptyFeed, type FeedState } from './feed-state.ts';
import { TableCreators } from './table-creators.ts';
import type { TagValues } from './tag-values.ts';

/** A supertable, or the schema of one normal table. */
export interface SchemaState {
  readonly uid: number;
  name: string;
  readonly isStable: boolean;
  readonly created: number;
  schema: Schema;
  /** The next unused column and tag ids. Ids are not reused after a drop. */
  nextColId: number;
  nextTagId: number;
  /** Number of tables with this schema; 1 for a normal table. */
  tables: number;
  /** A supertable's retention in days. Undefined means the database's. */
  keep: number | undefined;
  /** The tag indexes. Some may belong to dropped tags that `undo` can bring back. */
  indexes?: RecordOf<'setTagIndexes'>['indexes'];
  /** A supertable's `schema_lock`. */
  isLocked?: boolean;
}

/** The table changes that a vgroup may not have received yet. See change-queue.ts. */
export interface ChangeQueue {
  /**
   * False until a leader has given the queue numbers that it can trust: in data of release 0.1.0,
   * which had none, and after a takeover, when vnodes may have used the next ones.
   */
  isNumbered: boolean;
  /** Changes up to this number have been removed. `payloads[0]` is the next one. */
  trimmed: number;
  payloads: Uint8Array[];
}

export interface VgroupState {
  readonly vgId: number;
  /**
   * Dnode ids of the voters, in the order of `show vgroups`. Mirrors the membership in the vgroup's
   * Raft log.
   */
  replicas: readonly number[];
  /** The version in the vgroup's log that set `replicas`; 0 for the initial placement. */
  membersVersion: number;
  move: Move | undefined;
  /** The last incarnation given to a replica; 0 if there are only initial replicas. */
  lastIncarnation: number;
  /**
   * Whether the initial replicas have accepted a change. From then on they are never recreated
   * empty, and a missing one counts as lost.
   */
  hasBegun: boolean;
  changes: ChangeQueue;
  /** Encoded records that were undelivered in a checkpoint of release 0.1.0. See old-changes.ts. */
  owed: readonly Uint8Array[];
  /** Without the state tables of rollups, which take none of its capacity. */
  tables: number;
  /** Set when its last table is dropped; see `isHidden`. */
  hidesWhenEmpty: boolean;
  marks: VgroupMarks;
  /** The uids of the tables whose writes wait; see delivery/seals.ts. */
  sealed: readonly number[];
  readonly tagValues: TagValues;
}

/** The marks (split, compaction and balancing state) of a new vgroup. */
export const NO_MARKS: VgroupMarks = {
  openSplit: 0,
  lastSplit: 0,
  hasMovedTables: false,
  needsCompaction: false,
  parent: 0,
  parentVersion: 0,
  pinnedAt: 0,
};

/** A table's `ttl`. The days count from `setAt`. */
export interface Ttl {
  readonly days: number;
  readonly setAt: number;
}

/** What a database has in pages; see directory.ts. */
export interface Directory {
  tables: TableIndex;
  /**
   * The dropped objects that can be undropped. A table's id is its uid. A vgroup that was closed with
   * its last table, below feature level 36, has its negated vgId.
   */
  dropped: DroppedObjects;
}

/** What a database has for single tables beside its pages; see table-details.ts. */
export interface TableDetails {
  /** The supertables, and the schema of each normal table. */
  schemaByUid: Map<number, SchemaState>;
  /** By the uid of the table or supertable. This and `ttls` include the children of dropped supertables. */
  comments: Map<number, string>;
  /** By the uid of the table. */
  ttls: Map<number, Ttl>;
}

/** All that grows with a database's tables. A dropped database keeps it as it is. */
export interface Contents extends Directory, TableDetails {}

export interface DbState extends Contents {
  name: string;
  readonly created: number;
  /** The id of the database that it was restored from under the same name. */
  inheritedId: string | undefined;
  options: DbOptions;
  /** The replica count that the mnode last chose (monitor-replicas.ts), or else 1. */
  automaticReplica: number;
  /** Set by `balance database`, or once it is large or busy; see `isSpread`. */
  isMarkedSpread: boolean;
  /** In order of creation. */
  readonly vgroups: VgroupState[];
  /** An index of `vgroups`. */
  readonly vgroupById: Map<number, VgroupState>;
  /** The current table capacity of each vgroup; 0 before the first vgroup. */
  room: number;
  /** Index of the vgroup that takes the next table. */
  current: number;
  readonly supertables: Map<string, SchemaState>;
  readonly creators: TableCreators;
  /** With `expire_tables 1`, the time at which that or `keep` was last set. */
  expirySetAt: number | undefined;
  /**
   * The state of the `max_size` cut. It stays when the limit is removed, because it tells pipes and
   * rollups that rows are gone.
   */
  sizeCut: SizeCut | undefined;
  /** By the uid of the table that they write. */
  readonly streams: Map<number, StreamState>;
  readonly feed: FeedState;
  /** By name. */
  readonly alerts: Map<string, AlertRule>;
  /** The sources that write it and the pipes that read it, by uid. */
  readonly transfers: Map<number, TransferState>;
  /** By name. */
  readonly views: Map<string, ViewDefinition>;
  /** An index of the state supertables in `dropped`, by uid. */
  readonly droppedRollups: Map<number, DroppedRollup>;
  /** The deletes, updates and drops of columns that can be undone, by id, oldest first. */
  readonly undoables: Map<number, Undoable>;
}

/** What still matters of a rollup that can be undropped. */
export interface DroppedRollup extends Pick<SchemaState, 'uid' | 'name' | 'keep'> {
  readonly definition: StoredRollup;
}

/** Creates a move whose target, if any, gets the next incarnation. */
export function newMove(
  { lastIncarnation }: Pick<VgroupState, 'lastIncarnation'>,
  { target, source }: Pick<Move, 'target' | 'source'>,
): Move {
  return { target, source, life: target === 0 ? 0 : nextIncarnation(lastIncarnation) };
}

export function emptyDb(name: string, created: number, options: DbOptions): DbState {
  return {
    name,
    created,
    inheritedId: undefined,
    options,
    automaticReplica: 1,
    isMarkedSpread: false,
    vgroups: [],
    vgroupById: new Map(),
    room: 0,
    current: 0,
    supertables: new Map(),
    schemaByUid: new Map(),
    tables: new TableIndex(),
    creators: new TableCreators(),
    comments: new Map(),
    ttls: new Map(),
    expirySetAt: undefined,
    sizeCut: undefined,
    streams: new Map(),
    feed: emptyFeed(),
    alerts: new Map(),
    transfers: new Map(),
    views: new Map(),
    dropped: new DroppedObjects(),
    droppedRollups: new Map(),
    undoables: new Map(),
  };
}

/**
 * A hidden vgroup has lost its last table. It stays open for undrops, the WAL archive and the change
 * feed, but is not listed or queried.
 */
export function isHidden({ hidesWhenEmpty, tables }: VgroupState): boolean {
  return hidesWhenEmpty && tables === 0;
}

/** The vgroups that are not hidden. */
export function shownVgroups({ vgroups }: Pick<DbState, 'vgroups'>): VgroupState[] {
  return vgroups.filter((vgroup) => !isHidden(vgroup));
}

export function vgroupOf(db: DbState, vgId: number): VgroupState {
  const vgroup = db.vgroupById.get(vgId);
  assert(vgroup !== undefined, `vgroup ${vgId} must belong to ${db.name}`);
  return vgroup;
}

/** Returns the supertables that have their own retention. A dropped rollup keeps its own until it is purged. */
export function supertableKeepsOf({
  supertables,
  droppedRollups,
}: Pick<DbState, 'supertables' | 'droppedRollups'>): readonly SupertableKeep[] {
  return [...supertables.values(), ...droppedRollups.values()].flatMap(
    (one) => ownKeepOf(one) ?? [],
  );
}

/** A supertable's own retention, if it has one. Only a rollup's may exceed the database's. */
export function ownKeepOf({
  uid,
  name,
  keep: days,
}: Pick<SchemaState, 'uid' | 'name' | 'keep'>): SupertableKeep | undefined {
  if (days === undefined) return undefined;
  return isStateTableName(name) ? { uid, days, outlivesDb: true } : { uid, days };
}

/** Adds to the table counts of a schema and a vgroup. */
export function countTables(schema: SchemaState, vgroup: VgroupState, added: number): void {
  schema.tables += added;
  if (!isStateTableName(schema.name)) vgroup.tables += added;
}

/** The supertables, without the state supertables of rollups. */
export function userSupertables({ supertables }: DbState): SchemaState[] {
  return [...supertables.values()].filter(({ name }) => !isStateTableName(name));
}

/** The schema of a table by its ordinal in the index. */
export function schemaOfTable(db: DbState, ordinal: number): SchemaState {
  const schema = db.schemaByUid.get(db.tables.schemaUid(ordinal));
  assert(schema !== undefined, `every table of ${db.name} must have a schema`);
  return schema;
}
