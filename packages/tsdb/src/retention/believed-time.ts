const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** The uptime after which a wall clock that is more than a day ahead is trusted. */
const PROOF_MS = DAY_MS;
/** The state is worth persisting once the saved time is this far behind. */
const STALE_MS = DAY_MS / 2;

/** The persistent state of a retention clock. */
export interface TimeState {
  /** Milliseconds since 1970. */
  readonly believed: number;
  /** How far the wall clock is ahead, if that is more than a day; otherwise 0. */
  readonly lead: number;
  /** The uptime for which that lead has been steady. */
  readonly leadUptime: number;
}

/** A reading of this host's clocks, and whether the online dnodes agree with its wall clock. */
export interface ClockReading {
  readonly wall: number;
  readonly monotonic: number;
  readonly othersAgree: boolean;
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
export class BelievedTime {
  #believed: number;
  /** The monotonic time at which `#timeMs` was current. */
  #at: number;
  #lead = 0;
  #leadUptime = 0;
  /** The last persisted state. */
  #saved: TimeState;

  /** Starts at `timeMs`. A later `restore` may move the clock forward. */
  constructor(believed: number, monotonic: number) {
    this.#believed = believed;
    this.#at = monotonic;
    this.#saved = { believed, lead: 0, leadUptime: 0 };
  }

  /** The current retention time. */
  now(monotonic: number): number {
    return this.#believed + monotonic - this.#at;
  }

  /** Applies a persisted state. The time never moves back. */
  take(state: TimeState, monotonic: number): void {
    this.#believed = Math.max(this.now(monotonic), state.believed);
    this.#at = monotonic;
    this.#lead = state.lead;
    this.#leadUptime = state.leadUptime;
    this.#saved = state;
  }

  /** Advances the clock from a reading. Call it regularly. */
  look({ wall, monotonic, othersAgree }: ClockReading): void {
    const passed = monotonic - this.#at;
    this.#believed += passed;
    this.#at = monotonic;
    const lead = wall - this.#believed;
    if (lead > DAY_MS) {
      const isSame = this.#lead > 0 && lead > this.#lead - HOUR_MS && lead < this.#lead + DAY_MS;
      this.#leadUptime = isSame ? this.#leadUptime + passed : 0;
      this.#lead = lead;
      if (this.#leadUptime < PROOF_MS || !othersAgree) return;
    }
    this.#believed = Math.max(this.#believed, wall);
    this.#lead = 0;
    this.#leadUptime = 0;
  }

  /** The state to persist. */
  state(monotonic: number): TimeState {
    return { believed: this.now(monotonic), lead: this.#lead, leadUptime: this.#leadUptime };
  }

  /**
   * Whether the state should be persisted: a restart would lose half a day, or an hour of a lead's
   * probation.
   */
  isStale(monotonic: number): boolean {
    const { believed, leadUptime } = this.#saved;
    const isProving = Math.abs(this.#leadUptime - leadUptime) >= HOUR_MS;
    return isProving || this.now(monotonic) - believed >= STALE_MS;
  }
}
