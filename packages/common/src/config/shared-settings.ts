import type { TimeZone } from '../time/time-zone.ts';
import { timeZone } from '../time/zone.ts';
import type { Config } from './parameters.ts';

const NAMES = [
  'timezone',
  'compatibleWith',
  'sqlDialect',
  'restfulDialect',
  'restfulRowLimit',
  'restfulDriverRowLimit',
  'keepColumnName',
  'driverDialect',
  'defaultPasswordFrom',
  'unset',
] as const;

/** The parameters that requests read, and that can change while the server runs. */
export type RequestConfig = Pick<Config, (typeof NAMES)[number]>;

/** More than those parameters allow. */
const TEXT_BYTES = 2048;
const COUNTER_BYTES = Int32Array.BYTES_PER_ELEMENT;

/**
 * Settings that one thread sets and any thread reads. The buffer holds a count of the changes,
 * which is odd during one, and then the values as JSON, padded with spaces.
 */
export class SharedSettings {
  readonly buffer: SharedArrayBuffer;
  readonly #changes: Int32Array;
  readonly #text: Buffer;
  #values: RequestConfig | undefined;
  #zone: TimeZone | undefined;
  #seen = 0;

  constructor(buffer = new SharedArrayBuffer(COUNTER_BYTES + TEXT_BYTES)) {
    this.buffer = buffer;
    this.#changes = new Int32Array(buffer, 0, 1);
    this.#text = Buffer.from(buffer, COUNTER_BYTES);
  }

  set(config: RequestConfig): void {
    Atomics.add(this.#changes, 0, 1);
    this.#text.fill(' ').write(JSON.stringify(config, [...NAMES]));
    Atomics.add(this.#changes, 0, 1);
  }

  /** Returns the same object until the next `set`, which must have been called before. */
  readonly current = (): RequestConfig => {
    for (;;) {
      const changes = Atomics.load(this.#changes, 0);
      if (changes === this.#seen && this.#values !== undefined) return this.#values;
      const text = this.#text.toString();
      const isTorn = changes % 2 !== 0 || changes !== Atomics.load(this.#changes, 0);
      if (isTorn) continue;
      this.#values = JSON.parse(text) as RequestConfig;
      this.#zone = undefined;
      this.#seen = changes;
    }
  };

  /** Throws TaosError if this runtime does not know the zone. */
  readonly zone = (): TimeZone => {
    const { timezone } = this.current();
    return (this.#zone ??= timeZone(timezone));
  };
}
