import type { Clock, Timer } from '@tdnode/common';

/** One server's view of the cluster's clock. Its timers end with it, as they would with a process. */
export class DnodeClock implements Clock {
  readonly #clock: Clock;
  readonly #aheadMs: () => number;
  readonly #timers = new Set<Timer>();
  #hasEnded = false;
  /** While the server is paused: the tasks that have become due. */
  #overdue: Set<() => void> | undefined;

  /** `aheadMs` returns the error of the host's wall clock. */
  constructor(clock: Clock, aheadMs: () => number) {
    this.#clock = clock;
    this.#aheadMs = aheadMs;
  }

  now(): number {
    return this.#clock.now() + this.#aheadMs();
  }

  monotonic(): number {
    return this.#clock.monotonic();
  }

  after(ms: number, task: () => void): Timer {
    const run = (): void => {
      timer.cancel();
      task();
    };
    const timer = this.#own(
      this.#clock.after(ms, () => this.#runUnlessPaused(run)),
      run,
    );
    return timer;
  }

  every(ms: number, task: () => void): Timer {
    const run = (): void => task();
    return this.#own(
      this.#clock.every(ms, () => this.#runUnlessPaused(run)),
      run,
    );
  }

  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    await this.#clock.sleep(ms, signal);
    if (this.#overdue !== undefined)
      await new Promise<void>((resume) => this.#overdue!.add(resume));
    // A loop that retries must not outlive its server.
    if (this.#hasEnded) await new Promise(() => {});
  }

  /** No timer runs and no sleep ends until `resume`. */
  pause(): void {
    this.#overdue ??= new Set();
  }

  resume(): void {
    // It stays in place meanwhile, so that a task can still cancel a later one.
    for (const task of this.#overdue ?? []) task();
    this.#overdue = undefined;
  }

  /** No timer runs and no sleep ends after this. */
  end(): void {
    this.#hasEnded = true;
    for (const timer of this.#timers) timer.cancel();
  }

  #runUnlessPaused(task: () => void): void {
    if (this.#overdue === undefined) task();
    else this.#overdue.add(task);
  }

  #own(timer: Timer, task: () => void): Timer {
    if (this.#hasEnded) timer.cancel();
    else this.#timers.add(timer);
    return {
      cancel: () => {
        timer.cancel();
        this.#timers.delete(timer);
        this.#overdue?.delete(task);
      },
    };
  }
}
