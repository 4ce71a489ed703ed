/** Which databases cannot serve requests or lack replicas now. Pure. */
import type { ClusterState, Vnode } from './cluster-state.ts';

/**
 * Worst first. `electing` has no master although all replicas are online and intact, as when a
 * vgroup is new. `lastCopy` has several replicas and one in sync, and `missing` has more in sync but
 * not all.
 */
const RISKS = ['unavailable', 'readOnly', 'electing', 'lastCopy', 'missing'] as const;

/** A database with the worst state of its vgroups. */
export interface DatabaseRisk {
  readonly db: string;
  readonly risk: (typeof RISKS)[number];
  /** The vgroups in that state. */
  readonly vgIds: readonly number[];
  /** The number of all its vgroups. */
  readonly vgroups: number;
}

function riskOf(
  replicas: readonly Vnode[],
  quorum: number,
  replica: number,
): DatabaseRisk['risk'] | undefined {
  if (!replicas.some(({ role }) => role === 'master'))
    return replicas.some(({ role, damage }) => role === 'offline' || damage !== '')
      ? 'unavailable'
      : 'electing';
  const inSync = replicas.filter(({ role }) => role === 'master' || role === 'slave').length;
  if (inSync < quorum) return 'readOnly';
  if (inSync >= replica) return undefined;
  return inSync === 1 ? 'lastCopy' : 'missing';
}

/** Worst first; databases without a risk or without vgroups are left out. */
export function risksOf({
  databases,
  vnodes,
}: Pick<ClusterState, 'databases' | 'vnodes'>): DatabaseRisk[] {
  const byDb = new Map<string, Map<number, Vnode[]>>();
  for (const vnode of Object.values(vnodes)) {
    const vgroups = byDb.get(vnode.db) ?? new Map<number, Vnode[]>();
    byDb.set(vnode.db, vgroups.set(vnode.vgId, [...(vgroups.get(vnode.vgId) ?? []), vnode]));
  }
  return Object.entries(databases)
    .flatMap(([db, { quorum, replica }]) => {
      const all = Array.from(byDb.get(db) ?? [], ([vgId, replicas]) => ({
        vgId,
        risk: riskOf(replicas, Number(quorum ?? 1), Number(replica ?? replicas.length)),
      }));
      const risk = RISKS.find((worst) => all.some((one) => one.risk === worst));
      const vgIds = all.filter((one) => one.risk === risk).map(({ vgId }) => vgId);
      return risk === undefined ? [] : [{ db, risk, vgIds, vgroups: all.length }];
    })
    .sort((a, b) => RISKS.indexOf(a.risk) - RISKS.indexOf(b.risk));
}
