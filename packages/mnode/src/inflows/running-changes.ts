import type { Clock } from '@tdnode/common';

/** A change is taken to have ended after this long, since its dnode may have died. */
const CHANGE_MS = 60_000;
const POLL_MS = 20;

interface RunningChange {
  readonly db: string;
  readonly senderId: number;
  /** On the monotonic clock. */
  readonly until: number;
}

/** The changes that this leader has admitted from pipes, and that dnodes are still applying. */
export class RunningChanges {
  readonly #clock: Clock;
  /** By id, oldest first. */
  readonly #changes = new Map<string, RunningChange>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(change: string, db: string, senderId: number): void {
    this.#expire();
    this.#changes.set(change, { db, senderId, until: this.#clock.monotonic() + CHANGE_MS });
  }

  end(change: string): void {
    this.#changes.delete(change);
  }

  /** Waits for the changes of a sender that have begun so far. */
  async ended(db: string, senderId: number): Promise<void> {
    const begun = [...this.#changes].filter(
      ([, one]) => one.db === db && one.senderId === senderId,
    );
    while (begun.some(([change]) => this.#changes.has(change))) {
      await this.#clock.sleep(POLL_MS);
      this.#expire();
    }
  }

  #expire(): void {
    const now = this.#clock.monotonic();
    for (const [change, { until }] of this.#changes) {
      if (until > now) return;
      this.#changes.delete(change);
    }
  }
}
