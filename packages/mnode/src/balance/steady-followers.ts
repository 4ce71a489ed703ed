/** How long a follower must be in sync before it may be made leader. */
const STEADY_MS = 10_000;

/** An in-sync follower. */
export interface Follower {
  readonly vgId: number;
  readonly dnodeId: number;
}

/**
 * Tracks the followers that are eligible for an automatic leadership transfer. One that has only
 * just caught up is not, so that a flapping host does not cause repeated transfers, each of which
 * briefly stops writes.
 */
export class SteadyFollowers {
  /** Since when each follower has been continuously in sync, in ms. */
  #since = new Map<string, number>();
  #now = 0;

  /** Records the in-sync followers at `now` (monotonic ms). */
  watch(followers: readonly Follower[], now: number): void {
    const before = this.#since;
    this.#since = new Map(followers.map(keyOf).map((key) => [key, before.get(key) ?? now]));
    this.#now = now;
  }

  /** Call after a time in which the followers were not watched. */
  clear(): void {
    this.#since.clear();
  }

  has(follower: Follower): boolean {
    const since = this.#since.get(keyOf(follower));
    return since !== undefined && this.#now - since >= STEADY_MS;
  }
}

function keyOf({ vgId, dnodeId }: Follower): string {
  return `${vgId}:${dnodeId}`;
}
