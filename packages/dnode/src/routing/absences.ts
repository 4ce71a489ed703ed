import { scaledTimeoutMs, type Clock } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';

/** How long a request waits for a ping, at the default election timeout. */
const PING_WAIT_MS = 300;

export interface AbsencesOptions {
  /** For how long replication has not heard a dnode. */
  readonly silentMs: (dnodeId: number) => number;
  readonly ping: (dnodeId: number) => Promise<unknown>;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
}

/**
 * Decides whether a dnode is down, so that requests need not wait for it. The lack of a replication
 * connection does not prove that: the dnode may have just returned, or only that port may be closed.
 * So it must also miss a ping.
 */
export class Absences {
  readonly #options: AbsencesOptions;
  /** The pings that requests are waiting for, by dnode id. */
  readonly #waits = new Map<number, Promise<void>>();
  /** When each dnode last answered a ping, in monotonic ms. */
  readonly #answeredAt = new Map<number, number>();

  constructor(options: AbsencesOptions) {
    this.#options = options;
  }

  /** Whether a dnode has been silent for `leastMs`, and still is. Never rejects. */
  async isDown(dnodeId: number, leastMs: number): Promise<boolean> {
    if (this.#silentMs(dnodeId) < leastMs) return false;
    if (!this.#waits.has(dnodeId)) this.#waits.set(dnodeId, this.#awaitPing(dnodeId));
    await this.#waits.get(dnodeId);
    return this.#silentMs(dnodeId) >= leastMs;
  }

  #silentMs(dnodeId: number): number {
    const { silentMs, clock } = this.#options;
    const answeredAt = this.#answeredAt.get(dnodeId) ?? -Infinity;
    return Math.min(silentMs(dnodeId), clock.monotonic() - answeredAt);
  }

  async #awaitPing(dnodeId: number): Promise<void> {
    const { silentMs, clock, electionTimeoutMs } = this.#options;
    const lostAt = clock.monotonic() - silentMs(dnodeId);
    // A dnode that has answered a ping since replication lost it is more likely busy than down, so
    // its answer is awaited without the short limit.
    const hasAnswered = (this.#answeredAt.get(dnodeId) ?? -Infinity) > lostAt;
    const pinging = this.#ping(dnodeId);
    if (hasAnswered) await pinging;
    else
      await Promise.race([pinging, clock.sleep(scaledTimeoutMs(PING_WAIT_MS, electionTimeoutMs))]);
    this.#waits.delete(dnodeId);
  }

  /** A late answer still counts for later requests. */
  async #ping(dnodeId: number): Promise<void> {
    const { ping, clock } = this.#options;
    try {
      await ping(dnodeId);
    } catch (error) {
      // Any other error proves that the dnode is up. The request will get the same error and report
      // it.
      if (error instanceof NetworkError) return void this.#answeredAt.delete(dnodeId);
    }
    this.#answeredAt.set(dnodeId, clock.monotonic());
  }
}
