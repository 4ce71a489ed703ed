import { BoundedCache, type Clock } from '@tdnode/common';
import { OPEN_LOAD_MS } from '@tdnode/contracts';

const STATES_MAX = 200_000;

/**
 * The states of a rollup that a load of old rows may still be filling. The state of a window that has
 * lost rows is normally final. But one of these *open* states is replaced by a state with more rows.
 * A key names a table and a window.
 */
export class OpenStates {
  readonly #clock: Clock;
  /** The monotonic time until which each is open. */
  readonly #openUntil = new BoundedCache<string, number>(STATES_MAX);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isOpen(key: string): boolean {
    return this.#clock.monotonic() < (this.#openUntil.get(key) ?? -Infinity);
  }

  /** For a state that is first stored when its window has lost rows already, so that all its rows came late. */
  open(key: string): void {
    this.#openUntil.set(key, Infinity);
  }

  /** For a state that late rows have changed. A cut of `max_size` spares its rows for as long. */
  openDuringLoad(key: string): void {
    const until = this.#clock.monotonic() + OPEN_LOAD_MS;
    this.#openUntil.set(key, Math.max(until, this.#openUntil.get(key) ?? until));
  }
}
