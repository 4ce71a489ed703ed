/**
 * Pure planning of what a restore adds to the catalog: which tables of a restore point, under which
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

/** The tables for which `choose` returns a schema. */
export function tablesOf(
  source: DbState,
  choose: (schema: SchemaState) => SchemaState | undefined,
): RestoredTable[] {
  const tables: RestoredTable[] = [];
  const { tables: index } = source;
  index.forEach((name, at) => {
    const schema = choose(schemaOfTable(source, at));
    if (schema === undefined) return;
    const [uid, vgId, created] = [index.uid(at), index.vgId(at), index.created(at)];
    tables.push({ uid, vgId, name: exactText(name), created, schema });
  });
  return tables;
}

/** Selects all schemas and tables of a database. */
export function selectAll(source: DbState): Selection {
  const tables = tablesOf(source, (schema) => schema);
  const uids = new Set(tables.map(({ uid }) => uid));
  return {
    schemas: [...source.schemaByUid.values()],
    // Dropped tables are not restored, and so neither are their states.
    tables: tables.filter(({ name }) => !isStateTableName(name) || uids.has(sourceUidOf(name))),
  };
}

/**
 * Selects one table or supertable, to be restored as `newName` in `target`, or in a new database if
 * that is undefined. Throws if it does not fit there.
 */
export function selectOne(
  source: DbState,
  {
    name,
    newName,
    isSupertable,
  }: { readonly name: string; readonly newName: string; readonly isSupertable: boolean },
  target: DbState | undefined,
): Selection {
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
    const children = tablesOf(source, (one) => (one === supertable ? schema : undefined));
    const tables = children.map((child) => ({
      ...child,
      name: childName(child.name, name, newName),
    }));
    for (const child of tables) checkTableName(child.name);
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
  const supertables = schemas
    .filter(({ isStable: isSupertable }) => isSupertable)
    .map(({ name }) => name);
  const names = [...supertables, ...tables.map(({ name }) => name)];
  const used = names.find(
    (name, i) =>
      (target !== undefined && nameTaken(target, name)) ||
      (i >= supertables.length && supertables.includes(name)),
  );
  if (used !== undefined)
    throw new TaosError(ErrorCode.MND_TABLE_ALREADY_EXIST, undefined, {
      detail: `${used} exists, and a restore overwrites nothing; choose another name or database with: as <database>.<name>`,
    });
}

/**
 * Returns the position of each old uid in the range of new ones. Without `isDense` the uids keep their
 * distances, as dnodes below feature level 36 need. That can double the next uid with each restore.
 */
export function uidPositions(
  { schemas, tables }: Selection,
  isDense: boolean,
): Map<number, number> {
  const uids = Float64Array.from(new Set([...schemas, ...tables].map(({ uid }) => uid))).sort();
  return new Map(Array.from(uids, (uid, i) => [uid, isDense ? i : uid - uids[0]!]));
}
