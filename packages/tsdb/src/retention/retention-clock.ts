const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** The uptime after which a wall clock that is more than a day ahead is trusted. */
const PROBATION_MS = DAY_MS;
/** The state is worth persisting once the saved time is this far behind. */
const STALE_MS = DAY_MS / 2;

/** The persistent state of a retention clock. */
export interface RetentionClockState {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /**
   * The lead: how far the wall clock is ahead of `timeMs`, if that is more than a day; otherwise 0.
   */
  readonly leadMs: number;
  /** The uptime for which that lead has been steady. */
  readonly leadUptimeMs: number;
}

/** A reading of this host's clocks, and whether the online dnodes agree with its wall clock. */
export interface ClockReading {
  readonly wall: number;
  readonly monotonic: number;
  readonly clocksAgree: boolean;
}

/**
 * The clock by which a vgroup expires rows. It ensures that a single wrong wall clock cannot delete
 * data.
 *
 * It advances with the monotonic clock and never goes back. The wall clock may move it forward by
 * up to a day at once. A larger jump is accepted only after the lead has been steady for 24 hours
 * of uptime, accumulated across restarts, and only if the other dnodes agree. Row timestamps have
 * no effect, because a row written with `now` carries the wrong clock's time.
 *
 * The state is logged in the vgroup's WAL, so it survives restarts and leader changes. The class is
 * pure: the caller reads the clocks. All times are in milliseconds.
 */
export class RetentionClock {
  #timeMs: number;
  /** The monotonic time at which `#timeMs` was current. */
  #at: number;
  #leadMs = 0;
  #leadUptimeMs = 0;
  /** The last persisted state. */
  #saved: RetentionClockState;

  /** Starts at `timeMs`. A later `restore` may move the clock forward. */
  constructor(timeMs: number, monotonic: number) {
    this.#timeMs = timeMs;
    this.#at = monotonic;
    this.#saved = { timeMs, leadMs: 0, leadUptimeMs: 0 };
  }

  /** The current retention time. */
  now(monotonic: number): number {
    return this.#timeMs + monotonic - this.#at;
  }

  /** Applies a persisted state. The time never moves back. */
  restore(state: RetentionClockState, monotonic: number): void {
    this.#timeMs = Math.max(this.now(monotonic), state.timeMs);
    this.#at = monotonic;
    this.#leadMs = state.leadMs;
    this.#leadUptimeMs = state.leadUptimeMs;
    this.#saved = state;
  }

  /** Advances the clock from a reading. Call it regularly. */
  observe({ wall, monotonic, clocksAgree }: ClockReading): void {
    const passed = monotonic - this.#at;
    this.#timeMs += passed;
    this.#at = monotonic;
    const leadMs = wall - this.#timeMs;
    if (leadMs > DAY_MS) {
      const isSame =
        this.#leadMs > 0 && leadMs > this.#leadMs - HOUR_MS && leadMs < this.#leadMs + DAY_MS;
      this.#leadUptimeMs = isSame ? this.#leadUptimeMs + passed : 0;
      this.#leadMs = leadMs;
      if (this.#leadUptimeMs < PROBATION_MS || !clocksAgree) return;
    }
    this.#timeMs = Math.max(this.#timeMs, wall);
    this.#leadMs = 0;
    this.#leadUptimeMs = 0;
  }

  /** The state to persist. */
  state(monotonic: number): RetentionClockState {
    return { timeMs: this.now(monotonic), leadMs: this.#leadMs, leadUptimeMs: this.#leadUptimeMs };
  }

  /**
   * Whether the state should be persisted: a restart would lose half a day of retention time, or
   * the lead's uptime differs from the saved one by an hour.
   */
  isStale(monotonic: number): boolean {
    const { timeMs, leadUptimeMs } = this.#saved;
    const isLeadUptimeStale = Math.abs(this.#leadUptimeMs - leadUptimeMs) >= HOUR_MS;
    return isLeadUptimeStale || this.now(monotonic) - timeMs >= STALE_MS;
  }
}
