/**
 * Plans what a restore adds to the catalog: which tables of a restore point, under which
 * names and uids.
 */
import {
  ErrorCode,
  TaosError,
  exactText,
  invalidOperation,
  widensExactly,
  isStateTableName,
  sourceUidOf,
  type Column,
} from '@tdnode/common';
import {
  checkTableName,
  childName,
  nameTaken,
  schemaOfTable,
  type DbState,
  type SchemaState,
} from '@tdnode/mnode';
import { forEachInSlices } from '../table-slices.ts';

/** A table to restore, with its original uid and vgroup. */
export interface RestoredTable {
  readonly uid: number;
  readonly vgId: number;
  /** Its new name. */
  readonly name: string;
  readonly created: number;
  /** One of `Selection.schemas`, or `Selection.liveSupertable`. */
  readonly schema: SchemaState;
}

/** The tables to restore. */
export interface Selection {
  /** The schemas to create, under their new names and old uids. */
  readonly schemas: readonly SchemaState[];
  /** The existing supertable that a restored child table joins. */
  readonly liveSupertable?: SchemaState;
  /** For a single table or supertable, the uid of its schema in the backup. */
  readonly oldSchemaUid?: number;
  readonly tables: readonly RestoredTable[];
}

/** Yields the tables that a database has now and that `isWanted` accepts, in order of creation. */
export function* tablesOf(
  source: DbState,
  isWanted: (table: { readonly vgId: number; readonly schema: number }) => boolean,
): Generator<RestoredTable> {
  const list = source.tables.list();
  const schemas = [...source.schemas];
  for (let position = 0; position < list.length; position++) {
    if (list.nameLength(position) < 0) continue;
    const row = list.row(position);
    if (!isWanted(row)) continue;
    const { uid, vgId, created } = row;
    const name = exactText(list.name(position)!);
    yield { uid, vgId, name, created, schema: schemas[row.schema]! };
  }
  list.free();
}

/** Selects all schemas and tables of a database. */
export async function selectAll(source: DbState): Promise<Selection> {
  const all: RestoredTable[] = [];
  const uids = new Set<number>();
  await forEachInSlices(
    tablesOf(source, () => true),
    (table) => {
      all.push(table);
      uids.add(table.uid);
    },
  );
  const tables: RestoredTable[] = [];
  await forEachInSlices(all, (table) => {
    // Dropped tables are not restored, and so neither are their states.
    if (!isStateTableName(table.name) || uids.has(sourceUidOf(table.name))) tables.push(table);
  });
  return { schemas: [...source.schemaByUid.values()], tables };
}

/**
 * Selects one table or supertable, to be restored as `newName` in `target`, or in a new database if
 * that is undefined. Throws if it does not fit there.
 */
export async function selectOne(
  source: DbState,
  {
    name,
    newName,
    isSupertable,
  }: { readonly name: string; readonly newName: string; readonly isSupertable: boolean },
  target: DbState | undefined,
): Promise<Selection> {
  checkTableName(newName);
  for (const option of ['precision', 'days', 'update'] as const)
    if (target !== undefined && target.options[option] !== source.options[option])
      throw invalidOperation(
        'restore failed',
        `${target.name} was created with ${option} ${target.options[option]}, and the backup with ${source.options[option]}; restore into a new database`,
      );
  const supertable = source.supertables.get(name);
  if (supertable !== undefined) {
    const schema = { ...supertable, name: newName };
    const children = tablesOf(source, (table) => table.schema === supertable.ordinal);
    const tables: RestoredTable[] = [];
    await forEachInSlices(children, ({ uid, vgId, name: oldName, created }) => {
      const ownName = childName(oldName, name, newName);
      checkTableName(ownName);
      tables.push({ uid, vgId, name: ownName, created, schema });
    });
    return { schemas: [schema], oldSchemaUid: supertable.uid, tables };
  }
  const at = isSupertable ? -1 : source.tables.findText(name);
  if (at < 0)
    throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
      detail: `${source.name} had no ${isSupertable ? 'supertable' : 'table'} ${name} at that time`,
    });
  const { tables: index } = source;
  const table = {
    uid: index.uid(at),
    vgId: index.vgId(at),
    name: newName,
    created: index.created(at),
  };
  const old = schemaOfTable(source, at);
  const liveSupertable = old.isStable ? target && successorOf(old, target) : undefined;
  if (liveSupertable !== undefined) {
    requireCompatible(old, liveSupertable);
    return {
      schemas: [],
      liveSupertable,
      oldSchemaUid: old.uid,
      tables: [{ ...table, schema: liveSupertable }],
    };
  }
  const schema = old.isStable ? old : { ...old, name: newName };
  return { schemas: [schema], oldSchemaUid: old.uid, tables: [{ ...table, schema }] };
}

