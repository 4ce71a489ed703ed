/** What each record makes outdated in the caches of coordinators. Pure. */
import { isStateTableName, userOfLogin } from '@tdnode/common';
import {
  MAX_EVICTED_TABLES,
  decodeCreations,
  type CatalogChange,
  type ReadChange,
  type RecordOf,
  type SdbRecord,
} from '@tdnode/contracts';
import { isHidden } from './db-state.ts';
import type { SdbState } from './state.ts';
import { visitCreatedValues } from './tag-values.ts';

/** A change for all caches, or only for what selects keep. */
export type Invalidation = CatalogChange | ReadChange;

/** The values of a larger record are not listed; caches fetch their pages again. */
const MAX_LISTED_BYTES = 2048;

/** The invalidations of a batch. `state` must not have it yet. */
export function invalidationsOf(state: SdbState, records: readonly SdbRecord[]): Invalidation[] {
  const all = records.flatMap((record) => (RULES[record.kind] as Rule<SdbRecord>)(record, state));
  if (all.length < 2) return all;
  const isOfTable = (one: Invalidation): one is CatalogChange =>
    'table' in one && one.table !== undefined;
  const isLarge = all.filter(isOfTable).length > MAX_EVICTED_TABLES;
  const bounded = all.map((one) => (isLarge && isOfTable(one) ? wholeDatabase(one) : one));
  return [...new Map(bounded.map((one) => [JSON.stringify(one), one])).values()];
}

type Rule<R> = (record: R, state: SdbState) => Invalidation | Invalidation[];

interface InDatabase {
  readonly db: string;
}

const nothing = (): Invalidation[] => [];
const everything = (): Invalidation => ({ db: '', table: undefined });
const wholeDatabase = ({ db }: InDatabase): Invalidation => ({ db, table: undefined });
const description = ({ db }: InDatabase): Invalidation => ({ kind: 'description', db });
const lookups = ({ db }: InDatabase): Invalidation => ({ kind: 'lookups', db });

/** Covers the user's limited tokens too. */
function login({ user }: { readonly user: string }): Invalidation {
  return { db: '', table: undefined, user: userOfLogin(user) };
}

/** The grants on a database go or move with it. */
function databaseAndGrants(db: string, { users }: SdbState): Invalidation[] {
  const granted = [...users.values()].filter(({ grants = [], tableGrants = [] }) =>
    [...grants, ...tableGrants].some((grant) => grant.db === db),
  );
  return [wholeDatabase({ db }), ...granted.map(({ name }) => login({ user: name }))];
}

/** The description lists rollups with their sources' `keep`, and the vgroups that have tables. */
function table({ db, name }: InDatabase & { readonly name: string }): Invalidation[] {
  return [{ db, table: name }, description({ db })];
}

/** For a record that names a supertable or normal table by its uid. */
function schema(
  { db, uid }: InDatabase & { readonly uid: number },
  state: SdbState,
): Invalidation[] {
  const name = state.dbs.get(db)?.schemaByUid.get(uid)?.name;
  // A schema that does not exist yet is created by the same batch, so nothing of it is cached.
  if (name === undefined) return [];
  // Writers cache a rollup's settings with its source table, so the whole database is evicted.
  return isStateTableName(name) ? [wholeDatabase({ db })] : table({ db, name });
}

/** Of all continuous queries, only rollups are part of their database's description. */
function stream(
  { db, uid }: InDatabase & { readonly uid: number },
  state: SdbState,
): Invalidation[] {
  return state.dbs.get(db)?.streams.get(uid)?.rollup === undefined ? [] : [description({ db })];
}

function progress(record: RecordOf<'putOffsets' | 'dropReader'>, state: SdbState): Invalidation[] {
  return record.topic === '' ? stream({ db: record.db, uid: Number(record.reader) }, state) : [];
}

/**
 * A new table makes a hidden vgroup visible again. The table's name needs no eviction, since absent
 * names are not cached.
 */
function filledVgroup({ vgId }: { readonly vgId: number }, state: SdbState): Invalidation[] {
  const place = state.vgroups.find(vgId);
  return place !== undefined && isHidden(place.vgroup)
    ? [wholeDatabase({ db: place.db.name })]
    : [];
}

/**
 * An undropped child table is treated like a new one, so that undoing the drop of many does not
 * clear the caches of writers.
 */
function undrop(record: RecordOf<'undrop'>, state: SdbState): Invalidation[] {
  const entry = state.dbs.get(record.db)?.dropped.get(record.id);
  const vgId = entry !== undefined && entry.stableUid !== 0 ? entry.vgIds[0] : undefined;
  // The undrop of a database has an empty `db`. That evicts everything, including the users whose
  // grants return.
  if (vgId === undefined || state.vgroups.find(vgId) === undefined) return [wholeDatabase(record)];
  return [...filledVgroup({ vgId }, state), lookups(record), description(record)];
}

/** `list` returns the values that a vgroup gains. Without it, its database's pages are evicted. */
function tagValues(vgId: number, state: SdbState, list?: () => number[]): Invalidation[] {
  const db = state.vgroups.find(vgId)?.db;
  // With one vgroup there is no choice by tags, and adding a second evicts the database anyway.
  if (db === undefined || db.vgroups.length < 2) return [];
  if (list === undefined) return [{ kind: 'tagPages', db: db.name }];
  return [{ kind: 'tagValues', db: db.name, vgId, hashes: list() }];
}

