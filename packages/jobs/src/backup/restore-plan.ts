/**
 * Plans what a restore adds to the catalog: which tables of a restore point, under which
 * names and uids.
 */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  widensExactly,
  isStateTableName,
  positionIn,
  runInSlices,
  sortInSteps,
  sourceUidOf,
  type Column,
} from '@tdnode/common';
import {
  checkTableName,
  childName,
  nameTaken,
  schemaOfTable,
  sortedUidsOf,
  type DbState,
  type SchemaState,
  type TableCursor,
} from '@tdnode/mnode';
import { JobTables } from '../table-slices.ts';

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
  readonly tables: JobTables<RestoredTable>;
  /** The numbers of those, by their vgroups in the backup. */
  readonly counts: ReadonlyMap<number, number>;
  /** The uids that the schemas and tables have in the backup, ascending. */
  readonly oldUids: Float64Array;
}

/** Returns a table of `source` as it is restored under its own name. */
export function restoredTable(source: DbState, table: TableCursor): RestoredTable {
  const { uid, vgId, text: name, created } = table;
  return { uid, vgId, name, created, schema: source.schemaByUid.get(table.schemaUid)! };
}

/** Selects all schemas and tables of a database. */
export async function selectAll(source: DbState): Promise<Selection> {
  const list = source.tables.list();
  const hasStates = [...source.supertables.keys()].some(isStateTableName);
  const uids = hasStates ? await runInSlices(sortedUidsOf(list)) : [];
  const tables = new JobTables(list, (cursor) => {
    const table = restoredTable(source, cursor);
    // Dropped tables are not restored, and so neither are their states.
    const isOrphan = isStateTableName(table.name) && positionIn(uids, sourceUidOf(table.name)) < 0;
    return isOrphan ? undefined : table;
  });
  return surveyed({ schemas: [...source.schemaByUid.values()], tables }, source.tables.size);
}

/**
 * Completes a selection of at most `maxTables` tables in one pass. Throws if one of the new names is
 * in use in `target`, or twice in the selection.
 */
async function surveyed(
  selection: Omit<Selection, 'counts' | 'oldUids'>,
  maxTables: number,
  target?: DbState,
): Promise<Selection> {
  const { schemas, tables } = selection;
  // A normal table shares its uid with its schema.
  const supertables = schemas.filter(({ isStable }) => isStable);
  const uids = new Float64Array(supertables.length + maxTables);
  let count = 0;
  for (const { uid } of supertables) uids[count++] = uid;
  const counts = new Map<number, number>();
  requireFreeNames(supertables, [], target);
  for await (const piece of tables.pieces()) {
    requireFreeNames(supertables, piece, target);
    for (const { uid, vgId } of piece) {
      uids[count++] = uid;
      counts.set(vgId, (counts.get(vgId) ?? 0) + 1);
    }
  }
  return { ...selection, counts, oldUids: await runInSlices(sortInSteps(uids.subarray(0, count))) };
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
    const tables = new JobTables(source.tables.childrenOf(supertable.uid), (child) => {
      const ownName = childName(child.text, name, newName);
      checkTableName(ownName);
      return { uid: child.uid, vgId: child.vgId, name: ownName, created: child.created, schema };
    });
    const selection = { schemas: [schema], oldSchemaUid: supertable.uid, tables };
    return surveyed(selection, supertable.tables, target);
  }
  const at = isSupertable ? -1 : source.tables.findText(name);
  if (at < 0)
    throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
      detail: `${source.name} had no ${isSupertable ? 'supertable' : 'table'} ${name} at that time`,
    });
  const old = schemaOfTable(source, at);
  const liveSupertable = old.isStable ? target && successorOf(old, target) : undefined;
  if (liveSupertable !== undefined) requireCompatible(old, liveSupertable);
  const schema = liveSupertable ?? (old.isStable ? old : { ...old, name: newName });
  const { uid, vgId, created } = source.tables.tableAt(at);
  const table = { uid, vgId, name: newName, created, schema };
  const tables = new JobTables(source.tables.list().near(uid), (one) =>
    one.uid === uid ? table : undefined,
  );
  const schemas =
    liveSupertable === undefined ? { schemas: [schema] } : { schemas: [], liveSupertable };
  return surveyed({ ...schemas, oldSchemaUid: old.uid, tables }, 1, target);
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
  schemas: readonly SchemaState[],
  tables: readonly RestoredTable[],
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
