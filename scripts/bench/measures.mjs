// Times, memory, and their statistics.
import { readFileSync } from 'node:fs';

/** The number below which lies this share of the numbers. */
export function percentile(numbers, share) {
  const index = Math.min(numbers.length - 1, Math.floor(numbers.length * share));
  return numbers.toSorted((a, b) => a - b)[index];
}

export const median = (numbers) => percentile(numbers, 0.5);

export function geometricMean(numbers) {
  return Math.exp(numbers.reduce((sum, number) => sum + Math.log(number), 0) / numbers.length);
}

/** The median of each field over some runs. */
export function medians(runs) {
  const names = Object.keys(runs[0]);
  return Object.fromEntries(names.map((name) => [name, median(runs.map((run) => run[name]))]));
}

export async function secondsOf(work) {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** The CPU time of this process so far, with that of the engines that it has loaded. */
export function ownCpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** The resident memory of a process and its peak so far; 0 once it has ended. Linux only. */
export function memoryOf(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  const mib = (pattern) => Math.round(Number(pattern.exec(status)?.[1] ?? 0) / 1024);
  return { residentMib: mib(/VmRSS:\s*(\d+)/u), peakMib: mib(/VmHWM:\s*(\d+)/u) };
}
