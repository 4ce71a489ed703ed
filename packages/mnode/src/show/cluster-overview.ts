/**
 * `show cluster dnodes`, `disks` and `vnodes`, which add what TDengine 2.1.2's lists omit:
 * load, disk health, sizes, replication lag and moves.
 */
import { isHidden, type VgroupState } from '../sdb/db-state.ts';
import { shownNameOf } from '../sdb/stranded.ts';
import { dnodeOf, mayAccess } from '@tdnode/common';
import type { AdminResult, Session, VnodeReport } from '@tdnode/contracts';
import { missingReplicas, statusOf } from '../cluster/health.ts';
import {
  MNODE_VGID,
  allVgroups,
  holdersOf,
  isLost,
  leaderOf,
  mnodeRoleOf,
  newestVersionOf,
  type VgroupPlace,
} from '../cluster/view.ts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { reasonOf, roleNames } from './cluster.ts';
import { bigint, float, int, rowsResult, smallint, text, time, type Cell } from './rows.ts';

const DAMAGE_CHARACTERS = 128;
const WAIT_CHARACTERS = 128;

const dnodeColumns = [
  smallint('id'),
  text('end_point', 134),
  text('status', 10),
  text('reason', 24),
  text('role', 5),
  text('mnode', 12),
  smallint('cores'),
  float('cpu'),
  float('memory'),
  float('disk'),
  time('create_time'),
  text('mnode_damage', DAMAGE_CHARACTERS),
];

/** One row per dnode. `mnode` is the role of its mnode, or empty. Loads are percentages. */
export function showClusterDnodes(context: Context): AdminResult {
  const { dnodes, mnodes } = stateOf(context);
  const rows = Array.from(dnodes.values(), (dnode): Cell[] => {
    const { id, endPoint, role, created } = dnode;
    const { cores, load, vnodes } = context.cluster.liveness.of(id);
    return [
      id,
      endPoint,
      statusOf(context, dnode),
      reasonOf(context, dnode),
      roleNames[role],
      mnodes.has(id) ? mnodeRoleOf(context.cluster, id) : '',
      cores,
      load.cpu,
      load.memory,
      load.disk,
      created,
      damageText(id === context.dnode.id ? context.sdb.report() : vnodes.get(MNODE_VGID)),
    ];
  });
  return rowsResult(dnodeColumns, rows);
}

const diskColumns = [
  smallint('dnode'),
  text('folder', 4096),
  text('state', 7),
  bigint('total_bytes'),
  bigint('free_bytes'),
  bigint('errors'),
  float('sync_ms'),
  text('reason', 256),
];

/** One row per `dataDir`. An offline dnode's disks have the state `unknown`, and their last figures. */
export function showClusterDisks(context: Context): AdminResult {
  const rows = [...stateOf(context).dnodes.keys()].flatMap((id) => {
    const { isOnline, disks } = context.cluster.liveness.of(id);
    return disks.map((disk): Cell[] => [
      id,
      disk.folder,
      isOnline ? disk.state : 'unknown',
      disk.totalBytes,
      disk.freeBytes,
      disk.errors,
      disk.probeMs,
      disk.reason,
    ]);
  });
  return rowsResult(diskColumns, rows);
}

const vnodeColumns = [
  int('vnode'),
  smallint('dnode'),
  text('db', 32),
  text('status', 12),
  int('tables'),
  bigint('rows'),
  bigint('bytes'),
  bigint('version'),
  bigint('lag'),
  text('move', 4),
  text('damage', DAMAGE_CHARACTERS),
  smallint('missing_replicas'),
  text('move_wait', WAIT_CHARACTERS),
];

/**
 * One row per replica. `lag` is the number of versions behind the leader. `move` is `in` for a
 * move's target and `out` for its source. `missing_replicas` and `move_wait` are those of the vgroup.
 */
export function showClusterVnodes(context: Context, session: Session): AdminResult {
  const user = requireUser(context, session.user);
  const seen = [...allVgroups(stateOf(context))].filter(
    ({ db, vgroup }) => !isHidden(vgroup) && mayAccess(user, { db: db.name, right: 'any' }),
  );
  const rows = seen.flatMap((place) =>
    holdersOf(place.vgroup).map((dnodeId) => vnodeRow(context, place, dnodeId)),
  );
  return rowsResult(vnodeColumns, rows);
}

function vnodeRow(context: Context, { db, vgroup }: VgroupPlace, dnodeId: number): Cell[] {
  const { cluster } = context;
  const { vgId, tables, move } = vgroup;
  const report = cluster.liveness.of(dnodeId).vnodes.get(vgId);
  const leader = leaderOf(cluster, vgroup);
  const version = report?.version ?? 0;
  const isMember = leader?.members.voters.some((id) => dnodeOf(id) === dnodeId) === true;
  const isComing = move?.target === dnodeId && !isMember;
  const damage = absenceText(context, vgroup, dnodeId) ?? damageText(report);
  return [
    vgId,
    dnodeId,
    shownNameOf(cluster.state, db),
    shownRoleOf(context, { db, vgroup }, dnodeId),
    tables,
    report?.rows ?? 0,
    report?.storage ?? 0,
    version,
    Math.max(0, newestVersionOf(cluster, vgroup) - version),
    isComing ? 'in' : move?.source === dnodeId ? 'out' : '',
    damage.slice(0, DAMAGE_CHARACTERS),
    missingReplicas(context, { db, vgroup }),
    (cluster.moveWaitOf(vgId) ?? '').slice(0, WAIT_CHARACTERS),
  ];
}

/** Explains a replica that its dnode lacks and that no leader can rebuild. */
function absenceText(
  { cluster }: Context,
  vgroup: VgroupState,
  dnodeId: number,
): string | undefined {
  const { vgId, hasBegun, replicas } = vgroup;
  const isAbsent = hasBegun && replicas.includes(dnodeId) && cluster.liveness.lacks(dnodeId, vgId);
  if (!isAbsent || leaderOf(cluster, vgroup) !== undefined) return undefined;
  const remedy = isLost(cluster, vgroup)
    ? `run restore vgroup ${vgId}, or give up its tables with drop vgroup ${vgId}`
    : 'get the other replicas a master';
  return `lost: dataDir has no vnode/vnode${vgId}; put it back, or ${remedy}`;
}

function damageText(report: VnodeReport | undefined): string {
  if (report?.damage !== undefined) return `out of service: ${report.damage}`;
  if (report?.damaged === undefined) return '';
  const { files, count, isBeyondRepair } = report.damaged;
  const more = count > 1 ? ` and ${count - 1} more` : '';
  return `${isBeyondRepair ? 'no sound copy' : 'repairing'}: ${files[0]}${more}`;
}
