/** What the mnode knows of one database: its vgroups, tables and continuous queries; a part of `SdbState`. */
import { assert, nextLife, type DbOptions, type Schema } from '@tdnode/common';
import type {
  AlertRule,
  Dropped,
  Move,
  StableKeep,
  StreamState,
  VgroupMarks,
} from '@tdnode/contracts';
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
