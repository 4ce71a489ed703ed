import type { BackgroundSteps } from '@tdnode/tsdb';

/** What a vnode had when a verification began. */
export interface VerificationStart {
  /** Monotonic ms. */
  readonly at: number;
  readonly version: number;
  readonly fileBytes: number;
}

/**
 * One pass over a vnode's files that an operation waits for. Unlike the scrub, it has no rate limit.
 * Files that appear meanwhile are not read: flushes write them from memory, and compactions and
 * repairs from blocks whose checksums they check.
 */
export class Verification {
  readonly start: VerificationStart;
  readonly #steps: BackgroundSteps<number, void>;
  #state: 'reading' | 'read' | 'failed' = 'reading';
  #readBytes = 0;

  /** `steps` yields the number of bytes that each step has read. */
  constructor(start: VerificationStart, steps: BackgroundSteps<number, void>) {
    this.start = start;
    this.#steps = steps;
  }

  get state(): 'reading' | 'read' | 'failed' {
    return this.#state;
  }

  get percent(): number {
    if (this.#state === 'read') return 100;
    return Math.min(99, Math.floor((100 * this.#readBytes) / Math.max(1, this.start.fileBytes)));
  }

  /** Does one step; returns false if none is left, or the pass is parked. Throws on I/O errors. */
  step(): boolean {
    if (this.#state !== 'reading' || this.#steps.isParked) return false;
    try {
      const step = this.#steps.next();
      if (step.done === true) this.#state = 'read';
      else this.#readBytes += step.value;
      return true;
    } catch (error) {
      // A generator that has thrown would next say that it is done.
      this.#state = 'failed';
      throw error;
    }
  }

  cancel(): void {
    this.#steps.close();
  }
}
