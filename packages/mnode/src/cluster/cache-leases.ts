import type { Clock } from '@tdnode/common';
import { CACHE_LEASE_MS } from '@tdnode/contracts';
import type { Sdb } from '../sdb/sdb.ts';

/** Covers clocks that run at different rates. */
const MARGIN_MS = 500;

/**
 * Tracks until when each dnode may use its cached names for writes without hearing from the mnode
 * leader. Times are in monotonic ms.
 *
 * Every lease ends within `CACHE_LEASE_MS` of a moment at which its grantor held Raft's lease. So a
 * new leader, which does not know the leases that its predecessors granted, knows that they all end
 * within `CACHE_LEASE_MS` of its election.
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

  /**
   * Whether this mnode's own lease is valid. It is not after a long pause of this process, in which
   * another leader may have renamed tables.
   */
  hasOwn(): boolean {
    return this.#clock.monotonic() < this.#ownEnd || this.#renewOwn() > 0;
  }

  /**
   * Returns the length of a new lease. The response that carries it must also have all changes so
   * far.
   */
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
