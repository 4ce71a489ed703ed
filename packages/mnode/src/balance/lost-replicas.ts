import { allVgroups, isMissing, type ClusterView } from '../cluster/view.ts';

/** Finds the members whose vnode has been missing from their online dnode for some time. */
export class LostReplicas {
  /** When each member's vnode was first seen missing, by `vgId:dnodeId`. */
  #missingSince = new Map<string, number>();
  #lostBefore = -Infinity;

  /** Times are monotonic ms. */
  watch(view: ClusterView, now: number, limitMs: number): void {
    const missingSince = new Map<string, number>();
    for (const { vgroup } of allVgroups(view.state)) {
      for (const id of vgroup.replicas) {
        if (!isMissing(view, vgroup, id)) continue;
        const key = `${vgroup.vgId}:${id}`;
        missingSince.set(key, this.#missingSince.get(key) ?? now);
      }
    }
    this.#missingSince = missingSince;
    this.#lostBefore = now - limitMs;
  }

  has(vgId: number, dnodeId: number): boolean {
    if (this.#missingSince.size === 0) return false;
    return (this.#missingSince.get(`${vgId}:${dnodeId}`) ?? Infinity) <= this.#lostBefore;
  }
}
