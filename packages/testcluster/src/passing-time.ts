import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import { ManualClock, pause, type TestClock } from '@tdnode/testkit';

/** Shorter than any heartbeat. */
const MIN_STEP_MS = 100;
/** Bounds the real time of a long advance. Its steps are then pauses of all dnodes, which they survive. */
const MAX_STEPS = 300;
/** Lets periodic work pass on its results, as from the mnode to a query, and to one that reads that query's table. */
const FINAL_ROUNDS = 4;

/** Moves the clock of a cluster, and lets its dnodes do all that becomes due. */
export async function passTime(clock: TestClock, ms: number): Promise<void> {
  // A test with a manual clock knows what its server must find, so no work runs on the way.
  const isManual = clock instanceof ManualClock;
  const stepMs = isManual ? ms : Math.max(MIN_STEP_MS, ms / MAX_STEPS);
  // It also has only one dnode, whose work needs no socket.
  const settle = isManual ? untilNothingIsQueued : untilIdle;
  for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
    clock.advance(Math.min(stepMs, leftMs));
    await settle();
  }
  for (let round = 0; round < FINAL_ROUNDS; round++) {
    clock.runPeriodic();
    await settle();
  }
}

/** Resolves once no task waits for the next iteration of the event loop. Unlike `untilIdle`, it does not sleep. */
async function untilNothingIsQueued(): Promise<void> {
  do await setImmediate();
  while (process.getActiveResourcesInfo().includes('Immediate'));
}

/** Resolves once the event loop has had nothing to do. Loopback delivers at once, so no message is then under way. */
async function untilIdle(): Promise<void> {
  const before = performance.eventLoopUtilization().idle;
  do await pause(1);
  while (performance.eventLoopUtilization().idle === before);
}
