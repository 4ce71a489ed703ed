import type { Clock } from '../clock/clock.ts';
import { isTimeSliceOver, yieldToEventLoop } from './time-slices.ts';

/** Long work as a generator that yields after each time slice, and returns its result. */
export type Steps<Result> = Generator<void, Result>;

/** Runs all steps without a pause. */
export function runSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/**
 * Runs the first step at once, and each later one in its own iteration of the event loop. With a
 * clock, short steps share an iteration until its time slice is over.
 */
export async function runInSlices<Result>(steps: Steps<Result>, clock?: Clock): Promise<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (clock === undefined || isTimeSliceOver(clock.monotonic())) await yieldToEventLoop();
  }
}
