/** Chooses what makes a vgroup, or the mnodes, outlast the loss of any one host. Pure. */
import { SAFE_QUORUM, SAFE_REPLICA, type DbOptions } from '@tdnode/common';
import type { BalanceDnode } from '../balance/eligibility.ts';
import type { ServingGroup } from '../cluster/serving-groups.ts';

/** The facts of a dnode that decide whether it can hold a replica. */
export type Host = Pick<
  BalanceDnode,
  'id' | 'zone' | 'isOnline' | 'isDropping' | 'takesVnodes' | 'takesMnode'
>;

/** Returns the options that `alter database` must set; none if the database has them. */
export function lackingOptions({
  replica,
  quorum,
}: Pick<DbOptions, 'replica' | 'quorum'>): string[] {
  if (replica < SAFE_REPLICA) return [`replica ${SAFE_REPLICA}`, `quorum ${SAFE_QUORUM}`];
  return quorum < SAFE_QUORUM ? [`quorum ${SAFE_QUORUM}`] : [];
}

/** Says which dnodes a group lacks for three working replicas; undefined if it lacks none. */
export function lackingDnodes(group: ServingGroup, hosts: readonly Host[]): string | undefined {
  const able = ableHosts(group, hosts);
  const lacking = SAFE_REPLICA - able.length;
  if (lacking > 0) return `${lacking} more ${lacking === 1 ? 'dnode' : 'dnodes'} (create dnode)`;

  const offline = able.filter(({ isOnline }) => !isOnline).map(({ id }) => id);
  const hasEnoughOnline = able.length - offline.length >= SAFE_REPLICA;
  const awaited = hasEnoughOnline ? offline.filter((id) => group.voters.includes(id)) : offline;
  return awaited.length === 0 ? undefined : `dnode ${awaited.join(', ')} online`;
}

/** Says that there are too few zones for one replica each; undefined if there are enough. */
export function lackingZones(group: ServingGroup, hosts: readonly Host[]): string | undefined {
  const zones = new Set(ableHosts(group, hosts).map(({ id, zone }) => zone || id));
  return zones.size < SAFE_REPLICA ? `dnodes in ${SAFE_REPLICA} zones` : undefined;
}

function ableHosts({ db }: ServingGroup, hosts: readonly Host[]): Host[] {
  const staying = hosts.filter(({ isDropping }) => !isDropping);
  return staying.filter((one) => (db === undefined ? one.takesMnode : one.takesVnodes));
}
