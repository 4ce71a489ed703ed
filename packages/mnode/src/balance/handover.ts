/**
 * Pure planning of leadership transfers that spread leaders evenly over the dnodes
 * (`adjustMaster`).
 */

/** A vgroup whose leadership could be transferred. */
export interface MasteredVgroup {
  readonly vgId: number;
  /** Dnode of the initial leader. */
  readonly home: number;
  readonly master: number;
  /** Dnodes with an in-sync follower. */
  readonly slaves: readonly number[];
}

export interface Handover {
  readonly vgId: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the transfer that improves the balance most, or undefined if leaders are balanced. Ties
 * go to a transfer back to the home dnode, so that leaders return to their places after a restart.
 * Repeated application terminates, because each transfer lowers the sum of the squared leader
 * counts.
 */
export function planHandover(vgroups: readonly MasteredVgroup[]): Handover | undefined {
  const masters = new Map<number, number>();
  const count = (id: number): number => masters.get(id) ?? 0;
  for (const { master } of vgroups) masters.set(master, count(master) + 1);
  let best: Handover | undefined;
  let most = 0;
  for (const { vgId, home, master, slaves } of vgroups) {
    for (const to of slaves) {
      const difference = count(master) - count(to);
      const gain = 2 * difference + (to === home ? 1 : 0);
      if (difference <= 1 || gain <= most) continue;
      most = gain;
      best = { vgId, from: master, to };
    }
  }
  return best;
}
