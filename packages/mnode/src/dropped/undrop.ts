/**
 * `undrop`: reopens the closed vgroups that an object needs, then puts the object back into the
 * catalog with one record. A vgroup is closed when its database is dropped or, in data of release
 * 0.2.0, its last table; its vnodes then wait in the folder vnode_bak.
 */
import { ErrorCode, TaosError, invalidOperation, stateSupertableName } from '@tdnode/common';
import type { AdminResult, Dropped, Session } from '@tdnode/contracts';
import type { DataObject, Undrop } from '@tdnode/sql';
import { dbByName, done, requireFreeDbName } from '../catalog/databases.ts';
import { checkTableName, nameTaken, tableExistsError } from '../catalog/tables.ts';
import { commit, requireDb, stateOf, type Context } from '../context.ts';
import { withMigration } from '../migrations/returned-state.ts';
import { undropRemovalRecords } from '../pipes/removals.ts';
import { undropRollupRecords } from '../rollups/undrop-rollup.ts';
import type { DbState } from '../sdb/db-state.ts';
import { closedVgroups, droppedIn, recordsOf, type Undropped } from '../sdb/dropped.ts';
import { addDroppedRollups, scratchDatabase } from '../sdb/scratch.ts';
import { closeCarrier } from './carriers.ts';
import { movedViewRecord } from '../views/moved-view.ts';
import { undropLossRecords } from '../streams/loss-records.ts';
import { abandonRecords } from './merge-copies.ts';
import { withReopened } from './reopen.ts';
import { ReturningChildren } from './returning-children.ts';

/** The drops of an object, oldest first, and the database that they are in. Throws if there is none. */
export function findDropped(
  context: Context,
  object: DataObject,
  session: Session,
): { readonly db: DbState | undefined; readonly entries: readonly Dropped[] } {
  const db = object.what === 'database' ? undefined : requireDb(context, object.db, session);
  const entries = [...droppedIn(stateOf(context), db, { name: catalogName(object) })].filter(
    // As with `drop`, `table` may name a supertable.
    ({ what }) => object.what !== 'stable' || what === 'stable',
  );
  if (entries.length > 0) return { db, entries };
  const code = db === undefined ? ErrorCode.MND_INVALID_DB : ErrorCode.MND_INVALID_TABLE_NAME;
  const what = object.what === 'stable' ? 'supertable' : object.what;
  throw new TaosError(code, undefined, {
    detail: `no ${what} ${object.name} was dropped within dropGrace, or it was purged; see show dropped`,
  });
}

/** A rollup is dropped as its state supertable. */
function catalogName({ what, name }: Pick<DataObject, 'what' | 'name'>): string {
  return what === 'tsma' ? stateSupertableName(name) : name;
}

/** Undoes the last drop of that name. No other undrop or purge may run meanwhile. */
export async function undropObject(
  context: Context,
  { object, newName }: Undrop,
  session: Session,
): Promise<AdminResult> {
  const name = catalogName({ what: object.what, name: newName ?? object.name });
  await context.sdb.settled();
  if (object.what === 'database')
    await closeCarrier(context, findDropped(context, object, session).entries.at(-1)!);
  await undropLast(context, () => findDropped(context, object, session), name);
  return done;
}

/** Undrops a table or supertable for a pipe. No other undrop or purge may run meanwhile. */
export async function undropByUid(
  context: Context,
  request: { readonly db: string; readonly uid: number; readonly name: string },
): Promise<void> {
  const find: FindDropped = () => {
    const db = dbByName(context, request.db);
    const entry = db.dropped.get(request.uid);
    if (entry !== undefined) return { db, entries: [entry] };
    throw invalidOperation(
      'undrop failed',
      `${request.name} is no longer among the dropped tables`,
    );
  };
  await context.sdb.settled();
  await undropLast(context, find, request.name);
}

type FindDropped = () => ReturnType<typeof findDropped>;