function children({ runs }: RecordOf<'putChildren'>, state: SdbState): Invalidation[] {
  const isListed = runs.reduce((sum, { payload }) => sum + payload.length, 0) <= MAX_LISTED_BYTES;
  return runs.flatMap((run) => [
    ...filledVgroup(run, state),
    ...tagValues(run.vgId, state, isListed ? () => hashesIn(run.payload) : undefined),
  ]);
}

function hashesIn(payload: Uint8Array): number[] {
  const hashes: number[] = [];
  for (const created of decodeCreations(payload))
    visitCreatedValues(created, (hash) => hashes.push(hash));
  return hashes;
}

/** One rule per kind of record. The type makes a missing kind a compile error. */
const RULES: { readonly [Kind in SdbRecord['kind']]: Rule<RecordOf<Kind>> } = {
  setFeatureLevel: everything,
  skipIds: everything,
  openCarrier: everything,
  closeCarrier: everything,

  putUser: ({ user }) => login({ user: user.name }),
  dropUser: ({ name }) => login({ user: name }),
  setGrants: login,
  setTableGrants: login,
  setTokens: login,
  setUserDialect: login,

  putDb: ({ name }) => wholeDatabase({ db: name }),
  dropDb: ({ name }, state) => databaseAndGrants(name, state),
  renameDb: ({ name, newName }, state) =>
    [name, newName].flatMap((db) => databaseAndGrants(db, state)),
  softDrop(record, state) {
    if (record.name === '') return databaseAndGrants(record.db, state);
    return isStateTableName(record.name) ? wholeDatabase(record) : table(record);
  },
  softDropChildren: ({ db, names }) => [
    ...names.map((name) => ({ db, table: name })),
    description({ db }),
  ],
  undrop,
  renameTable: ({ db, name, newName }) => [...table({ db, name }), { db, table: newName }],
  putSchema: table,
  dropStable: schema,
  setStableKeep: schema,
  setSchemaLock: schema,
  putNormal: filledVgroup,
  putChildren: children,
  putTables: wholeDatabase,
  publishTables: wholeDatabase,
  dropTables: ({ db, tables }) => tables.flatMap(({ name }) => table({ db, name })),
  putView: lookups,
  dropView: lookups,

  addVgroup: wholeDatabase,
  dropVgroup: wholeDatabase,
  hideVgroup: wholeDatabase,
  setReplicas: wholeDatabase,
  moveTables: wholeDatabase,
  setMarks: ({ db, vgId, marks }, { vgroups }) =>
    vgroups.find(vgId)?.vgroup.marks.lastSplit === marks.lastSplit ? [] : wholeDatabase({ db }),
  setChanges: ({ vgId }, state) => tagValues(vgId, state),
  setTagValues: ({ vgId }, state) => tagValues(vgId, state),
  forgetTagValues: ({ vgId }, state) => tagValues(vgId, state),
  assignTagValues: ({ vgId, hashes }, state) =>
    tagValues(vgId, state, hashes.byteLength <= MAX_LISTED_BYTES ? () => [...hashes] : undefined),

  setRollup: wholeDatabase,
  putStream: (record, state) => stream({ db: record.db, uid: record.stream.uid }, state),
  dropStream: stream,
  setStreamDialect: stream,
  setStreamSource: stream,
  addSourceLosses: stream,
  putOffsets: progress,
  dropReader: progress,

  addSourceMoves: nothing,
  putResultOwners: nothing,
  cluster: nothing,
  putSettings: nothing,
  putDnode: nothing,
  dropDnode: nothing,
  markDnode: nothing,
  putMnode: nothing,
  dropMnode: nothing,
  told: nothing,
  batchPart: nothing,
  stageTables: nothing,
  stageUndrop: nothing,
  reserveIds: nothing,
  markSpread: nothing,
  setAutomaticReplica: nothing,
  setTagIndexes: nothing,
  setComment: nothing,
  setCreator: nothing,
  setTtl: nothing,
  setTableExpiry: nothing,
  setSizeCut: nothing,
  setSealed: nothing,
  setMove: nothing,
  beginVgroup: nothing,
  setLife: nothing,
  owe: nothing,
  trimChanges: nothing,
  queueChange: nothing,
  purge: nothing,
  putDropped: nothing,
  revokeDropped: nothing,
  putUndoable: nothing,
  dropUndoables: nothing,
  putUnlisted: nothing,
  setDbId: nothing,
  putJob: nothing,
  setStreamOptions: nothing,
  putTopic: nothing,
  dropTopic: nothing,
  dropInflow: nothing,
  putInflow: nothing,
  putRemoval: nothing,
  dropRemovals: nothing,
  putPipeNotes: nothing,
  putCopies: nothing,
  setFeedKeep: nothing,
  putAlert: nothing,
  dropAlert: nothing,
  changeAlertSeries: nothing,
  queueAlertMessage: nothing,
  trimAlertMessages: nothing,
  putTransfer: nothing,
  dropTransfer: nothing,
  putDroppedSource: nothing,
  forgetDroppedSource: nothing,
};
