import { withWritesInFlight, type Clock, type WritesInFlight } from '@tdnode/common';

/** Some steps wait for a disk or a replica, while the others are encoded and compared. */
export const STEPS_IN_FLIGHT = 4;
/** A step that takes this long gains nothing by hiding a flush. */
const SLOW_STEP_MS = 50;

/**
 * Runs `work`, which starts the steps of a correction or the pages of an undo. They overlap only
 * once one has proved quick, and while they stay so. A vnode may decode a block for each row of a
 * step, so several steps of scattered rows would keep its engine from all other work for too long.
 */
export function overlapSteps<Result>(
  clock: Clock,
  work: (steps: WritesInFlight) => Promise<Result>,
): Promise<Result> {
  let lastStepMs = Infinity;
  const timed = async (step: () => Promise<void>): Promise<void> => {
    const startedAt = clock.monotonic();
    await step();
    lastStepMs = clock.monotonic() - startedAt;
  };
  return withWritesInFlight(STEPS_IN_FLIGHT, (writes) =>
    work({
      async start(step) {
        if (lastStepMs >= SLOW_STEP_MS) await writes.drain();
        await writes.start(() => timed(step));
      },
      drain: () => writes.drain(),
    }),
  );
}
