import { reportIfBug, type Clock } from '@tdnode/common';
import type { CacheService } from '@tdnode/contracts';

/** Covers clocks that run at different rates. */
const MARGIN_MS = 25;

/** The id of a dnode, or the caches of an HTTP worker. */
export type LeaseHolder = number | CacheService;

/** The read leases that this thread has granted, and their recalls. */
export class GrantedLeases {
  readonly #clock: Clock;
  readonly #cachesOf: ((dnodeId: number) => CacheService) | undefined;
  /** In monotonic ms. */
  readonly #ends = new Map<LeaseHolder, number>();
  readonly #recalls = new Set<Promise<void>>();

  constructor(clock: Clock, cachesOf?: (dnodeId: number) => CacheService) {
    this.#clock = clock;
    this.#cachesOf = cachesOf;
  }

  grant(holder: LeaseHolder, leaseMs: number): void {
    const end = this.#clock.monotonic() + leaseMs + MARGIN_MS;
    this.#ends.set(holder, Math.max(end, this.#ends.get(holder) ?? end));
  }

  /** Starts to recall every lease. */
  recall(): void {
    for (const [holder, end] of this.#ends) {
      const remainingMs = end - this.#clock.monotonic();
      if (remainingMs <= 0) continue;
      const recall = this.#recallFrom(holder, remainingMs);
      this.#recalls.add(recall);
      void recall.then(() => this.#recalls.delete(recall));
    }
    this.#ends.clear();
  }

  /** Whether a recalled lease may still be in use. */
  get isRecalling(): boolean {
    return this.#recalls.size > 0;
  }

  /** Resolves when the leases that have been recalled so far have ended. */
  async recalled(): Promise<void> {
    if (this.isRecalling) await Promise.all(this.#recalls);
  }

  #recallFrom(holder: LeaseHolder, remainingMs: number): Promise<void> {
    const caches = typeof holder === 'number' ? this.#cachesOf!(holder) : holder;
    return new Promise((resolve) => {
      const expiry = this.#clock.after(remainingMs, resolve);
      const confirmed = (): void => {
        expiry.cancel();
        resolve();
      };
      // A failure does not end the lease, which must then expire. Even a refused connection does
      // not prove that the dnode is down, since a firewall may refuse it.
      caches.invalidate([]).then(confirmed, reportIfBug);
    });
  }
}
