/**
 * Returns the free pages of glibc's heaps to the system. By itself, glibc only shortens a heap from
 * its end, so threads that have ended and buffers that were freed stay resident below any live block.
 */
import { promisify } from 'node:util';
import { errorMessageOf, type Clock, type Logger } from '@tdnode/common';

/** A trim locks each heap in turn, so the next one waits for this multiple of its duration. */
const PAUSE_PER_TRIM = 20;
const MIN_PAUSE_MS = 250;

type Trim = () => Promise<unknown>;

/** Calls `malloc_trim` on a background thread, for a bounded share of the time. */
export class HeapTrimmer {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #load: () => Promise<Trim>;
  #trim: Trim | undefined;
  /** Monotonic ms. Infinite during a trim, and after a failure. */
  #nextAt = -Infinity;

  constructor(clock: Clock, logger: Logger, load = loadMallocTrim) {
    this.#clock = clock;
    this.#logger = logger;
    this.#load = load;
  }

  /** Never rejects. */
  async trimIfDue(): Promise<void> {
    const clock = this.#clock;
    if (clock.monotonic() < this.#nextAt) return;
    this.#nextAt = Infinity;
    try {
      this.#trim ??= await this.#load();
      const began = clock.monotonic();
      await this.#trim();
      const ended = clock.monotonic();
      this.#nextAt = ended + Math.max(MIN_PAUSE_MS, (ended - began) * PAUSE_PER_TRIM);
    } catch (error) {
      // Other C libraries have no such function, so it is not tried again.
      this.#logger.info('DND', `freed memory is left to the allocator: ${errorMessageOf(error)}`);
    }
  }
}

async function loadMallocTrim(): Promise<Trim> {
  const { default: koffi } = await import('koffi');
  const mallocTrim = koffi.load(null).func('int malloc_trim(size_t pad)');
  return promisify((done: (error: Error | null) => void) => mallocTrim.async(0, done));
}
