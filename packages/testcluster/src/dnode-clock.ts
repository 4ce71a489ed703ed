import type { Clock, Timer } from '@tdnode/common';

/** One server's view of the cluster's clock. Its timers end with it, as they would with a process. */
export class DnodeClock implements Clock {
  readonly #clock: Clock;
  readonly #timers = new Set<Timer>();
  #hasEnded = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now();
  }

  monotonic(): number {
    return this.#clock.monotonic();
  }

  after(ms: number, task: () => void): Timer {
    const timer = this.#own(
      this.#clock.after(ms, () => {
        timer.cancel();
        task();
      }),
    );
    return timer;
  }

  every(ms: number, task: () => void): Timer {
    return this.#own(this.#clock.every(ms, task));
  }

  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    await this.#clock.sleep(ms, signal);
    // A loop that retries must not outlive its server.
    if (this.#hasEnded) await new Promise(() => {});
  }

  /** No timer runs and no sleep ends after this. */
  end(): void {
    this.#hasEnded = true;
    for (const timer of this.#timers) timer.cancel();
  }

  #own(timer: Timer): Timer {
    if (this.#hasEnded) timer.cancel();
    else this.#timers.add(timer);
    return {
      cancel: () => {
        timer.cancel();
        this.#timers.delete(timer);
      },
    };
  }
}
