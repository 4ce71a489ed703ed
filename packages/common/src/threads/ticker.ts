import type { Clock, Timer } from '../clock/clock.ts';

/** The period of a task that has nothing to do but notice new work. */
export const IDLE_TICK_MS = 500;

/** The idle tasks of one clock, and the timer that they share. */
class IdleTasks {
  static readonly #byClock = new WeakMap<Clock, IdleTasks>();
  readonly #clock: Clock;
  readonly #tasks = new Set<() => void>();
  #timer: Timer | undefined;

  static of(clock: Clock): IdleTasks {
    return IdleTasks.#byClock.getOrInsertComputed(clock, () => new IdleTasks(clock));
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `task` once, at the next tick. */
  add(task: () => void): void {
    this.#tasks.add(task);
    this.#timer ??= this.#clock.every(IDLE_TICK_MS, () => this.#run());
  }

  delete(task: () => void): void {
    this.#tasks.delete(task);
  }

  #run(): void {
    for (const task of Array.from(this.#tasks)) if (this.#tasks.delete(task)) task();
    if (this.#tasks.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/**
 * Repeats a task: every `busyMs` while it returns true, and otherwise every `IDLE_TICK_MS`. All idle
 * tasks of a thread share one timer, because waking the thread costs more than they do. Does not
 * keep the process alive.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #idle: IdleTasks;
  readonly #busyMs: number;
  readonly #task: () => boolean;
  #busyTimer: Timer | undefined;
  #isStopped = false;

  /** The first run is after `busyMs`. */
  constructor(clock: Clock, busyMs: number, task: () => boolean) {
    this.#clock = clock;
    this.#idle = IdleTasks.of(clock);
    this.#busyMs = busyMs;
    this.#task = task;
    this.wake();
  }

  /** Runs the task within `busyMs`, even if it is idle. */
  wake(): void {
    if (this.#isStopped) return;
    this.#idle.delete(this.#run);
    this.#busyTimer ??= this.#clock.every(this.#busyMs, this.#run);
  }

  /** Ends the repetition for good. */
  stop(): void {
    this.#isStopped = true;
    this.#busyTimer?.cancel();
    this.#idle.delete(this.#run);
  }

  readonly #run = (): void => {
    if (this.#task()) this.wake();
    else if (!this.#isStopped) this.#sleep();
  };

  #sleep(): void {
    this.#busyTimer?.cancel();
    this.#busyTimer = undefined;
    this.#idle.add(this.#run);
  }
}