/** The same supertable, which may have been renamed, or else the one that has its name. */
function successorOf(old: SchemaState, target: DbState): SchemaState | undefined {
  const same = target.schemaByUid.get(old.uid);
  return same?.created === old.created ? same : target.supertables.get(old.name);
}

/**
 * Values are stored by column id, so each id must have the same meaning in both schemas, including
 * ids assigned later.
 */
function requireCompatible(old: SchemaState, live: SchemaState): void {
  for (const kind of ['columns', 'tags'] as const) {
    const lost = old.schema[kind].find(({ colId }) =>
      live.schema[kind].every((one) => one.colId !== colId),
    );
    if (lost !== undefined)
      throw invalidOperation(
        'restore failed',
        `${lost.name} was dropped from ${live.name} after the backup; restore into another database`,
      );
  }
  const isLater = old.nextColId <= live.nextColId && old.nextTagId <= live.nextTagId;
  if (isLater && old.uid === live.uid && old.created === live.created) return; // its columns may be renamed
  const fits = (was: readonly Column[], is: readonly Column[], nextId: number): boolean =>
    is.every((column) => {
      const same = was.find(({ colId }) => colId === column.colId);
      if (same === undefined)
        return column.colId >= nextId && was.every(({ name }) => name !== column.name);
      const holdsValues = same.type === column.type || widensExactly(same.type, column.type);
      return same.name === column.name && holdsValues && same.bytes <= column.bytes;
    });
  const fitsColumns = fits(old.schema.columns, live.schema.columns, old.nextColId);
  if (isLater && fitsColumns && fits(old.schema.tags, live.schema.tags, old.nextTagId)) return;
  throw invalidOperation(
    'restore failed',
    `supertable ${live.name} has other columns or tags than in the backup; restore into another database`,
  );
}

/** Throws if one of the new names is in use in `target`, or twice in the selection. */
export function requireFreeNames(
  { schemas, tables }: Selection,
  target: DbState | undefined,
): void {
  const supertables = new Set(schemas.filter(({ isStable }) => isStable).map(({ name }) => name));
  const isInTarget = (name: string): boolean => target !== undefined && nameTaken(target, name);
  const used =
    [...supertables].find(isInTarget) ??
    tables.find(({ name }) => supertables.has(name) || isInTarget(name))?.name;
  if (used !== undefined) throw nameInUse(used);
}

/** The error for a table or supertable that cannot be restored under its name. */
export function nameInUse(name: string): TaosError {
  return new TaosError(ErrorCode.MND_TABLE_ALREADY_EXIST, undefined, {
    detail: `${name} exists, and a restore overwrites nothing; choose another name or database with: as <database>.<name>`,
  });
}

/** The uids that the selected schemas and tables have in the backup, in ascending order. */
export function oldUids({ schemas, tables }: Selection): Float64Array {
  // A normal table shares its uid with its schema.
  const supertables = schemas.filter(({ isStable }) => isStable);
  const uids = new Float64Array(supertables.length + tables.length);
  supertables.forEach(({ uid }, at) => (uids[at] = uid));
  tables.forEach(({ uid }, at) => (uids[supertables.length + at] = uid));
  return uids.sort();
}
