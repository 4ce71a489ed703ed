/**
 * `create table`, `create stable`, and table lookup by name. Child
 * tables are created in child-tables.ts.
 */
import {
  TABLE_NAME_MAX,
  ErrorCode,
  TaosError,
  invalidOperation,
  isStateTableName,
  refuseStateTable,
  type Column,
  type Schema,
  type VgId,
} from '@tdnode/common';
import {
  notATableError,
  schemaMemoryBytes,
  type AdminResult,
  type SdbRecord,
  type Session,
  type TableMeta,
} from '@tdnode/contracts';
import type { CreateSupertable, CreateTable } from '@tdnode/sql';
import { commit, noSuchTable, requireDb, stateOf, type Context } from '../context.ts';
import type { DeliveryStage } from '../delivery/delivery-state.ts';
import { creatorOf, requireWithinLimits } from '../rights/table-limits.ts';
import { schemaOfTable, type DbState, type SchemaState } from '../sdb/db-state.ts';
import { creatorRecords } from '../sdb/definitions.ts';
import { defineColumns, defineTags } from './column.ts';
import { done } from './databases.ts';
import { admitSupertable, admitTables } from './admit-tables.ts';
import { vgroupsFullError } from './place.ts';
import { checkSupertableKeep, supertableKeep } from './supertable-keep.ts';
import { checkTableOptions, checkTimestampTags, optionRecords } from './table-options.ts';
import { rowLimitOf } from './row-limit.ts';
import { tagLimitOf } from './tag-limit.ts';

/** A supertable belongs to no single vgroup. */
const SUPERTABLE_VGID = 0 as VgId;

/** Returns whether a supertable, table or view has this name. */
export function nameTaken(db: DbState, name: string): boolean {
  return db.supertables.has(name) || db.tables.findText(name) >= 0 || db.views.has(name);
}

/** Throws if a view has this name. */
export function refuseView(db: DbState, name: string): void {
  if (db.views.has(name)) throw notATableError(db.name, name);
}

/** Throws TSC_INVALID_OPERATION for a name that is too long, or reserved for rollups. */
export function checkTableName(name: string): void {
  refuseStateTable(name);
  if (Buffer.byteLength(name) > TABLE_NAME_MAX)
    throw invalidOperation('name too long', `${name} is longer than ${TABLE_NAME_MAX} bytes`);
}

/** Returns the error for a table name that is taken. */
export function tableExistsError(name: string): TaosError {
  return new TaosError(ErrorCode.MND_TABLE_ALREADY_EXIST, undefined, { detail: name });
}

/** Creates a supertable. `extraRecords` supplies records that are committed atomically with it. */
export async function createSupertable(
  context: Context,
  statement: Omit<CreateSupertable, 'kind' | 'start' | 'end'>,
  session: Session,
  extraRecords: (db: DbState, uid: number) => readonly SdbRecord[] = () => [],
): Promise<AdminResult> {
  const { name } = statement.table;
  checkTableName(name);
  const columns = defineColumns(statement.columns, rowLimitOf(session));
  checkTimestampTags(statement.tags, session);
  const tags = defineTags(statement.tags, columns, tagLimitOf(session));
  checkTableOptions(statement, { name, isSupertable: true, columns });
  const db = dbForNewTable(context, statement, session);
  if (db === undefined) return done;
  // A supertable does not count towards `max_tables`. But a user at the limit may not create one
  // either, or a writer of ever new measurements would never be stopped.
  requireWithinLimits(stateOf(context), [{ creator: creatorOf(session) }]);
  const { keep: days } = statement;
  if (days !== undefined) checkSupertableKeep(db, days);
  admitSupertable(context, { columns, tags });
  const record = schemaRecord(context, db, name, { columns, tags });
  const { uid } = record;
  const kept = days === undefined ? undefined : supertableKeep(context, db, { uid, days });
  const records = [
    record,
    ...(kept === undefined ? [] : [kept.record]),
    ...optionRecords(context, db, uid, statement),
    ...extraRecords(db, uid),
  ];
  await commit(context, records, kept?.commands);
  return done;
}

/**
 * Creates a normal table. `extraRecords` supplies records that are committed atomically with it.
 */
