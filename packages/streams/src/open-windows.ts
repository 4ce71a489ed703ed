/** The changes to intervals that are still open, for `trigger at_once` and `max_delay`. Pure. */
import type { TimeSpan } from '@tdnode/contracts';

/**
 * Collects changed times until their results are due. This state is not persisted, so after a start
 * all times count as changed.
 */
export class OpenWindows {
  readonly #waitMs: number;
  #changed: TimeSpan | undefined = { from: -Infinity, to: Infinity };
  /** Monotonic ms. */
  #dueAt = -Infinity;

  /** `waitMs` is how long a change may wait after it was added. */
  constructor(waitMs: number) {
    this.#waitMs = waitMs;
  }

  /** Adds those of these spans that reach `firstOpen`, the start of the first open window. */
  add(spans: readonly TimeSpan[], firstOpen: number, now: number): void {
    for (const { from, to } of spans) {
      if (to < firstOpen) continue;
      if (this.#changed === undefined) this.#dueAt = now + this.#waitMs;
      const known = this.#changed ?? { from, to };
      this.#changed = { from: Math.min(from, known.from), to: Math.max(to, known.to) };
    }
  }

  /** A span that encloses all changes, if the oldest is due. */
  due(now: number): TimeSpan | undefined {
    return now >= this.#dueAt ? this.#changed : undefined;
  }

  /** Forgets the changes, once their windows are in a backlog. */
  clear(): void {
    this.#changed = undefined;
  }
}
