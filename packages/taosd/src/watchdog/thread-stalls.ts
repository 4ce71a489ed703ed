import { performance } from 'node:perf_hooks';
import {
  IDLE_TICK_MS,
  Ticker,
  offCpuTimer,
  systemClock,
  threadWatch,
  type ThreadStall,
} from '@tdnode/common';

/** Interval of the timer that detects a blocked event loop; only work that takes longer is noticed. */
const TICK_MS = 20;
/** Event loop utilization above which the work between two idle ticks could look like one stall. */
const BUSY_SHARE = TICK_MS / IDLE_TICK_MS;

/** Reports everything that blocks this thread for long to `onStall`, until the process exits. */
export function watchThreads(onStall: (piece: ThreadStall) => void): void {
  threadWatch.listen(onStall, offCpuTimer());
  let before = performance.eventLoopUtilization();
  // oxlint-disable-next-line no-new -- it starts itself, and is never stopped
  new Ticker(systemClock, TICK_MS, () => {
    threadWatch.idle(systemClock.monotonic());
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization > BUSY_SHARE;
  });
}
