/** Judges dnodes and vgroups by their status reports, for `show` and the metrics. */
import type { DnodeState } from '@tdnode/contracts';
import type { Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { isHidden } from '../sdb/db-state.ts';
import {
  allVgroups,
  isInSync,
  mnodeRoleOf,
  roleOf,
  type ClusterView,
  type VgroupPlace,
} from './view.ts';

/** A `degraded` dnode reports, but has a fault (`faultOf`). */
type ShownStatus = 'ready' | 'degraded' | 'offline' | 'dropping';

/** The cluster as the mnode leader sees it. */
export interface ClusterHealth {
  readonly dnodes: readonly {
    readonly id: number;
    readonly endPoint: string;
    readonly status: ShownStatus;
  }[];
  readonly vgroups: readonly {
    readonly vgId: number;
    readonly db: string;
    readonly hasLeader: boolean;
    readonly missingReplicas: number;
  }[];
  /** The mnodes that are not in sync. */
  readonly missingMnodes: number;
}

/** Worst first. */
const DISK_FAULTS = [
  { state: 'failed', reason: 'disk failed' },
  { state: 'stalled', reason: 'disk stalled' },
  { state: 'full', reason: 'disk full' },
] as const;

/** Returns the worst fault in a dnode's last report, or ''. */
export function faultOf({ liveness }: ClusterView, dnodeId: number): string {
  const { disks, vnodes } = liveness.of(dnodeId);
  const fault = DISK_FAULTS.find((one) => disks.some(({ state }) => state === one.state));
  if (fault !== undefined) return fault.reason;
  return [...vnodes.values()].some(({ isSilent }) => isSilent) ? 'engine not responding' : '';
}

/** Returns a dnode's status as `show dnodes` and `show scores` print it. */
export function statusOf({ cluster }: Context, { id, isDropping }: DnodeState): ShownStatus {
  if (isDropping || cluster.pendingDrop(id) !== undefined) return 'dropping';
  if (!cluster.liveness.isOnline(id)) return 'offline';
  return faultOf(cluster, id) === '' ? 'ready' : 'degraded';
}

/** Counts the replicas that have all that their leader has committed, and can store more. */
export function replicasInSync(context: Context, place: VgroupPlace): number {
  return place.vgroup.replicas.filter((id) =>
    isInSync(context.cluster, id, shownRoleOf(context, place, id)),
  ).length;
}

/** Returns how many fewer replicas are in sync than the database asks for. */
export function missingReplicas(context: Context, place: VgroupPlace): number {
  return Math.max(0, place.db.options.replica - replicasInSync(context, place));
}

export function clusterHealth(context: Context): ClusterHealth {
  const { cluster } = context;
  const { state } = cluster;
  const shown = [...allVgroups(state)].filter(({ vgroup }) => !isHidden(vgroup));
  const mnodes = [...state.mnodes.keys()];
  return {
    dnodes: Array.from(state.dnodes.values(), (dnode) => ({
      id: dnode.id,
      endPoint: dnode.endPoint,
      status: statusOf(context, dnode),
    })),
    vgroups: shown.map(({ db, vgroup }) => ({
      vgId: vgroup.vgId,
      db: db.name,
      hasLeader: vgroup.replicas.some((id) => roleOf(cluster, vgroup, id) === 'master'),
      missingReplicas: missingReplicas(context, { db, vgroup }),
    })),
    missingMnodes: mnodes.filter((id) => !isInSync(cluster, id, mnodeRoleOf(cluster, id))).length,
  };
}
