/**
 * Creation of child tables, any number per statement. All entries are validated before anything is
 * created. One WAL record then carries, for each vgroup, the exact payload that its vnodes receive.
 */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  isStateTableName,
  type Column,
  type Schema,
  type TagValue,
} from '@tdnode/common';
import {
  encodeChanges,
  type AdminResult,
  type Change,
  type ChildRun,
  type NewTable,
  type Session,
} from '@tdnode/contracts';
import type { ChildTableEntry, CreateChildTables, Literal } from '@tdnode/sql';
import { commit, noSuchTable, requireDb, stateOf, type Context } from '../context.ts';
import type { DeliveryStage } from '../delivery/delivery-state.ts';
import { insertLimitsOf, requireCreatable } from '../rights/new-tables.ts';
import { creatorOf, requireWithinLimits } from '../rights/table-limits.ts';
import { placeStateTables } from '../rollups/state-tables.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import { creatorRecords } from '../sdb/definitions.ts';
import { admitTables } from './admit-tables.ts';
import { done } from './databases.ts';
import { vgroupsFullError, type TableAssignment } from './place.ts';
import { checkTableOptions, optionRecords, type StoredOptions } from './table-options.ts';
import {
  tableExistsError,
  checkTableName,
  nameTaken,
  refuseView,
  awaitDelivery,
} from './tables.ts';
import { tagConverter } from './tag-literal.ts';

/** A child table to create. */
export interface NewChild extends StoredOptions {
  readonly name: string;
  readonly supertable: SchemaState;
  /**
   * The supertable's schema when the tag values were read. `supertable.schema` can change while the
   * statement waits for its tables in another database.
   */
  readonly schema: Schema;
  readonly tags: readonly TagValue[];
  /** See `creatorOf`. */
  readonly creator: string | undefined;
}

export async function createChildTables(
  context: Context,
  statement: CreateChildTables,
  session: Session,
  sql: string,
): Promise<AdminResult> {
  const byDb = new Map<DbState, NewChild[]>();
  const { entries } = statement;
  const convert = tagConverter(context, session, 'illegal value or data overflow');
  const creator = creatorOf(session);
  for (const entry of entries) {
    const db = requireDb(context, entry.table.db, session);
    checkTableName(entry.table.name);
    refuseView(db, entry.table.name);
    const supertable = requireDb(context, entry.stable.db, session).supertables.get(
      entry.stable.name,
    );
    if (supertable === undefined) throw noSuchTable(entry.stable.name);
    if (db.schemaByUid.get(supertable.uid) !== supertable)
      throw invalidOperation('a table and its supertable must be in the same database');
    const { name } = entry.table;
    checkTableOptions(entry, {
      name,
      isSupertable: false,
      columns: supertable.schema.columns,
    });
    let children = byDb.get(db);
    if (children === undefined) byDb.set(db, (children = []));
    children.push({
      name,
      comment: entry.comment,
      ttl: entry.ttl,
      creator,
      supertable,
      schema: supertable.schema,
      tags: tagsOf(entry, supertable, sql, (literal, tag) => convert(literal, tag, db)),
    });
  }
  for (const [db, children] of byDb) {
    const limits = insertLimitsOf(context, db.name, session);
    if (limits !== undefined) requireCreatable(limits, children);
  }
  for (const [db, children] of byDb) {
    const gone = children.find(
      ({ supertable }) =>
        stateOf(context).dbs.get(db.name)?.schemaByUid.get(supertable.uid) !== supertable,
    );
    if (gone !== undefined) throw noSuchTable(gone.supertable.name); // Dropped while the tables of another database were being created.
    const missing = missingOf(db, children);
    if (missing.length === 0 && entries.length === 1 && !entries[0]!.ifNotExists)
      throw tableExistsError(entries[0]!.table.name);
    if (missing.length > 0) await addChildren(context, db, missing);
    else await awaitDelivery(context, db, namesOf(children));
  }
  return done;
}

/** Returns the names of the child tables, in order. */
export function namesOf(children: readonly NewChild[]): string[] {
  return children.map(({ name }) => name);
}

/** Returns the tables that do not exist yet. Of two with the same name, the first wins. */
export function missingOf(db: DbState, children: readonly NewChild[]): NewChild[] {
  const seen = new Set<string>();
  const missing: NewChild[] = [];
  for (const child of children) {
    if (seen.has(child.name) || nameTaken(db, child.name)) continue;
    seen.add(child.name);
    missing.push(child);
  }
  return missing;
}

/**
 * Creates tables that are known to be missing, or none if they exceed a `max_tables` or a dnode's memory.
 * Throws MND_NO_ENOUGH_DNODES if not all of them fit; those that fit are still created.
 * Like `commit`, it proposes the record at once, and returns the errors of the vgroups in which the
 * change has not reached `stage`.
 */
