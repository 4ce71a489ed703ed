/**
 * Cooperative scheduling of long work on the event loop. Tasks that yield are resumed one per
 * iteration, in order within each of two queues, so I/O waits for at most one time slice.
 *
 * A short SQL statement needs several iterations: it arrives, waits for a disk or another thread,
 * and is answered. Before a slice of more than a few ms, a task therefore calls
 * `yieldToEventLoop(SHORT_STATEMENT_ITERATIONS)`, so that such a statement can finish between that
 * slice and the next task's.
 */

/** The event loop iterations that a short statement needs. */
export const SHORT_STATEMENT_ITERATIONS = 3;

/**
 * Statements of at least this size take milliseconds to parse and to execute, so parsing and
 * execution each run as a long slice (`iterationsAfter` > 1).
 */
export const LONG_STATEMENT_BYTES = 16 * 1024;

/** The time budget for work in one event loop iteration. */
const TIME_SLICE_MS = 4;

interface YieldedTask {
  readonly wake: () => void;
  readonly iterationsAfter: number;
}

/**
 * Long and short slices have separate queues, served alternately, so a short slice waits for at
 * most one long one.
 */
const queues: Record<'short' | 'long', YieldedTask[]> = { short: [], long: [] };
let isScheduling = false;
let wasLastSliceLong = false;

/** When work began in the current iteration, in monotonic ms. */
let begunAt: number | undefined;

/**
 * Whether the time slice of this event loop iteration is used up, counted from the first call in
 * it. If so, the caller should yield. `now` is monotonic ms.
 */
export function isTimeSliceOver(now: number): boolean {
  if (begunAt === undefined) {
    begunAt = now;
    setImmediate(() => (begunAt = undefined));
  }
  return now - begunAt >= TIME_SLICE_MS;
}

/**
 * Resolves in a later event loop iteration, when it is the caller's turn. Once the caller has
 * resumed, the next waiting task resumes `iterationsAfter` iterations later (1 means in the next
 * iteration). A value above 1 puts the caller in the queue of long slices.
 */
export function yieldToEventLoop(iterationsAfter = 1): Promise<void> {
  return new Promise((wake) => {
    queues[iterationsAfter > 1 ? 'long' : 'short'].push({ wake, iterationsAfter });
    if (isScheduling) return;
    isScheduling = true;
    setImmediate(wakeOne);
  });
}

function wakeOne(): void {
  const { short, long } = queues;
  wasLastSliceLong = short.length === 0 || (!wasLastSliceLong && long.length > 0);
  const { wake, iterationsAfter } = (wasLastSliceLong ? long : short).shift()!;
  wake();
  setImmediate(skipIterations, iterationsAfter);
}

/** Lets `left` iterations pass, then resumes the next task. */
function skipIterations(left: number): void {
  if (left > 1) setImmediate(skipIterations, left - 1);
  else if (queues.short.length + queues.long.length > 0) wakeOne();
  else isScheduling = false;
}
