/**
 * The rollups in a database's state. A rollup is a continuous query whose target is a state
 * supertable. Its source exists for as long as it does.
 */
import { assert, rollupNameOf, timeArithmetic, type Column } from '@tdnode/common';
import {
  keepDaysOf,
  type RollupCall,
  type StoredRollup,
  type StreamState,
} from '@tdnode/contracts';
import {
  durationOfText,
  printCreateRollup,
  printTableName,
  type RollupFunction,
} from '@tdnode/sql';
import { ownKeepOf, type DbState, type SchemaState } from './db-state.ts';

/** A rollup with its parts in the catalog. */
export interface Rollup {
  readonly name: string;
  readonly stream: StreamState;
  readonly definition: StoredRollup;
  /** Its state supertable. */
  readonly table: SchemaState;
  readonly source: SchemaState;
  /** The retention in force. */
  readonly keepDays: number;
}

/** Each base precedes the rollups that are built on it. */
export function rollupsOf(db: DbState): Rollup[] {
  const rollups: Rollup[] = [];
  for (const stream of db.streams.values())
    if (stream.rollup !== undefined) rollups.push(rollupOf(db, stream.uid)!);
  return rollups;
}

/** The rollup whose state supertable has this uid, if there is one. */
export function rollupOf(db: DbState, uid: number | undefined): Rollup | undefined {
  const stream = uid === undefined ? undefined : db.streams.get(uid);
  if (stream?.rollup === undefined) return undefined;
  const table = db.schemaByUid.get(stream.uid)!;
  const source = db.schemaByUid.get(stream.rollup.sourceUid);
  assert(source !== undefined, 'the source of a rollup must exist');
  const keepDays = keepDaysOf(db.options, ownKeepOf(table));
  return {
    name: rollupNameOf(table.name),
    stream,
    definition: stream.rollup,
    table,
    source,
    keepDays,
  };
}

/** The column that a call reads. Undefined for `count(*)`. */
export function argumentOf(columns: readonly Column[], call: RollupCall): Column | undefined {
  return columns.find(({ colId }) => colId === call.sourceColId);
}

/** The calls with the current names of their columns. */
export function namedCalls(
  { schema }: SchemaState,
  calls: readonly RollupCall[],
): RollupFunction[] {
  return calls.map((call) => ({ name: call.name, column: argumentOf(schema.columns, call)?.name }));
}

/** The rollup that this one is built on, that one's base, and so on. */
export function basesOf(db: DbState, { baseUid }: StoredRollup): Rollup[] {
  const base = rollupOf(db, baseUid);
  return base === undefined ? [] : [base, ...basesOf(db, base.definition)];
}

/** The statement that would create the rollup as it is now. */
export function createSqlOf(db: DbState, { name, definition, table, source }: Rollup): string {
  const { baseUid, functions, interval, sourceFrom, statesFrom } = definition;
  const base = rollupOf(db, baseUid);
  const times = timeArithmetic(db.options.precision);
  const clauseOf = (time: number | undefined): { readonly from?: number } =>
    time === undefined ? {} : { from: times.toMs(time) };
  const written = namedCalls(source, functions).map((call, at) => ({
    ...call,
    ...clauseOf(functions[at]!.from),
  }));
  return printCreateRollup({
    ifNotExists: false,
    name,
    on: { db: db.name, name: (base ?? source).name },
    functions: base === undefined ? written : undefined,
    interval: durationOfText(interval)!,
    keep: table.keep,
    since: sourceFrom === undefined ? undefined : times.toMs(sourceFrom),
    ...clauseOf(statesFrom),
  });
}

/** The number of tables, without the state tables. */
export function userTableCount({ vgroups }: DbState): number {
  return vgroups.reduce((sum, { tables }) => sum + tables, 0);
}

/**
 * Returns why a dropped rollup keeps a vgroup from being split, with the remedy. Dropped tables do
 * not move, and states must stay with their source tables.
 */
export function rollupAgainstSplit(db: DbState, vgId: number): string | undefined {
  for (const { uid, name } of db.droppedRollups.values()) {
    if (!db.dropped.get(uid)!.vgIds.includes(vgId)) continue;
    const rollup = printTableName({ db: db.name, name: rollupNameOf(name) });
    return `vgroup ${vgId} has the states of a dropped rollup; first run undrop tsma ${rollup}, or purge tsma ${rollup}`;
  }
  return undefined;
}
