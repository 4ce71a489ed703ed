/**
 * Measures the time that a thread was idle or waiting for a CPU, which must not be attributed to
 * its work.
 */
import { openSync, readSync } from 'node:fs';
import { performance } from 'node:perf_hooks';

const buffer = Buffer.alloc(64);
const NS_PER_MS = 1e6;

/**
 * Returns a function that reads the thread's total off-CPU time, in ms since the thread started.
 * `offCpuTimer` and the returned function must both be called on the measured thread.
 */
export function offCpuTimer(): () => number {
  const waited = runQueueTimer();
  return () => performance.eventLoopUtilization().idle + waited();
}

/**
 * Returns a function that reads how long this thread has waited for a CPU, in ms. It always returns
 * 0 except on Linux.
 */
function runQueueTimer(): () => number {
  let file: number;
  try {
    file = openSync('/proc/thread-self/schedstat', 'r');
  } catch {
    return () => 0; // not Linux, or a kernel without schedstats
  }
  // "<ns on a CPU> <ns waiting for one> <time slices>"
  return () => {
    const length = readSync(file, buffer, 0, buffer.length, 0);
    return Number(buffer.toString('latin1', 0, length).split(' ')[1]) / NS_PER_MS;
  };
}
