import type { Clock, Timer } from '@tdnode/common';

interface Entry {
  /** On the monotonic clock. */
  dueAt: number;
  /** Undefined for a task that runs once. */
  readonly periodMs: number | undefined;
  readonly task: () => void;
}

/** A clock that a test can move. Subclasses decide whether it also moves by itself. */
export abstract class TestClock implements Clock {
  readonly #entries = new Set<Entry>();

  abstract now(): number;
  abstract monotonic(): number;
  /** Moves both readings, without running a timer. */
  protected abstract skip(ms: number): void;

  /** Moves both readings at once, and then runs each timer that has become due, once. */
  advance(ms: number): void {
    this.skip(ms);
    this.runDue();
  }

  /** Runs all periodic tasks once, also those that are not due. */
  runPeriodic(): void {
    this.#run([...this.#entries].filter(({ periodMs }) => periodMs !== undefined));
  }

  after(ms: number, task: () => void): Timer {
    return this.#add({ dueAt: this.monotonic() + ms, periodMs: undefined, task });
  }

  every(ms: number, task: () => void): Timer {
    return this.#add({ dueAt: this.monotonic() + ms, periodMs: ms, task });
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal?.aborted === true) return resolve();
      const done = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', done);
        resolve();
      };
      const timer = this.after(ms, done);
      signal?.addEventListener('abort', done);
    });
  }

  /** When the next timer is due, on the monotonic clock. Infinite if there is none. */
  protected get nextDueAt(): number {
    let first = Infinity;
    for (const { dueAt } of this.#entries) first = Math.min(first, dueAt);
    return first;
  }

  protected runDue(): void {
    if (this.#entries.size === 0) return;
    const now = this.monotonic();
    const due = [...this.#entries].filter(({ dueAt }) => dueAt <= now);
    this.#run(due.sort((a, b) => a.dueAt - b.dueAt));
  }

  #add(entry: Entry): Timer {
    this.#entries.add(entry);
    return { cancel: () => void this.#entries.delete(entry) };
  }

  #run(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (!this.#entries.has(entry)) continue; // an earlier task has cancelled it
      if (entry.periodMs === undefined) this.#entries.delete(entry);
      else entry.dueAt = this.monotonic() + entry.periodMs;
      entry.task();
    }
  }
}
