/**
 * Slaves that a mastership may go to unasked. One that has only just caught up gets none: hosts that restart over and over
 * do not pass masterships to and fro, which stops writes for a moment each time.
 */

import type { ClusterView } from '../cluster/view.ts';

/** How long a slave is in sync before it may lead, ms. */
const STEADY_MS = 10_000;

/** A replica that follows its master and has everything. */
export interface Slave {
  readonly vgId: number;
  readonly dnodeId: number;
}

/** See the head of this file. */
export class SteadySlaves {
  /** Since when each has been a slave without a break, ms. */
  #since = new Map<string, number>();
  #now = 0;

  /** Takes up who is a slave at `now`, ms of one monotonic clock. */
  watch(slaves: readonly Slave[], now: number): void {
    const before = this.#since;
    this.#since = new Map(slaves.map(keyOf).map((key) => [key, before.get(key) ?? now]));
    this.#now = now;
  }

  has(slave: Slave): boolean {
    const since = this.#since.get(keyOf(slave));
    return since !== undefined && this.#now - since >= STEADY_MS;
  }
}

function keyOf({ vgId, dnodeId }: Slave): string {
  return `${vgId}:${dnodeId}`;
}

/** Undamaged replicas in sync on dnodes that are there, the mnodes' among them. */
export function slavesOnline({ state, liveness }: ClusterView): Slave[] {
  return [...state.dnodes.keys()]
    .filter((dnodeId) => liveness.isOnline(dnodeId))
    .flatMap((dnodeId) =>
      Array.from(liveness.of(dnodeId).vnodes.values())
        .filter(({ role, damaged }) => role === 'slave' && damaged === undefined)
        .map(({ vgId }) => ({ vgId, dnodeId })),
    );
}