export async function createTable(
  context: Context,
  statement: Omit<CreateTable, 'kind' | 'start' | 'end'>,
  session: Session,
  extraRecords: (db: DbState, uid: number) => readonly SdbRecord[] = () => [],
): Promise<AdminResult> {
  const { name } = statement.table;
  checkTableName(name);
  const columns = defineColumns(statement.columns, rowLimitOf(session));
  checkTableOptions(statement, { name, isSupertable: false, columns });
  const db = dbForNewTable(context, statement, session);
  if (db === undefined) return done;
  const creator = creatorOf(session);
  requireWithinLimits(stateOf(context), [{ creator }]);
  const schemaBytes = schemaMemoryBytes({ columns, tags: [] });
  const places = admitTables(context, db, [{ name, tags: [], schemaBytes }]);
  const vgId = places.runs[0]?.vgId;
  if (vgId === undefined) throw vgroupsFullError(db);
  const record = schemaRecord(context, db, name, { columns, tags: [] });
  const { uid } = record;
  const table: SdbRecord = { kind: 'putNormal', db: db.name, uid, vgId, fill: places.fill };
  await commit(context, [
    ...places.records,
    record,
    table,
    ...creatorRecords(db.name, (add) => add(uid, creator)),
    ...optionRecords(context, db, uid, statement),
    ...extraRecords(db, uid),
  ]);
  return done;
}

/**
 * Returns the database for a new table, or undefined if the table exists and the statement has
 * `if not exists`.
 */
function dbForNewTable(
  context: Context,
  statement: Pick<CreateTable, 'ifNotExists' | 'table'>,
  session: Session,
): DbState | undefined {
  const { name } = statement.table;
  const db = requireDb(context, statement.table.db, session);
  if (!nameTaken(db, name)) return db;
  refuseView(db, name);
  if (statement.ifNotExists) return undefined;
  throw tableExistsError(name);
}

/** The record of a new supertable's or normal table's schema, with the next uid. */
export function schemaRecord(
  context: Context,
  db: DbState,
  name: string,
  { columns, tags }: { readonly columns: readonly Column[]; readonly tags: readonly Column[] },
): Extract<SdbRecord, { readonly kind: 'putSchema' }> {
  const schema: Schema = { version: 1, columns, tags };
  return {
    kind: 'putSchema',
    db: db.name,
    uid: stateOf(context).nextUid,
    name,
    isStable: tags.length > 0,
    created: context.clock.now(),
    nextColId: columns.length + 1,
    nextTagId: tags.length + 1,
    schema,
  };
}

/**
 * Waits until the vgroups of these tables have received their pending changes, and returns the
 * errors of those that could not. A supertable involves all vgroups.
 */
export async function awaitDelivery(
  { sender }: Pick<Context, 'sender'>,
  db: DbState,
  names: readonly string[],
  stage: DeliveryStage = 'confirmed',
): Promise<readonly unknown[]> {
  if (!db.vgroups.some((vgroup) => sender.mayLackChanges(vgroup))) return [];
  const vgIds = new Set(names.map((name) => tableMeta(db, name)?.vgId));
  const isAnywhere = vgIds.has(SUPERTABLE_VGID);
  const concerned = db.vgroups.filter(({ vgId }) => isAnywhere || vgIds.has(vgId as VgId));
  return sender.catchUp(concerned, stage);
}

/** Returns the metadata of a table or supertable, or undefined if there is none. */
export function tableMeta(db: DbState, name: string): TableMeta | undefined {
  const supertable = db.supertables.get(name);
  if (supertable !== undefined) {
    const { uid, schema } = supertable;
    return {
      uid,
      db: db.name,
      name,
      kind: 'stable',
      vgId: SUPERTABLE_VGID,
      schemaUid: uid,
      stableName: undefined,
      schema,
      ...shorterKeepOf(db, supertable),
      ...(supertable.isLocked === true && { isLocked: true }),
    };
  }
  const ordinal = db.tables.findText(name);
  if (ordinal < 0) return undefined;
  const entry = schemaOfTable(db, ordinal);
  return {
    uid: db.tables.uid(ordinal),
    db: db.name,
    name,
    kind: entry.isStable ? 'child' : 'normal',
    vgId: db.tables.vgId(ordinal) as VgId,
    schemaUid: entry.uid,
    stableName: entry.isStable ? entry.name : undefined,
    schema: entry.schema,
    ...shorterKeepOf(db, entry),
  };
}

/**
 * Returns a supertable's own `keep` if that is shorter than the database's. The `keep` of a
 * rollup's state table is ignored, because states of any age may be written.
 */
function shorterKeepOf(db: DbState, { name, keep }: SchemaState): { keepDays: number } | undefined {
  if (keep === undefined || keep >= db.options.keep[2] || isStateTableName(name)) return undefined;
  return { keepDays: keep };
}

/** Like `tableMeta`, but throws if the table does not exist. */
export function requireTable(db: DbState, name: string): TableMeta {
  const meta = tableMeta(db, name);
  if (meta !== undefined) return meta;
  refuseView(db, name);
  throw noSuchTable(name);
}
