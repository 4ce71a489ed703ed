import { TaosError, waitAtMost, type Clock } from '@tdnode/common';
import type { VnodeStats } from '@tdnode/contracts';

/** Short enough for a status report to arrive before its dnode counts as offline. */
const WAIT_MS = 1_000;

/** An engine that has not responded for this long is stuck, not just busy. */
const SILENT_MS = 5_000;

/** The outcome of asking a vnode for its statistics. `late` and `silent` have the last known ones. */
export type Reading =
  | { readonly kind: 'current'; readonly stats: VnodeStats }
  | { readonly kind: 'late' | 'silent'; readonly stats: VnodeStats | undefined }
  | { readonly kind: 'failed'; readonly error: TaosError };

/** Reads one vnode's statistics from its engine, which may hang on a disk. */
export class StatsReader {
  readonly #request: () => Promise<VnodeStats>;
  readonly #clock: Clock;
  #last: VnodeStats | undefined;
  /** The request that the engine has yet to respond to. Sharing it keeps requests from piling up. */
  #pending: { readonly since: number; readonly reading: Promise<Reading | undefined> } | undefined;

  constructor(request: () => Promise<VnodeStats>, clock: Clock) {
    this.#request = request;
    this.#clock = clock;
  }

  /** Waits for the engine, however long it takes. */
  async current(): Promise<Reading> {
    try {
      this.#last = await this.#request();
      return { kind: 'current', stats: this.#last };
    } catch (error) {
      this.#last = undefined;
      if (!(error instanceof TaosError)) throw error;
      return { kind: 'failed', error };
    }
  }

  /** Waits at most `WAIT_MS`, and not at all for an engine that is already late. */
  async prompt(): Promise<Reading> {
    if (this.#pending === undefined) {
      const current = this.current().finally(() => (this.#pending = undefined));
      this.#pending = { since: this.#clock.monotonic(), reading: waitAtMost(WAIT_MS, current) };
    }
    const { since, reading } = this.#pending;
    const inTime = await reading;
    if (inTime !== undefined) return inTime;
    const kind = this.#clock.monotonic() - since < SILENT_MS ? 'late' : 'silent';
    return { kind, stats: this.#last };
  }
}