async function undropLast(context: Context, find: FindDropped, name: string): Promise<void> {
  const { db, entries } = find();
  const entry = entries.at(-1)!;
  requireRestorable(context, db, entry, name);
  if (db === undefined || entry.what !== 'stable' || db.droppedRollups.has(entry.id))
    return bringBack(context, find, { db, entry, name });
  const children = new ReturningChildren(context, db, entry, name);
  await children.requireFreeNames();
  return children.whileStaged(() => bringBack(context, find, { db, entry, name, children }));
}

/** A dropped object, and how it returns. */
interface Returning extends Undropped {
  /** Undefined for a database. */
  readonly db: DbState | undefined;
  readonly children?: ReturningChildren;
}

async function bringBack(context: Context, find: FindDropped, returning: Returning): Promise<void> {
  const { cluster, sender } = context;
  const { db, entry, name, children } = returning;
  const closed = closedPart(db, entry, name);
  if (db === undefined) addDroppedRollups(closed, stateOf(context), entry);
  const adopt = async (): Promise<void> => {
    const current = find();
    const stillClosed = closedPart(current.db, entry, name).vgroups.length;
    if (
      current.db !== db ||
      !current.entries.some((one) => isSameDrop(one, entry)) ||
      stillClosed > closed.vgroups.length
    )
      throw invalidOperation('undrop failed', `${entry.name} has changed meanwhile; try again`);
    requireRestorable(context, db, entry, name);
    children?.requireStillFreeNames();
    const committing = commit(context, [
      ...(db === undefined ? [] : abandonRecords(db, [entry])),
      { kind: 'undrop', db: db?.name ?? '', id: entry.id, name },
      ...(db?.droppedRollups.has(entry.id) === true ? undropRollupRecords(db, entry, name) : []),
      ...(db === undefined
        ? Array.from(closed.views.values(), (view) => movedViewRecord(view, entry.name, name))
        : undropRemovalRecords(context, db, [{ entry, name }])),
      ...undropLossRecords(context, entry, name),
    ]);
    await (db === undefined ? withMigration(context, committing) : committing);
  };
  await withReopened(context, { db: db ?? closed, vgroups: closed.vgroups }, adopt);
  await sender.catchUp(stateOf(context).dbs.get(db?.name ?? name)?.vgroups ?? []);
  cluster.wake();
}

/** Dropped tables are compared by id and time, because each read decodes a new object. */
function isSameDrop(one: Dropped, other: Dropped): boolean {
  if (one.what !== 'table') return one === other;
  return one.id === other.id && one.droppedAt === other.droppedAt;
}

/** Builds a scratch database, outside the replicated state, that has only the vgroups to reopen. */
export function closedPart(db: DbState | undefined, entry: Dropped, name: string): DbState {
  if (db === undefined) return scratchDatabase(recordsOf(entry, name));
  const { created, options } = db;
  return scratchDatabase([
    { kind: 'putDb', name: db.name, created, options },
    ...closedVgroups(db, entry.vgIds).flatMap((vgroup) => recordsOf(vgroup, db.name)),
  ]);
}

/** Throws if the object cannot be restored under `name`. It does not check a supertable's children. */
function requireRestorable(
  context: Context,
  db: DbState | undefined,
  entry: Dropped,
  name: string,
): void {
  if (db === undefined) return requireFreeDbName(context, name);
  // `undropRollupRecords` checks a rollup.
  if (db.droppedRollups.has(entry.id)) return undefined;
  checkTableName(name);
  if (nameTaken(db, name))
    throw tableExistsError(`${name} exists; choose another name with: as <name>`);
  const { what, stableUid: supertableUid, vgIds } = entry;
  if (supertableUid !== 0 && !db.schemaByUid.has(supertableUid))
    throw invalidOperation(
      'undrop failed',
      `the supertable of ${entry.name} is dropped; undrop it first`,
    );
  const isGone = (vgId: number): boolean =>
    stateOf(context).vgroups.find(vgId) === undefined && !db.dropped.has(-vgId);
  if (what === 'table' && isGone(vgIds[0]!))
    throw invalidOperation('undrop failed', `vgroup ${vgIds[0]} of ${entry.name} was dropped`);
  return undefined;
}
