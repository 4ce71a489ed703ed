import type { Clock } from '@tdnode/common';
import { CACHE_LEASE_MS } from '@tdnode/contracts';
import type { Sdb } from '../sdb/sdb.ts';

/** Covers clocks that run at different rates. */
const MARGIN_MS = 500;

/**
 * Tracks until when each dnode may use its cached names without hearing from the mnode leader.
 * Every lease ends within `CACHE_LEASE_MS` of a moment at which its grantor had Raft's lease. That
 * tells a new leader when those of its predecessors end. Times are in monotonic ms.
 */
export class CacheLeases {
  readonly #sdb: Pick<Sdb, 'hasLease'>;
  readonly #clock: Clock;
  /** By dnode id. */
  readonly #ends = new Map<number, number>();
  /** The end of the leases whose holders are not known. */
  #unknownEnd = 0;
  #ownEnd = -Infinity;

  constructor(sdb: Pick<Sdb, 'hasLease'>, clock: Clock) {
    this.#sdb = sdb;
    this.#clock = clock;
    this.begin();
  }

  /** Call when this mnode becomes the leader. */
  begin(): void {
    this.#ends.clear();
    this.#unknownEnd = this.#clock.monotonic() + CACHE_LEASE_MS;
  }

  /** False after a long pause of this process, in which another leader may have renamed tables. */
  hasOwn(): boolean {
    return this.#clock.monotonic() < this.#ownEnd || this.#renewOwn() > 0;
  }

  /** Returns the length of a new lease, which must be sent with all changes so far. */
  grant(dnodeId: number | undefined): number {
    const leaseMs = this.#renewOwn();
    if (dnodeId === undefined) this.#unknownEnd = Math.max(this.#unknownEnd, this.#ownEnd);
    else this.#ends.set(dnodeId, this.#ownEnd);
    return leaseMs;
  }

  /** Returns the time until all leases that a dnode has been granted so far have ended. */
  remainingMs(dnodeId: number): number {
    const end = Math.max(this.#unknownEnd, this.#ends.get(dnodeId) ?? 0);
    return Math.max(0, end + MARGIN_MS - this.#clock.monotonic());
  }

  #renewOwn(): number {
    const now = this.#clock.monotonic();
    if (this.#sdb.hasLease) this.#ownEnd = now + CACHE_LEASE_MS;
    return Math.max(0, this.#ownEnd - now);
  }
}
