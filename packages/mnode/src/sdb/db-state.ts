/** What the mnode knows of one database: its vgroups, tables and continuous queries; a part of `SdbState`. */
import { assert, nextLife, type DbOptions, type Schema, type SqlDialect } from '@tdnode/common';
import type { StableKeep, StreamOptions } from '@tdnode/rpc';
import type { AlertRule } from './alert-state.ts';
import { emptyFeed, type FeedState } from './feed-state.ts';
import { TableIndex } from './table-index.ts';

/** A stable, or the schema of one normal table. */
export interface SchemaState {
  /** Row in `DbState.schemas`; not stable across a restart. */
  readonly ordinal: number;
  readonly uid: number;
  readonly name: string;
  readonly isStable: boolean;
  readonly created: number;
  schema: Schema;
  /** Column and tag ids that were never given out: they are not used again after a drop. */
  nextColId: number;
  nextTagId: number;
  /** Tables under it; 1 for a normal table. */
  tables: number;
  /** Days that rows of a stable are kept; undefined: as long as the database's. */
  keep: number | undefined;
}

/** A continuous query; its results go into a normal table, with which it ends. */
export interface StreamState {
  /** Of the table that it writes. */
  readonly uid: number;
  /** Who created it. */
  readonly user: string;
  /** What bare names in `sql` belong to; empty: none was in use. */
  readonly db: string;
  /** Rules time literals and calendar windows in `sql`. */
  readonly timezone: string;
  /** ms since 1970; the `now` of `sql`. */
  readonly created: number;
  /** The select, as written. */
  readonly sql: string;
  /** The dialect of `sql`, from `setStreamDialect`; left out: 2. */
  readonly dialect?: SqlDialect;
  /** From `setStreamOptions`. */
  readonly options?: StreamOptions;
}

/** What a vgroup's members are to become; how far that is, its own log and the reports say. */
export interface Move {
  /** Dnode that gets a replica; 0: none. */
  readonly target: number;
  /** Dnode that loses its replica; 0: none. */
  readonly source: number;
  /** Which life of the target's copy begins; 0 where there is no target. */
  readonly life: number;
}

/** The changes of tables that a vgroup may not have yet: see change-queue.ts. */
export interface ChangeQueue {
  /** False until a master has numbered the queue: in data of release 0.1.0, and after a takeover. */
  isNumbered: boolean;
  /** Changes up to this number are no longer kept. `payloads[0]` has the next one. */
  trimmed: number;
  payloads: Uint8Array[];
}

export interface VgroupState {
  readonly vgId: number;
  /** Dnode ids of the voters, in the order of `show vgroups`; follows the vgroup's own log. */
  replicas: readonly number[];
  /** Version in the vgroup's log that brought `replicas`; 0: as created. */
  membersVersion: number;
  move: Move | undefined;
  /** The last life that a copy was given; 0: none but the first. */
  lastLife: number;
  /** Its first copies have taken something: they are never made again, what is missing from then on is lost. */
  hasBegun: boolean;
  changes: ChangeQueue;
  /** Records, encoded, that a checkpoint of release 0.1.0 owed to it: see old-changes.ts. */
  owed: readonly Uint8Array[];
  tables: number;
  marks: VgroupMarks;
}

/** What splits and balancing have to remember of a vgroup. A split is named by the id of its new vgroup; 0: none. */
export interface VgroupMarks {
  /** The split that has stopped writes to some tables and is not finished. */
  readonly openSplit: number;
  /** The last finished split. */
  readonly lastSplit: number;
  /** Its vnodes still hold tables that splits have moved. */
  readonly hasMovedTables: boolean;
  /** Its files have many rows of tables that are gone. */
  readonly needsCompaction: boolean;
  /** The vgroup that it was split from; 0: none. After a split or a restore, its own WAL begins at `parentVersion` + 2. */
  readonly parent: number;
  readonly parentVersion: number;
  /** `balance database` placed it. The balance by scores leaves it there while `nextDnodeId` has this value. */
  readonly pinnedAt: number;
}

/** The marks of a new vgroup. */
export const NO_MARKS: VgroupMarks = {
  openSplit: 0,
  lastSplit: 0,
  hasMovedTables: false,
  needsCompaction: false,
  parent: 0,
  parentVersion: 0,
  pinnedAt: 0,
};

/** Something that was dropped and can be brought back. A vgroup is among them while it holds only dropped tables. */
export interface Dropped {
  /** The uid of a table or supertable, the negated id of a vgroup, or for a database the WAL version of its drop. */
  readonly id: number;
  readonly what: 'database' | 'stable' | 'table' | 'vgroup';
  readonly name: string;
  /** Ms since 1970. */
  readonly droppedAt: number;
  /** The supertable of a child table; otherwise 0. */
  readonly stableUid: number;
  readonly tables: number;
  /** The vgroups that have its rows. */
  readonly vgIds: readonly number[];
  /** The batch of records that creates it again. */
  readonly records: Uint8Array;
}

export interface DbState {
  readonly name: string;
  readonly created: number;
  options: DbOptions;
  /** In order of creation. */
  readonly vgroups: VgroupState[];
  /** Tables that fit into each vgroup, as grown so far; 0 before the first vgroup. */
  room: number;
  /** Index of the vgroup that takes the next table. */
  current: number;
  readonly stables: Map<string, SchemaState>;
  /** By ordinal, with holes where something was dropped. */
  readonly schemas: (SchemaState | undefined)[];
  readonly freeSchemas: number[];
  readonly schemaByUid: Map<number, SchemaState>;
  readonly tables: TableIndex;
  /** By the uid of the table that they write. */
  readonly streams: Map<number, StreamState>;
  readonly feed: FeedState;
  /** By name. */
  readonly alerts: Map<string, AlertRule>;
  /** By id, oldest first. */
  readonly dropped: Map<number, Dropped>;
}

/** A move of a vgroup in which the target, if there is one, gets the next life. */
export function newMove(
  { lastLife }: Pick<VgroupState, 'lastLife'>,
  { target, source }: Pick<Move, 'target' | 'source'>,
): Move {
  return { target, source, life: target === 0 ? 0 : nextLife(lastLife) };
}

export function emptyDb(name: string, created: number, options: DbOptions): DbState {
  return {
    name,
    created,
    options,
    vgroups: [],
    room: 0,
    current: 0,
    stables: new Map(),
    schemas: [],
    freeSchemas: [],
    schemaByUid: new Map(),
    tables: new TableIndex(),
    streams: new Map(),
    feed: emptyFeed(),
    alerts: new Map(),
    dropped: new Map(),
  };
}

export function vgroupOf(db: DbState, vgId: number): VgroupState {
  const vgroup = db.vgroups.find((v) => v.vgId === vgId);
  assert(vgroup !== undefined, `vgroup ${vgId} belongs to ${db.name}`);
  return vgroup;
}

/** Stables that are kept for a time of their own. */
export function stableKeepsOf({ stables }: Pick<DbState, 'stables'>): readonly StableKeep[] {
  return [...stables.values()].flatMap(({ uid, keep }) =>
    keep === undefined ? [] : [{ uid, days: keep }],
  );
}

/** The schema of a table by its ordinal in the index. */
export function schemaOfTable(db: DbState, ordinal: number): SchemaState {
  const schema = db.schemas[db.tables.schema(ordinal)];
  assert(schema !== undefined, `every table of ${db.name} has a schema`);
  return schema;
}
