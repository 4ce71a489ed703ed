import type { Clock, ThreadStall, Logger } from '@tdnode/common';
import { RateLimitedLog } from '@tdnode/rpc';
import { recordedText } from '@tdnode/coordinator';

/** Upper bounds of the histogram buckets, in seconds. A last, unbounded bucket follows. */
export const stallBounds = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5] as const;

/** Stalls of at least this length are logged. */
const LOGGED_MS = 50;
/** The bytes of a statement that the log quotes. */
const QUOTED_BYTES = 200;

/** The stall histogram of one kind of thread, since startup. */
export interface StallCounts {
  readonly thread: ThreadStall['thread'];
  readonly seconds: number;
  /** Cumulative counts per bound; the last entry is the total. */
  readonly buckets: readonly number[];
}

/**
 * Records how often and how long one unit of work blocked a thread, and logs the cause of long
 * stalls.
 */
export class StallMeter {
  readonly #log: RateLimitedLog;
  readonly #counts = {
    main: { seconds: 0, buckets: new Float64Array(stallBounds.length + 1) },
    engine: { seconds: 0, buckets: new Float64Array(stallBounds.length + 1) },
    http: { seconds: 0, buckets: new Float64Array(stallBounds.length + 1) },
  };

  constructor(logger: Logger, clock: Clock) {
    this.#log = new RateLimitedLog(logger, 'DND', clock);
  }

  /** Records one stall. */
  note({ thread, ms, by }: ThreadStall): void {
    const counts = this.#counts[thread];
    const seconds = ms / 1000;
    let bucket = 0;
    while (bucket < stallBounds.length && seconds > stallBounds[bucket]!) bucket++;
    counts.buckets[bucket]!++;
    counts.seconds += seconds;
    if (ms < LOGGED_MS) return;
    const what = describeWork(by);
    const which =
      thread === 'main'
        ? 'the main thread'
        : thread === 'http'
          ? 'an HTTP worker'
          : 'an engine thread';
    this.#log.warn(thread, `${which} was blocked for ${Math.round(ms)} ms by ${what}`);
  }

  /** Returns the histogram of each kind of thread. */
  counts(): StallCounts[] {
    return (['main', 'engine', 'http'] as const).map((thread) => {
      const { seconds, buckets } = this.#counts[thread];
      let sum = 0;
      return { thread, seconds, buckets: Array.from(buckets, (n) => (sum += n)) };
    });
  }
}

/** Describes the work for the log. Statements are redacted, because they may contain passwords. */
function describeWork(by: ThreadStall['by']): string {
  if (by === '') return 'work between statements';
  if (typeof by !== 'string') return recordedText(by, QUOTED_BYTES);
  return by.startsWith('(') ? by.slice(1, -1) : recordedText(Buffer.from(by), QUOTED_BYTES);
}