export async function addChildren(
  context: Context,
  db: DbState,
  missing: readonly NewChild[],
  stage: DeliveryStage = 'confirmed',
): Promise<readonly unknown[]> {
  requireWithinLimits(stateOf(context), missing);
  const { places, children } = placeChildren(context, db, missing);
  const runs: ChildRun[] = [];
  const firstUid = stateOf(context).nextUid;
  let uid = firstUid;
  let at = 0;
  for (const { vgId, count } of places.runs) {
    const payload = encodeChanges(changesOf(children, at, at + count, uid));
    uid += count;
    at += count;
    runs.push({ vgId, payload });
  }
  let reasons: readonly unknown[] = [];
  if (runs.length > 0) {
    const created = context.clock.now();
    const record = { kind: 'putChildren' as const, db: db.name, created, fill: places.fill, runs };
    const options = children
      .slice(0, at)
      .flatMap((child, i) => optionRecords(context, db, firstUid + i, child));
    const creators = creatorRecords(db.name, (add) => {
      for (let i = 0; i < at; i++) add(firstUid + i, children[i]!.creator);
    });
    const records = [...places.records, record, ...options, ...creators];
    reasons = await commit(context, records, [], stage);
  }
  if (places.refused > 0) throw vgroupsFullError(db);
  return reasons;
}

/** Returns the tables in the order of their places. Either all are state tables, or none is. */
function placeChildren(
  context: Context,
  db: DbState,
  children: readonly NewChild[],
): { readonly places: TableAssignment; readonly children: readonly NewChild[] } {
  if (!isStateTableName(children[0]?.name ?? ''))
    return { places: admitTables(context, db, children), children };
  // State tables are never refused for memory: the tables whose rollups they hold exist already.
  const placed = placeStateTables(db, children);
  const runs = Array.from(placed, ([vgId, tables]) => ({ vgId, count: tables.length }));
  const fill = { room: db.room, current: db.current };
  return {
    places: { runs, fill, records: [], refused: 0 },
    children: [...placed.values()].flat(),
  };
}

/**
 * Builds one change per run of consecutive tables with the same schema in [from, to). Uids are
 * assigned from `uid` upwards.
 */
function changesOf(children: readonly NewChild[], from: number, to: number, uid: number): Change[] {
  const changes: Change[] = [];
  let tables: NewTable[] = [];
  let schema: Schema | undefined;
  for (let i = from; i < to; i++) {
    const child = children[i]!;
    if (child.schema !== schema) {
      schema = child.schema;
      tables = [];
      const { version: schemaVersion, tags } = schema;
      const layout = { schemaVersion, tagIds: tags.map(({ colId }) => colId) };
      changes.push({ kind: 'createTables', schemaUid: child.supertable.uid, layout, tables });
    }
    tables.push({ uid: uid + i - from, name: child.name, tags: child.tags });
  }
  return changes;
}

/**
 * Converts the entry's literals to one value per tag of the supertable. Throws
 * TSC_INVALID_OPERATION.
 */
function tagsOf(
  entry: ChildTableEntry,
  supertable: SchemaState,
  sql: string,
  convert: (literal: Literal, tag: Column) => TagValue,
): TagValue[] {
  const { tags } = supertable.schema;
  const { tagNames, tagValues } = entry;
  if (tagValues.length !== (tagNames ?? tags).length)
    throw invalidOperation('tags number not matched', entry.table.name);
  const values: TagValue[] = [];
  if (tagNames === undefined) {
    for (let i = 0; i < tags.length; i++) values.push(convert(tagValues[i]!, tags[i]!));
    return values;
  }
  for (let i = 0; i < tags.length; i++) values.push(null);
  for (let i = 0; i < tagNames.length; i++) {
    const index = tags.findIndex((tag) => tag.name === tagNames[i]);
    if (index < 0) throw unknownTag(entry, tagNames[i]!, sql);
    if (tagNames.indexOf(tagNames[i]!) < i)
      throw invalidOperation('duplicated tag names', `${tagNames[i]!} has two values`);
    values[index] = convert(tagValues[i]!, tags[index]!);
  }
  return values;
}

/** Like TDengine, quotes the statement from the unknown tag onwards. */
function unknownTag(entry: ChildTableEntry, name: string, sql: string): TaosError {
  const list = sql.indexOf('(', entry.stable.end);
  const at = list < 0 ? -1 : sql.toLowerCase().indexOf(name, list);
  return new TaosError(
    ErrorCode.TSC_INVALID_OPERATION,
    `invalid SQL: invalid operation: '${at < 0 ? name : sql.slice(at)}' (invalid tag name)`,
    { detail: `supertable ${entry.stable.name} has no tag ${name}` },
  );
}
