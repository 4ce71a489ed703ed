/**
 * Moments at which a process is likely to crash and restart immediately, to test that what it just
 * sent was durable.
 */
export interface CrashPoints {
  /** After a vote. */
  readonly voting: boolean;
  /** Soon after becoming leader. */
  readonly leading: boolean;
  /** A power failure after the log was truncated. */
  readonly truncating: boolean;
  /** A power failure after a change of members has entered the log. */
  readonly changingMembers: boolean;
}

/** No crashes are tied to a moment. */
export const NO_CRASH_POINTS: CrashPoints = {
  voting: false,
  leading: false,
  truncating: false,
  changingMembers: false,
};
