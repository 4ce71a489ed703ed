/**
 * The background scrub of one vnode: repeatedly verifies its files, rate-limited by a byte budget.
 */
import type { Clock } from '@tdnode/common';
import type { BackgroundSteps } from '@tdnode/tsdb';

/** Pause before the first pass and between passes. */
const REST_MS = 30_000;
/** Opening and reading a small file costs about as much as reading this many bytes. */
const STEP_BYTES_MIN = 16 * 1024;

/**
 * Paces a verification. `begin` starts a pass over all files, whose steps yield the number
 * of bytes read in each step.
 */
export class Scrub {
  readonly #clock: Clock;
  readonly #begin: () => BackgroundSteps<number, void>;
  #pass: BackgroundSteps<number, void> | undefined;
  #dueAt: number;
  /** Bytes that may still be read; negative after a step that read more. */
  #credit = 0;

  constructor(clock: Clock, begin: () => BackgroundSteps<number, void>) {
    this.#clock = clock;
    this.#begin = begin;
    this.#dueAt = clock.monotonic() + REST_MS;
  }

  /** Whether a pass is running or should start. */
  get isDue(): boolean {
    return this.#clock.monotonic() >= this.#dueAt;
  }

  /** Grants a byte budget. Unused budget does not accumulate. */
  grant(bytes: number): void {
    this.#credit = Math.min(this.#credit, 0) + bytes;
  }

  /** Does one step if the credit and the disk allow it; returns whether it did. A step that throws ends the pass. */
  step(): boolean {
    if (this.#credit <= 0 || this.#pass?.isParked === true) return false;
    const pass = this.#pass ?? this.#begin();
    const credit = this.#credit;
    const dueAt = this.#dueAt;
    this.#rest();
    const step = pass.next();
    if (step.done === true) return true;
    this.#pass = pass;
    this.#dueAt = dueAt;
    // A step that only requests bytes is not charged the minimum, since the next step reads them.
    this.#credit = credit - (pass.isParked ? step.value : Math.max(step.value, STEP_BYTES_MIN));
    return true;
  }

  /** Ends the current pass; the next one begins after the usual pause. */
  stop(): void {
    this.#pass?.close();
    this.#rest();
  }

  #rest(): void {
    this.#pass = undefined;
    this.#credit = 0;
    this.#dueAt = this.#clock.monotonic() + REST_MS;
  }
}

/** Divides one interval's bytes evenly among the scrubs that are due. */
export function shareScrubBytes(scrubs: readonly Scrub[], bytes: number): void {
  const due = scrubs.filter(({ isDue }) => isDue);
  for (const scrub of due) scrub.grant(bytes / due.length);
}
