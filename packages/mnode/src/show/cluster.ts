/** `show` statements for hosts, users, settings, connections and queries. */
import {
  ROOT_USER,
  allows,
  databaseGrantsOf,
  dialectName,
  traitsOf,
  userOfLogin,
} from '@tdnode/common';
import { isHidden } from '../sdb/db-state.ts';
import type { AdminResult, DnodeState, Session, UserState } from '@tdnode/contracts';
import { scoreOf } from '../balance/score.ts';
import { noSuchDnode } from '../catalog/dnodes.ts';
import { clusterHealth, faultOf, statusOf } from '../cluster/health.ts';
import { leftOn, obstacleTo, shortReason } from '../cluster/obstacles.ts';
import { balanceDnodes, dataOn, lostOn, mnodeRoleOf, type VgroupPlace } from '../cluster/view.ts';
import { requireSuperRight, requireUser, stateOf, type Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { realUsers } from '../rights/logins.ts';
import { marksOf } from '../sdb/dnode-marks.ts';
import { bigint, float, int, rowsResult, smallint, text, time, type Cell } from './rows.ts';

const dnodeColumns = [
  smallint('id'),
  text('end_point', 134),
  smallint('vnodes'),
  smallint('cores'),
  text('status', 10),
  text('role', 5),
  time('create_time'),
  text('offline reason', 24),
];

/** taos.cfg `role`, by its number. */
export const roleNames = ['any', 'mnode', 'vnode'] as const;

/** The time that TDengine 2.1.2 prints for a missing connection: 2121-01-01 in UTC+8. */
const NEVER_CONNECTED = 4_765_104_000_000;

/** One row per dnode, followed by the arbitrator if one is configured. */
export function showDnodes(context: Context): AdminResult {
  const { liveness } = context.cluster;
  const rows: Cell[][] = [];
  for (const dnode of stateOf(context).dnodes.values()) {
    const { id, endPoint, role, created } = dnode;
    const { cores } = liveness.of(id);
    const why = reasonOf(context, dnode);
    const vnodes = shownOn(context, id).length;
    rows.push([
      id,
      endPoint,
      vnodes,
      cores,
      statusOf(context, dnode),
      roleNames[role],
      created,
      why,
    ]);
  }
  const { arbitrator } = context.config.cluster;
  if (arbitrator !== '') rows.push(arbitratorRow(context, arbitrator));
  return rowsResult(dnodeColumns, rows);
}

/** The cluster's identity. */
export function showCluster(context: Context): AdminResult {
  const { clusterId, clusterCreated } = stateOf(context);
  return rowsResult([text('id', 40), time('create_time')], [[clusterId, clusterCreated]]);
}

/** Returns 1 if all dnodes and the arbitrator, if any, are ready and no replica is missing, and 2 otherwise. */
export function showClusterAlive(context: Context): AdminResult {
  const { dnodes, vgroups, missingMnodes } = clusterHealth(context);
  const lacksArbitrator =
    context.config.cluster.arbitrator !== '' && context.arbitratorSince() === undefined;
  const lacksReplicas = missingMnodes > 0 || vgroups.some((one) => one.missingReplicas > 0);
  const isWhole =
    !lacksArbitrator && !lacksReplicas && dnodes.every(({ status }) => status === 'ready');
  return rowsResult([int('status')], [[isWhole ? 1 : 2]]);
}

/** Returns why a dnode is not fully ready, or '' if it is. */
export function reasonOf(context: Context, dnode: DnodeState): string {
  if (dnode.isDropping) return dropReason(context, dnode);
  const pending = context.cluster.pendingDrop(dnode.id);
  if (pending !== undefined) return shortReason(pending);
  const { reason } = context.cluster.liveness.of(dnode.id);
  const drained = marksOf(stateOf(context), dnode.id).isDrained ? 'drained' : '';
  return (
    reason ||
    faultOf(context.cluster, dnode.id) ||
    portReason(context, dnode) ||
    lossReason(context, dnode) ||
    drained
  );
}

/** Names a vgroup whose last copy a dnode has lost, else ''. Its other vnodes serve. */
function lossReason({ cluster }: Context, { id }: DnodeState): string {
  const [lost] = lostOn(cluster, id);
  return lost === undefined ? '' : `vgroup ${lost.vgroup.vgId} is lost`;
}

/**
 * Returns a reason if a dnode reports although its replication port is unreachable, else ''. Such a
 * dnode can neither receive vnodes nor replicate its writes.
 */
function portReason({ cluster }: Context, { id, endPoint }: DnodeState): string {
  if (!cluster.isCutOff(id)) return '';
  const port = Number(endPoint.slice(endPoint.lastIndexOf(':') + 1)) + REPLICATION_OFFSET;
  return `port ${port} unreachable`;
}

/** The replication port is `serverPort` plus this offset. */
const REPLICATION_OFFSET = 10;

/** Returns what a dropping dnode waits for, or how much is left on it. */
function dropReason({ cluster }: Context, { id }: DnodeState): string {
  const obstacle = cluster.isAwaitingReports ? undefined : obstacleTo(cluster, id);
  return obstacle === undefined ? leftOn(cluster, id) : shortReason(obstacle);
}

/**
 * The arbitrator's row has id 0, its connection time as `create_time`, and `-` as the offline
 * reason, as in TDengine 2.1.2.
 */
function arbitratorRow({ arbitratorSince }: Context, endPoint: string): Cell[] {
  const since = arbitratorSince();
  const status = since === undefined ? 'offline' : 'ready';
  return [0, endPoint, 0, 0, status, 'arb', since ?? NEVER_CONNECTED, '-'];
}

const mnodeColumns = [
  smallint('id'),
  text('end_point', 134),
  text('role', 12),
  time('create_time'),
];

export function showMnodes(context: Context): AdminResult {
  const { dnodes, mnodes } = stateOf(context);
  const rows = Array.from(mnodes.values(), ({ dnodeId, created }) => [
    dnodeId,
    dnodes.get(dnodeId)?.endPoint ?? '',
    mnodeRoleOf(context.cluster, dnodeId),
    created,
  ]);
  return rowsResult(mnodeColumns, rows);
}

const userColumns = [
  text('name', 24),
  text('privilege', 8),
  time('create_time'),
  text('account', 24),
];

/**
 * Whether `show users` lists all users to this one. It does not if the user has grants on tables,
 * or cannot read any database's tags: users who share a database by table or tag are different
 * customers, who must not learn of each other.
 */
function seesAllUsers(user: UserState): boolean {
  return (
    user.tableGrants === undefined && databaseGrantsOf(user).some((grant) => allows(grant, 'tags'))
  );
}

/** `isFull` adds the column `dialect`. */
export function showUsers(context: Context, session: Session, isFull: boolean): AdminResult {
  const caller = requireUser(context, session.user);
  const isListed = ({ name }: UserState): boolean =>
    seesAllUsers(caller) || name === userOfLogin(caller.name) || name === ROOT_USER;
  const hasEnable = isFull && traitsOf(session.dialect).hasRecordedCatalog;
  const rows = realUsers(stateOf(context))
    .filter(isListed)
    .map((user) => [
      user.name,
      user.grants === undefined ? user.privilege : 'granted',
      user.created,
      'root',
      ...(isFull ? [user.dialect === undefined ? 'default' : dialectName(user.dialect)] : []),
      ...(hasEnable ? [Number(user.isDisabled !== true)] : []),
    ]);
  const columns = isFull ? [...userColumns, text('dialect', 7)] : userColumns;
  return rowsResult(hasEnable ? [...columns, int('enable')] : columns, rows);
}

const moduleColumns = [smallint('id'), text('end_point', 40), text('module', 8), text('status', 8)];

export function showModules(context: Context): AdminResult {
  const modules = ['MNODE', 'HTTP', 'MONITOR', 'MQTT'];
  const rows = Array.from(stateOf(context).dnodes.values()).flatMap(({ id, endPoint }) =>
    modules.map((module) => [id, endPoint, module, 'disable']),
  );
  return rowsResult(moduleColumns, rows);
}

const scoreColumns = [
  smallint('id'),
  float('system scores'),
  float('custom scores'),
  float('module scores'),
  float('vnode scores'),
  float('total scores'),
  int('open vnodes'),
  int('cpu cores'),
  text('balance state', 18),
];

/**
 * One row per dnode. Scores are loads per core, with an mnode counting as `mnodeEqualVnodeNum`
 * vnodes.
 */
export function showScores(context: Context): AdminResult {
  const state = stateOf(context);
  const rows = balanceDnodes(context.cluster).map((dnode) => {
    const vnodes = shownOn(context, dnode.id).length;
    const weight = context.config.cluster.mnodeEqualVnodeNum;
    const { system, custom, module, vnode, total } = scoreOf({ ...dnode, vnodes }, weight);
    const status = statusOf(context, state.dnodes.get(dnode.id)!);
    return [dnode.id, system, custom, module, vnode, total, vnodes, dnode.cores, status];
  });
  return rowsResult(scoreColumns, rows);
}

export function showVariables(context: Context): AdminResult {
  return rowsResult([text('name', 24), text('value', 41)], context.variables());
}

/** Lists the vnodes of one dnode, named by id, endpoint or host. */
export function showVnodes(context: Context, name: string): AdminResult {
  const wanted = name.toLowerCase();
  const dnode = Array.from(stateOf(context).dnodes.values()).find(({ id, endPoint }) =>
    [String(id), endPoint, endPoint.slice(0, endPoint.lastIndexOf(':'))].includes(wanted),
  );
  if (dnode === undefined) throw noSuchDnode(name);
  const rows = shownOn(context, dnode.id).map((place): Cell[] => [
    place.vgroup.vgId,
    shownRoleOf(context, place, dnode.id),
  ]);
  return rowsResult([int('vnode'), text('status', 12)], rows);
}

export async function showQueries(context: Context, session: Session): Promise<AdminResult> {
  requireSuperRight(context, session);
  const queries = await context.work.queries();
  return rowsResult(
    [
      text('query_id', 20),
      text('user', 24),
      text('ip:port', 22),
      text('qid', 22),
      time('created_time'),
      bigint('time'),
      text('sql', 512),
      bigint('memory'),
      bigint('cpu_time'),
      text('waits_for', 10),
    ],
    queries.map(({ connectionId, number, user, address, createdAt, elapsedUs, sql, usage }) => [
      `${connectionId}:${number}`,
      user,
      address,
      `0x${number.toString(16)}`,
      createdAt,
      elapsedUs,
      sql,
      usage.memoryBytes,
      usage.cpuMs * 1000,
      usage.waitsFor ?? '',
    ]),
  );
}

export async function showConnections(context: Context, session: Session): Promise<AdminResult> {
  requireSuperRight(context, session);
  const connections = await context.work.connections();
  return rowsResult(
    [
      int('connId'),
      text('user', 24),
      text('program', 24),
      int('pid'),
      text('ip:port', 22),
      time('login_time'),
      time('last_access'),
    ],
    connections.map(({ id, user, program, pid, address, loginAt, lastAccessAt }) => [
      id,
      user,
      program,
      pid,
      address,
      loginAt,
      lastAccessAt,
    ]),
  );
}

/** The vgroups with a vnode on a dnode, without the hidden ones. */
function shownOn(context: Context, dnodeId: number): VgroupPlace[] {
  return dataOn(stateOf(context), dnodeId).filter(({ vgroup }) => !isHidden(vgroup));
}
