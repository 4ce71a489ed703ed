import type { Clock, Timer } from '@tdnode/common';

const SAMPLE_MS = 100;
const WINDOW_MS = 30_000;
/** Shorter delays are usual on a busy host. */
const MIN_STALL_MS = 200;
/** A process that has had this share of a core was delayed by its own work. */
const WORKING_SHARE = 0.2;

interface Stall {
  readonly from: number;
  readonly to: number;
}

/**
 * Measures for how long the host has kept this process from running, as by swapping, a CPU quota or
 * a paused virtual machine. A stall shows as a late timer. Delays by the process's own work do not
 * count, because that work would follow the leaders to any other host.
 */
export class StallMeter {
  readonly #clock: Clock;
  readonly #cpuMs: () => number;
  #stalls: Stall[] = [];
  #last: { readonly at: number; readonly cpuMs: number } | undefined;
  #timer: Timer | undefined;

  constructor(clock: Clock, cpuMs = processCpuMs) {
    this.#clock = clock;
    this.#cpuMs = cpuMs;
  }

  /** Returns the stalled share of the last `WINDOW_MS`. The first call starts the measurement. */
  read(): number {
    this.#timer ??= this.#clock.every(SAMPLE_MS, () => this.#sample());
    this.#sample();
    const start = this.#clock.monotonic() - WINDOW_MS;
    let stalledMs = 0;
    for (const { from, to } of this.#stalls) stalledMs += Math.max(0, to - Math.max(from, start));
    return stalledMs / WINDOW_MS;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #sample(): void {
    const before = this.#last;
    const at = this.#clock.monotonic();
    const cpuMs = this.#cpuMs();
    this.#last = { at, cpuMs };
    if (before === undefined) return;
    const dueAt = before.at + SAMPLE_MS;
    const hasWorked = cpuMs - before.cpuMs >= WORKING_SHARE * (at - before.at);
    if (at - dueAt < MIN_STALL_MS || hasWorked) return;
    this.#stalls = this.#stalls.filter(({ to }) => to > at - WINDOW_MS);
    this.#stalls.push({ from: dueAt, to: at });
  }
}

function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
