/**
 * `undrop`: reopens the closed vgroups that an object needs, then puts the object back into the
 * catalog with one record. A vgroup is closed when its database is dropped or, below feature level
 * 36, its last table; its vnodes then wait in the folder vnode_bak.
 */
import {
  ErrorCode,
  TaosError,
  exactText,
  invalidOperation,
  errorMessageOf,
  type VgId,
} from '@tdnode/common';
import type { AdminResult, Dropped, Session } from '@tdnode/contracts';
import type { DataObject, Undrop } from '@tdnode/sql';
import { done, requireFreeDbName } from '../catalog/databases.ts';
import { checkTableName, nameTaken } from '../catalog/tables.ts';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import { endPointsOf, holdersOf } from '../cluster/view.ts';
import { commit, requireDb, stateOf, type Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { childName, closedVgroups, droppedIn, recordsOf } from '../sdb/dropped.ts';
import { scratchDatabase } from '../sdb/scratch.ts';
import { visitTableRows } from '../sdb/table-rows.ts';

/** The drops of an object, oldest first, and the database that they are in. Throws if there is none. */
export function findDropped(
  context: Context,
  object: DataObject,
  session: Session,
): { readonly db: DbState | undefined; readonly entries: readonly Dropped[] } {
  const db = object.what === 'database' ? undefined : requireDb(context, object.db, session);
  const entries = [...droppedIn(stateOf(context), db).values()].filter(
    // As with `drop`, `table` may name a supertable.
    ({ name, what }) => name === object.name && (object.what !== 'stable' || what === 'stable'),
  );
  if (entries.length > 0) return { db, entries };
  const code = db === undefined ? ErrorCode.MND_INVALID_DB : ErrorCode.MND_INVALID_TABLE_NAME;
  const what = object.what === 'stable' ? 'supertable' : object.what;
  throw new TaosError(code, undefined, {
    detail: `no ${what} ${object.name} was dropped within dropGrace, or it was purged; see show dropped`,
  });
}

/** Undoes the last drop of that name. No other undrop or purge may run meanwhile. */
export async function undropObject(
  context: Context,
  { object, newName }: Undrop,
  session: Session,
): Promise<AdminResult> {
  const { cluster, sender } = context;
  const name = newName ?? object.name;
  await context.sdb.settled();
  const { db, entries } = findDropped(context, object, session);
  const entry = entries.at(-1)!;
  requireRestorable(context, db, entry, name);
  const closed = closedPart(db, entry, name);
  for (const { vgId } of closed.vgroups) cluster.building.add(vgId);
  try {
    const reopened = await Promise.allSettled(
      closed.vgroups.map((vgroup) => reopen(context, db ?? closed, vgroup)),
    );
    for (const outcome of reopened) if (outcome.status === 'rejected') throw outcome.reason;
    const current = findDropped(context, object, session);
    const stillClosed = closedPart(current.db, entry, name).vgroups.length;
    if (
      current.db !== db ||
      !current.entries.includes(entry) ||
      stillClosed > closed.vgroups.length
    )
      throw invalidOperation('undrop failed', `${object.name} has changed meanwhile; try again`);
    requireRestorable(context, db, entry, name);
    await commit(context, [{ kind: 'undrop', db: db?.name ?? '', id: entry.id, name }]);
  } finally {
    for (const { vgId } of closed.vgroups) cluster.building.delete(vgId);
    context.notify({ db: db?.name ?? '', table: undefined });
  }
  await sender.catchUp(stateOf(context).dbs.get(db?.name ?? name)?.vgroups ?? []);
  cluster.wake();
  return done;
}

/** Builds a scratch database, outside the replicated state, that has only the vgroups to reopen. */
export function closedPart(db: DbState | undefined, entry: Dropped, name: string): DbState {
  if (db === undefined)
    return scratchDatabase(recordsOf(entry, name).filter(({ kind }) => kind !== 'putTables'));
  const { created, options } = db;
  return scratchDatabase([
    { kind: 'putDb', name: db.name, created, options },
    ...closedVgroups(db, entry.vgIds).flatMap((vgroup) => recordsOf(vgroup, db.name)),
  ]);
}

/** Throws if the object cannot be restored under `name`. */
function requireRestorable(
  context: Context,
  db: DbState | undefined,
  entry: Dropped,
  name: string,
): void {
  if (db === undefined) return requireFreeDbName(context, name);
  checkTableName(name);
  if (nameTaken(db, name)) throw taken(`${name} exists; choose another name with: as <name>`);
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
  if (what !== 'stable') return undefined;
  for (const record of recordsOf(entry, db.name))
    if (record.kind === 'putTables')
      visitTableRows(record.rows, (child) => {
        const text = childName(exactText(child.name), entry.name, name);
        checkTableName(text);
        if (text === name || nameTaken(db, text))
          throw taken(
            `the name of its child table ${text} is in use; choose another name for the supertable with: as <name>`,
          );
      });
  return undefined;
}

function taken(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_TABLE_ALREADY_EXIST, undefined, { detail });
}

/**
 * Reopens a closed vgroup's vnodes from vnode_bak. Throws unless that succeeds for a majority of
 * the replicas; the balancer replaces the others.
 */
async function reopen(context: Context, db: DbState, vgroup: VgroupState): Promise<void> {
  const { vgId, replicas, hasBegun } = vgroup;
  if (!hasBegun) return; // The vgroup has no data, and is created like a new one.
  const config = vnodeConfig(context, db, vgId, replicas);
  const problems = new Map<number, string>();
  await Promise.all(
    holdersOf(vgroup).map(async (id) => {
      try {
        if (!context.cluster.liveness.isOnline(id)) problems.set(id, 'is offline');
        else if (!(await context.images(id).attach({ vgId: vgId as VgId, config })))
          problems.set(
            id,
            'has no copy in vnode_bak (vnodeBak is 0, the disk was full, or a dataDir is missing)',
          );
      } catch (error) {
        problems.set(id, `failed: ${errorMessageOf(error)}`);
      }
    }),
  );
  const failed = replicas.filter((id) => problems.has(id));
  if (failed.length * 2 < replicas.length) return;
  const hosts = endPointsOf(stateOf(context), failed);
  throw new TaosError(ErrorCode.MND_VGROUP_NOT_READY, undefined, {
    detail: `vgroup ${vgId} cannot be reopened: ${failed.map((id, i) => `${hosts[i]} ${problems.get(id)}`).join('; ')}`,
  });
}
