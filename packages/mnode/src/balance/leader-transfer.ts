/**
 * Pure planning of leadership transfers that spread leaders evenly over the dnodes
 * (`adjustMaster`).
 */

/** A vgroup whose leadership could be transferred. */
export interface LedVgroup {
  readonly vgId: number;
  /** Dnode of the vgroup's first replica, which is its initial leader. */
  readonly preferredLeader: number;
  readonly leader: number;
  /** Dnodes with an in-sync follower. */
  readonly followers: readonly number[];
}

export interface LeaderTransfer {
  readonly vgId: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the transfer that improves the balance most, or undefined if leaders are balanced. Ties
 * go to a transfer back to `preferredLeader`, so that leaders return to their dnodes after a
 * restart. Repeated application terminates, because each transfer lowers the sum of the squared
 * leader counts.
 */
export function planLeaderTransfer(vgroups: readonly LedVgroup[]): LeaderTransfer | undefined {
  const leaders = new Map<number, number>();
  const count = (id: number): number => leaders.get(id) ?? 0;
  for (const { leader } of vgroups) leaders.set(leader, count(leader) + 1);
  let best: LeaderTransfer | undefined;
  let most = 0;
  for (const { vgId, preferredLeader, leader, followers } of vgroups) {
    for (const to of followers) {
      const difference = count(leader) - count(to);
      const gain = 2 * difference + (to === preferredLeader ? 1 : 0);
      if (difference <= 1 || gain <= most) continue;
      most = gain;
      best = { vgId, from: leader, to };
    }
  }
  return best;
}
