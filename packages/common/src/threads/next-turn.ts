/**
 * Cooperative scheduling of long work on the event loop. Tasks that yield are resumed one at a time
 * and in order, so I/O waits for at most one time slice.
 *
 * A short statement needs several iterations: it arrives, waits for a disk or another thread, and
 * is answered. After a slice of more than a few ms, the scheduler therefore leaves that many
 * iterations free.
 */

/** The event loop iterations that a short statement needs. */
export const TURNS_OF_SHORT = 3;

/**
 * Statements of at least this size take milliseconds to parse and to execute, so each step is
 * scheduled as a long slice.
 */
export const LONG_STATEMENT_BYTES = 16 * 1024;

/** The time budget for work in one event loop iteration. */
const TURN_MS = 4;

interface Waiting {
  readonly wake: () => void;
  readonly turnsAfter: number;
}

/**
 * Long and short slices have separate queues, served alternately, so a short slice waits for at
 * most one long one.
 */
const rows: Record<'short' | 'long', Waiting[]> = { short: [], long: [] };
let isGoingRound = false;
let isTurnOfLong = false;

/** When work began in the current iteration, in monotonic ms. */
let begunAt: number | undefined;

/**
 * Whether the time slice of this event loop iteration is used up, counted from the first call in
 * it. If so, the caller should yield. `now` is monotonic ms.
 */
export function isTurnOver(now: number): boolean {
  if (begunAt === undefined) {
    begunAt = now;
    setImmediate(() => (begunAt = undefined));
  }
  return now - begunAt >= TURN_MS;
}

/**
 * Resolves in a later event loop iteration. After the caller's next slice, no other yielded task is
 * resumed for `iterationsAfter` iterations.
 */
export function nextTurn(turnsAfter = 1): Promise<void> {
  return new Promise((wake) => {
    rows[turnsAfter > 1 ? 'long' : 'short'].push({ wake, turnsAfter });
    if (isGoingRound) return;
    isGoingRound = true;
    setImmediate(wakeOne);
  });
}

function wakeOne(): void {
  const { short, long } = rows;
  isTurnOfLong = short.length === 0 || (!isTurnOfLong && long.length > 0);
  const { wake, turnsAfter } = (isTurnOfLong ? long : short).shift()!;
  wake();
  setImmediate(goRound, turnsAfter);
}

/** Lets `left` iterations pass, then resumes the next task. */
function goRound(left: number): void {
  if (left > 1) setImmediate(goRound, left - 1);
  else if (rows.short.length + rows.long.length > 0) wakeOne();
  else isGoingRound = false;
}
