/** The replica groups that clients use, and the failures that they may have to outlast. */
import { acknowledgesUncommitted } from '@tdnode/common';
import type { Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { isHidden } from '../sdb/db-state.ts';
import { marksOf } from '../sdb/dnode-marks.ts';
import type { SdbState } from '../sdb/state.ts';
import { replicaGroups, type ReplicaGroup } from './replica-groups.ts';
import type { Outage } from './survival.ts';
import { MNODE_VGID, findVgroup, isMissing, mnodeRoleOf, roleOf } from './view.ts';

/** A vgroup that has tables, or the mnodes. */
export interface ServingGroup extends ReplicaGroup {
  /** Undefined for the mnodes. */
  readonly db: string | undefined;
  /** The voters that run, whether they have caught up or not. */
  readonly online: readonly number[];
  /** The voters whose files are not known to be missing or damaged. */
  readonly intact: readonly number[];
  /** Whether the leader acknowledges only committed writes, which every later leader has. */
  readonly awaitsCommit: boolean;
}

/** The mnodes come last. A replica that lacks the WAL which clients still read is not in sync. */
export function servingGroups(context: Context): ServingGroup[] {
  const { cluster } = context;
  return replicaGroups(cluster).flatMap((group): ServingGroup[] => {
    const { vgId, voters } = group;
    const undamaged = voters.filter(
      (id) => cluster.liveness.of(id).vnodes.get(vgId)?.damaged === undefined,
    );
    const place = findVgroup(cluster.state, vgId);
    if (place === undefined) {
      const online = voters.filter((id) => mnodeRoleOf(cluster, id) !== 'offline');
      const intact = undamaged.filter(
        (id) => id === cluster.self || !cluster.liveness.lacks(id, vgId),
      );
      return [{ ...group, db: undefined, online, intact, awaitsCommit: true }];
    }
    const { db, vgroup } = place;
    if (isHidden(vgroup)) return [];
    const inSync = group.inSync.filter((id) => shownRoleOf(context, place, id) !== 'syncing');
    const online = voters.filter((id) => roleOf(cluster, vgroup, id) !== 'offline');
    const intact = undamaged.filter((id) => !isMissing(cluster, vgroup, id));
    const awaitsCommit = !acknowledgesUncommitted(db.options);
    return [{ ...group, db: db.name, inSync, online, intact, awaitsCommit }];
  });
}

/** Names a group at the start of a reason. */
export function groupName(vgId: number): string {
  return vgId === MNODE_VGID ? 'the mnode' : `vgroup ${vgId}`;
}

/** The arbitrator's state, as the mnode leader sees it. */
export function arbitratorOf(context: Context): Outage['arbitrator'] {
  if (context.config.cluster.arbitrator === '') return 'none';
  return context.arbitratorSince() === undefined ? 'offline' : 'online';
}

/** Returns the dnodes of each zone. A dnode without a label is a zone of its own. */
export function dnodesByZone(state: SdbState): number[][] {
  const zones = new Map<string | number, number[]>();
  for (const id of state.dnodes.keys()) {
    const key = marksOf(state, id).zone || id;
    zones.set(key, [...(zones.get(key) ?? []), id]);
  }
  return [...zones.values()];
}
