/** `show cluster maintenance` and `show cluster zones`: what the cluster could do without. */
import { mayAccess } from '@tdnode/common';
import { Level, type AdminResult, type Session } from '@tdnode/contracts';
import {
  mayTakeMnode,
  mayTakeVnode,
  obstacleToLeading,
  type BalanceDnode,
} from '../balance/eligibility.ts';
import { requireDnode } from '../catalog/dnodes.ts';
import { replicaGroups, type ReplicaGroup } from '../cluster/replica-groups.ts';
import { riskOf, type Outage, type Risk } from '../cluster/survival.ts';
import { MNODE_VGID, balanceDnodes, findVgroup } from '../cluster/view.ts';
import { requireLevel, requireUser, stateOf, type Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { isHidden } from '../sdb/db-state.ts';
import { marksOf } from '../sdb/dnode-marks.ts';
import type { SdbState } from '../sdb/state.ts';
import { int, rowsResult, smallint, text, type Cell } from './rows.ts';

const LIST_CHARACTERS = 1024;

const maintenanceColumns = [
  smallint('id'),
  text('end_point', 134),
  text('zone', 64),
  text('drained', 3),
  int('leaders'),
  text('chosen_for', LIST_CHARACTERS),
  text('repair', 96),
  text('safe_to_stop', 4),
  text('reason', 128),
  text('may_lead', 96),
];

/** One row per dnode, or only that of the dnode `name`. */
export function showClusterMaintenance(context: Context, name: string | undefined): AdminResult {
  const state = stateOf(context);
  const dnodes = name === undefined ? [...state.dnodes.values()] : [requireDnode(context, name)];
  const groups = servingGroups(context);
  const arbitrator = arbitratorOf(context);
  const allGroups = replicaGroups(context.cluster);
  const candidates = balanceDnodes(context.cluster);
  const rows = dnodes.map(({ id, endPoint }): Cell[] => {
    const { zone, isDrained } = marksOf(state, id);
    const led = groups.filter(({ leader }) => leader === id);
    const chosen = groups.filter(({ chosenLeader }) => chosenLeader === id);
    const risks = risksOf(groups, { dnodeIds: [id], isPlanned: true, arbitrator });
    const obstacle = obstacleToLeading(candidates.find((one) => one.id === id)!);
    return [
      id,
      endPoint,
      zone,
      isDrained ? 'yes' : 'no',
      led.length,
      listOf(chosen.map(({ vgId }) => vgId)),
      repairText(context, id, allGroups, candidates),
      ...stopVerdict(risks),
      obstacle === undefined ? 'yes' : `no: it ${obstacle}`,
    ];
  });
  return rowsResult(maintenanceColumns, rows);
}

/** `wait` takes precedence, so that `no` means that the moment is as good as any. */
function stopVerdict(risks: readonly GroupRisk[]): [verdict: string, reason: string] {
  const first = risks.find(({ isTemporary }) => isTemporary) ?? risks[0];
  if (first === undefined) return ['yes', ''];
  const more = risks.length > 1 ? `; ${risks.length - 1} more at risk` : '';
  return [first.isTemporary ? 'wait' : 'no', riskText(first) + more];
}

/** Promises a rebuild only of the replicas that have a leader to copy from, and a dnode to go to. */
function repairText(
  { cluster }: Context,
  dnodeId: number,
  groups: readonly ReplicaGroup[],
  dnodes: readonly BalanceDnode[],
): string {
  const remainingMs = cluster.repairTimer.remainingMs(dnodeId);
  if (remainingMs === undefined) return '';
  const countdown = remainingMs > 0 ? `in ${Math.ceil(remainingMs / 1000)} s` : undefined;
  const held = groups.filter(({ replicas }) => replicas.includes(dnodeId));
  if (held.length === 0) return countdown ?? 'done';
  const withSource = held.filter(({ leader }) => leader !== undefined);
  const possible = withSource.filter((group) => hasRepairTarget(group, dnodes)).length;
  const parts: string[] = [];
  if (possible > 0) parts.push(countdown ?? `${possible} left`);
  if (held.length > withSource.length)
    parts.push(`no source for ${held.length - withSource.length}`);
  if (withSource.length > possible) parts.push(`no target for ${withSource.length - possible}`);
  return parts.join('; ');
}

function hasRepairTarget(
  { vgId, replicas, moving }: ReplicaGroup,
  dnodes: readonly BalanceDnode[],
): boolean {
  const mayTake = vgId === MNODE_VGID ? mayTakeMnode : mayTakeVnode;
  return moving.length > 0 || dnodes.some((one) => mayTake(one) && !replicas.includes(one.id));
}

const zoneColumns = [
  text('zone', 64),
  text('dnodes', LIST_CHARACTERS),
  text('safe_to_lose', 3),
  int('vgroup'),
  text('db', 64),
  text('reason', 128),
];

/** For each zone, one row per vgroup that would not survive its loss, or one row if all would. */
export function showClusterZones(context: Context, session: Session): AdminResult {
  requireLevel(context, Level.dnodeMarks, 'show cluster zones');
  const state = stateOf(context);
  const user = requireUser(context, session.user);
  const groups = servingGroups(context);
  const arbitrator = arbitratorOf(context);
  const shownDb = (vgId: number): string => {
    const db = findVgroup(state, vgId)?.db.name;
    return db !== undefined && mayAccess(user, { db, right: 'any' }) ? db : '';
  };
  const rows = dnodesByZone(state).flatMap((dnodeIds): Cell[][] => {
    const zone = [marksOf(state, dnodeIds[0]!).zone, listOf(dnodeIds)];
    const risks = risksOf(groups, { dnodeIds, isPlanned: false, arbitrator });
    if (risks.length === 0) return [[...zone, 'yes', 0, '', '']];
    return risks.map((risk) => [...zone, 'no', risk.vgId, shownDb(risk.vgId), riskText(risk)]);
  });
  return rowsResult(zoneColumns, rows);
}

/** A dnode without a label is a zone of its own. */
function dnodesByZone(state: SdbState): number[][] {
  const zones = new Map<string | number, number[]>();
  for (const id of state.dnodes.keys()) {
    const key = marksOf(state, id).zone || id;
    zones.set(key, [...(zones.get(key) ?? []), id]);
  }
  return [...zones.values()];
}

interface GroupRisk extends Risk {
  readonly vgId: number;
}

function risksOf(groups: readonly ReplicaGroup[], outage: Outage): GroupRisk[] {
  return groups.flatMap((group) => {
    const risk = riskOf(group, outage);
    return risk === undefined ? [] : [{ ...risk, vgId: group.vgId }];
  });
}

function riskText({ vgId, reason }: GroupRisk): string {
  return `${vgId === MNODE_VGID ? 'the mnode' : `vgroup ${vgId}`} ${reason}`;
}

/** The groups that clients use. A replica that lacks the WAL which they still read is not in sync. */
function servingGroups(context: Context): ReplicaGroup[] {
  return replicaGroups(context.cluster).flatMap((group) => {
    const place = findVgroup(stateOf(context), group.vgId);
    if (place === undefined) return [group];
    if (isHidden(place.vgroup)) return [];
    const inSync = group.inSync.filter((id) => shownRoleOf(context, place, id) !== 'syncing');
    return [{ ...group, inSync }];
  });
}

function arbitratorOf(context: Context): Outage['arbitrator'] {
  if (context.config.cluster.arbitrator === '') return 'none';
  return context.arbitratorSince() === undefined ? 'offline' : 'online';
}

function listOf(ids: readonly number[]): string {
  return ids.join(',').slice(0, LIST_CHARACTERS);
}
