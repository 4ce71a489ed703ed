/** Counts how often and how long a thread was held by one piece of work, and writes into the log by what. */
import type { Clock, HeldThread, Logger } from '@tdnode/common';
import { RareLog } from '@tdnode/rpc';
import { recordedText } from '@tdnode/taosc';

/** Upper bounds of the buckets, seconds; what is longer is in the last, unbounded one. */
export const heldBounds = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5] as const;

/** From here on the log names the work, ms. */
const LOGGED_MS = 50;
/** Bytes of a statement that are quoted. */
const QUOTED_BYTES = 200;

/** The counts of one kind of thread since the start. */
export interface HeldCounts {
  readonly thread: HeldThread['thread'];
  readonly seconds: number;
  /** Pieces up to each bound, cumulated; the last entry has all. */
  readonly buckets: readonly number[];
}

/** See the head of this file. */
export class HeldMeter {
  readonly #log: RareLog;
  readonly #counts = {
    main: { seconds: 0, buckets: new Float64Array(heldBounds.length + 1) },
    engine: { seconds: 0, buckets: new Float64Array(heldBounds.length + 1) },
    door: { seconds: 0, buckets: new Float64Array(heldBounds.length + 1) },
  };

  constructor(logger: Logger, clock: Clock) {
    this.#log = new RareLog(logger, 'DND', clock);
  }

  /** Counts one piece of work. */
  note({ thread, ms, by }: HeldThread): void {
    const counts = this.#counts[thread];
    const seconds = ms / 1000;
    let bucket = 0;
    while (bucket < heldBounds.length && seconds > heldBounds[bucket]!) bucket++;
    counts.buckets[bucket]!++;
    counts.seconds += seconds;
    if (ms < LOGGED_MS) return;
    const what = wordsOf(by);
    const which =
      thread === 'main'
        ? 'the main thread'
        : thread === 'door'
          ? 'an HTTP worker'
          : 'an engine thread';
    this.#log.warn(thread, `${which} was blocked for ${Math.round(ms)} ms by ${what}`);
  }

  /** The counts of both kinds of threads. */
  counts(): HeldCounts[] {
    return (['main', 'engine', 'door'] as const).map((thread) => {
      const { seconds, buckets } = this.#counts[thread];
      let sum = 0;
      return { thread, seconds, buckets: Array.from(buckets, (n) => (sum += n)) };
    });
  }
}

/** Statements may hold passwords; other work has a name of our own. */
function wordsOf(by: HeldThread['by']): string {
  if (by === '') return 'work between statements';
  if (typeof by !== 'string') return recordedText(by, QUOTED_BYTES);
  return by.startsWith('(') ? by.slice(1, -1) : recordedText(Buffer.from(by), QUOTED_BYTES);
}
