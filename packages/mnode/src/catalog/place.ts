/** Assigns new tables to vgroups, creating vgroups as the placement plan requires. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { FillMark, SdbRecord } from '@tdnode/contracts';
import {
  planEvenPlacement,
  planPlacement,
  vgroupLimit,
  type Placement,
} from '../allocate/placement.ts';
import { chooseReplicas, type PlaceableDnode } from '../allocate/replicas.ts';
import { hasDiskSpace, hasWritableDisk } from '../balance/score.ts';
import { faultOf } from '../cluster/health.ts';
import {
  unavailabilityOf,
  balanceDnodes,
  coresOnline,
  dnodesAwaitingDisk,
  usableDnodes,
  vnodeCount,
} from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { firstChanges } from '../sdb/change-queue.ts';
import { isHidden, shownVgroups, type DbState, type VgroupState } from '../sdb/db-state.ts';

export interface TableAssignment {
  /** `count` tables go to `vgId`, in this order. */
  readonly runs: readonly { readonly vgId: number; readonly count: number }[];
  readonly fill: FillMark;
  /** Records that create the new vgroups. They must precede the tables' records. */
  readonly records: readonly SdbRecord[];
  /** Number of tables that fit nowhere. */
  readonly refused: number;
  /** Whether vgroups are added, or hidden ones used again. */
  readonly changesVgroups: boolean;
}

/** Plans the vgroups for `count` new tables of `db`, without changing the state. */
export function placeTables(context: Context, db: DbState, count: number): TableAssignment {
  const vgroups = shownVgroups(db);
  // Hidden vgroups are taken before new ones, so that creating and dropping tables opens no more vnodes.
  const spare = db.vgroups.filter((one) => isHidden(one) && !isUnreachable(context, db, one));
  const { plan, places } = planWithReplicas(context, db, count, spare.length);
  const added = places.map((replicas, i) => ({ vgId: stateOf(context).nextVgId + i, replicas }));
  const planned = [...vgroups, ...spare, ...added];
  const current = [...db.vgroups, ...added].indexOf(planned[plan.current]!);
  return {
    runs: plan.runs.map(({ vgroup, count: tables }) => ({
      vgId: planned[vgroup]!.vgId,
      count: tables,
    })),
    fill: { room: plan.room, current: Math.max(0, current) },
    records: added.flatMap(({ vgId, replicas }) => [
      { kind: 'addVgroup', db: db.name, vgId, replicas },
      firstChanges(db, vgId),
    ]),
    refused: plan.refused,
    changesVgroups: plan.newVgroups > 0,
  };
}

/**
 * Returns whether the vgroup is unreachable. False while a new mnode leader is still
 * waiting for the dnodes' first status reports.
 */
function isUnreachable({ cluster }: Context, db: DbState, vgroup: VgroupState): boolean {
  return !cluster.isAwaitingReports && unavailabilityOf(cluster, { db, vgroup }) !== undefined;
}

/**
 * Plans the tables' vgroups and the replicas of each new vgroup beyond the `spare` ones. If too few
 * dnodes are connected for a new vgroup, the existing vgroups take the tables beyond their
 * capacity. If they cannot, disconnected dnodes that have not timed out yet are used too. Throws
 * MND_NO_ENOUGH_DNODES if those are also too few.
 */
function planWithReplicas(
  context: Context,
  db: DbState,
  count: number,
  spare: number,
): { readonly plan: Placement; readonly places: readonly number[][] } {
  const { cluster, config } = context;
  const { room } = db;
  const vgroups = shownVgroups(db);
  const current =
    shownVgroups({ vgroups: db.vgroups.slice(0, db.current) }).length % Math.max(1, vgroups.length);
  const tables = vgroups.map((vgroup) => vgroup.tables);
  const before = {
    tables,
    isUnreachable: (at: number) => isUnreachable(context, db, vgroups[at]!),
    room,
    current,
  };
  const planner = db.options.vgroups === undefined ? planPlacement : planEvenPlacement;
  const limit = db.options.vgroups ?? vgroupLimit(config.placement, coresOnline(cluster));
  const plan = planner(before, count, config.placement, limit);
  if (plan.newVgroups <= spare) return { plan, places: [] };
  const usable = placeableDnodes(context);
  const { replica } = db.options;
  const placesOn = (dnodes: typeof usable): number[][] | undefined =>
    chooseReplicas(dnodes, plan.newVgroups - spare, replica, config.cluster.mnodeEqualVnodeNum);
  const connected = usable.filter(({ id }) => !cluster.liveness.of(id).isDisconnected);
  const withSpace = connected.filter(hasDiskSpace);
  const awaitingDisk = dnodesAwaitingDisk(cluster);
  const settled = withSpace.filter(({ id }) => !awaitingDisk.includes(id));
  const onConnected = placesOn(settled) ?? placesOn(withSpace) ?? placesOn(connected);
  if (onConnected !== undefined) return { plan, places: onConnected };
  // A new mnode leader does not overfill vgroups, because dnodes may only seem offline: the client
  // retries until they have reported.
  if (!cluster.isAwaitingReports && vgroups.some((_, at) => !before.isUnreachable(at))) {
    const overfilled = planner(before, count, config.placement, vgroups.length);
    // The old capacity (`room`) is kept, so that the new vgroup is created as soon as there are
    // enough dnodes.
    if (overfilled.refused === 0) return { plan: { ...overfilled, room }, places: [] };
  }
  const places = placesOn(usable);
  if (places !== undefined) return { plan, places };
  throw tooFewDnodes(context, db, usable.length);
}

/** The error for a vgroup that cannot be placed. It blames disk space if that alone is lacking. */
function tooFewDnodes({ cluster }: Context, db: DbState, usable: number): TaosError {
  const { replica } = db.options;
  const unwritable = balanceDnodes(cluster).filter((one) => one.isOnline && !hasWritableDisk(one));
  const full = unwritable.filter(({ disks = [] }) => disks.some(({ state }) => state === 'full'));
  const code =
    usable + full.length >= replica ? ErrorCode.VND_NO_DISKSPACE : ErrorCode.MND_NO_ENOUGH_DNODES;
  const causes = unwritable.map(({ id }) => `; dnode ${id}: ${faultOf(cluster, id)}`).join('');
  const drained = balanceDnodes(cluster)
    .filter(({ isDrained }) => isDrained)
    .map(({ id }) => `; dnode ${id} is drained`)
    .join('');
  return new TaosError(code, undefined, {
    detail: `${db.name} has replica ${replica}, but only ${usable} online dnodes accept vnodes${causes}${drained}`,
  });
}

/** Returns the dnodes that currently accept vnodes, with their vnode and leader counts. */
export function placeableDnodes({ cluster }: Pick<Context, 'cluster'>): PlaceableDnode[] {
  return usableDnodes(cluster).map(({ id, cores, hasMnode, load, disks = [], zone }) => ({
    id,
    cores,
    hasMnode,
    load,
    disks,
    zone,
    vnodes: vnodeCount(cluster.state, id),
    leaders: cluster.state.vgroups.firstsOn(id),
  }));
}

/** Returns the error for a database whose vgroups are all full. */
export function vgroupsFullError(db: DbState): TaosError {
  const limit = db.options.vgroups === undefined ? 'maxVgroupsPerDb' : 'its option vgroups';
  const most = Math.max(0, ...db.vgroups.map(({ tables }) => tables));
  return new TaosError(ErrorCode.MND_NO_ENOUGH_DNODES, undefined, {
    detail: `${db.name} has ${shownVgroups(db).length} vgroups with ${most} tables each; raise ${limit} or maxTablesPerVnode`,
  });
}
