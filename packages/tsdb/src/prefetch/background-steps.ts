import { Prefetcher, currentPrefetcher, type LoadQueue } from '@tdnode/common';

/** The prefetcher of the running work, if that is background work whose driver can park it. */
export function backgroundPrefetcher(): Prefetcher | undefined {
  const prefetcher = currentPrefetcher();
  return prefetcher?.priority === 'background' ? prefetcher : undefined;
}

/** Wraps the steps of some work, so that its owner is woken after each wait for a disk. */
export type InBackground = <Step, Result>(
  steps: Generator<Step, Result>,
) => BackgroundSteps<Step, Result>;

/**
 * Runs the steps of background work with a prefetcher of their own. After a step that has asked for
 * bytes or for a sync, the work is *parked*, and its driver leaves it alone until it is woken.
 * Without `loads`, the work never parks.
 */
export class BackgroundSteps<Step, Result> {
  readonly #steps: Generator<Step, Result | undefined>;
  readonly #prefetcher: Prefetcher | undefined;
  readonly #onWake: () => void;
  readonly #sleepers: (() => void)[] = [];

  /** `onWake` is called when parked work may go on, or is closed. */
  constructor(
    steps: Generator<Step, Result>,
    loads: LoadQueue | undefined,
    onWake = (): void => {},
  ) {
    this.#steps = steps;
    this.#prefetcher = loads && new Prefetcher(loads, 'background');
    this.#onWake = onWake;
  }

  get isParked(): boolean {
    return this.#prefetcher?.isWaiting === true;
  }

  /** Runs one step. Work that returns or throws needs no `close`. */
  next(): IteratorResult<Step, Result> {
    const prefetcher = this.#prefetcher;
    prefetcher?.enter();
    try {
      return this.nextBlocking();
    } finally {
      prefetcher?.leave();
      if (this.isParked) prefetcher?.whenReady(() => this.#wake());
    }
  }

  /**
   * Like `next`, but the thread waits for the disk. It may be called even while the work is parked.
   */
  nextBlocking(): IteratorResult<Step, Result> {
    let hasEnded = true;
    try {
      const step = this.#steps.next() as IteratorResult<Step, Result>;
      hasEnded = step.done === true;
      return step;
    } finally {
      if (hasEnded) this.#prefetcher?.close();
    }
  }

  /** For a caller that does not mind blocking. */
  [Symbol.iterator](): Iterator<Step, Result> {
    return { next: () => this.nextBlocking() };
  }

  /** Resolves once the work is not parked. */
  unparked(): Promise<void> {
    if (!this.isParked) return Promise.resolve();
    return new Promise((resolve) => this.#sleepers.push(resolve));
  }

  /** Ends the work, and drops the loads that have not started. */
  close(): void {
    const wasParked = this.isParked;
    this.#prefetcher?.close();
    this.#steps.return(undefined);
    // Other work may be queued behind this one.
    if (wasParked) this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#sleepers.splice(0)) resolve();
    this.#onWake();
  }
}
