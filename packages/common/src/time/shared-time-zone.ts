import type { TimeZone } from './time-zone.ts';
import { timeZone } from './zone.ts';

/** More than the parameter `timezone` allows. */
const NAME_BYTES = 256;
const COUNTER_BYTES = Int32Array.BYTES_PER_ELEMENT;

/**
 * A time zone that one thread sets and any thread reads. The buffer holds a count of the changes,
 * which is odd during one, and then the name, padded with spaces.
 */
export class SharedTimeZone {
  readonly buffer: SharedArrayBuffer;
  readonly #changes: Int32Array;
  readonly #name: Buffer;
  #zone = timeZone('UTC');
  #seen = 0;

  constructor(buffer = new SharedArrayBuffer(COUNTER_BYTES + NAME_BYTES)) {
    this.buffer = buffer;
    this.#changes = new Int32Array(buffer, 0, 1);
    this.#name = Buffer.from(buffer, COUNTER_BYTES);
  }

  set(name: string): void {
    Atomics.add(this.#changes, 0, 1);
    this.#name.fill(' ').write(name);
    Atomics.add(this.#changes, 0, 1);
  }

  /** Throws TaosError if this runtime does not know the zone. */
  readonly current = (): TimeZone => {
    for (;;) {
      const changes = Atomics.load(this.#changes, 0);
      if (changes === this.#seen) return this.#zone;
      const name = this.#name.toString().trimEnd();
      const isTorn = changes % 2 !== 0 || changes !== Atomics.load(this.#changes, 0);
      if (isTorn) continue;
      this.#zone = timeZone(name);
      this.#seen = changes;
    }
  };
}
