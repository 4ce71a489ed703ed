/** A time zone: how far local time is ahead of UTC at an instant. */
export interface TimeZone {
  /**
   * The first token of the name that the user gave: an IANA name or, for example, `UTC-8` (POSIX
   * sign: eight hours east).
   */
  readonly name: string;
  /** A local time that occurs twice is the later instant, as in PostgreSQL. */
  readonly prefersLater?: true;
  /** Returns local time minus UTC at `epochMs`. */
  offsetMs(epochMs: number): number;
}
