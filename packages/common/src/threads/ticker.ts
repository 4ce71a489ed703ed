/** The period of a task that has nothing to do but notice new work. */
export const IDLE_TICK_MS = 500;

const idleTasks = new Set<() => void>();
let idleTimer: NodeJS.Timeout | undefined;

function runIdleTasks(): void {
  idleTimer = undefined;
  for (const task of Array.from(idleTasks)) if (idleTasks.delete(task)) task();
}

/**
 * Repeats a task: every `busyMs` while it returns true, and otherwise every `IDLE_TICK_MS`. All idle
 * tasks of a thread share one timer, because waking the thread costs more than they do. Does not
 * keep the process alive.
 */
export class Ticker {
  readonly #busyMs: number;
  readonly #task: () => boolean;
  #busyTimer: NodeJS.Timeout | undefined;
  #isStopped = false;

  /** The first run is after `busyMs`. */
  constructor(busyMs: number, task: () => boolean) {
    this.#busyMs = busyMs;
    this.#task = task;
    this.wake();
  }

  /** Runs the task within `busyMs`, even if it is idle. */
  wake(): void {
    if (this.#isStopped) return;
    idleTasks.delete(this.#run);
    this.#busyTimer ??= setInterval(this.#run, this.#busyMs).unref();
  }

  /** Ends the repetition for good. */
  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#busyTimer);
    idleTasks.delete(this.#run);
  }

  readonly #run = (): void => {
    if (this.#task()) this.wake();
    else if (!this.#isStopped) this.#sleep();
  };

  #sleep(): void {
    clearInterval(this.#busyTimer);
    this.#busyTimer = undefined;
    idleTasks.add(this.#run);
    idleTimer ??= setTimeout(runIdleTasks, IDLE_TICK_MS).unref();
  }
}
