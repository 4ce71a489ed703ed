import { assert } from '@tdnode/common';

/** Counts the users of some memory. The creator is the first. */
export class Holds {
  readonly #free: () => void;
  #count = 1;

  /** `free` is called when the last user has left. */
  constructor(free: () => void) {
    this.#free = free;
  }

  retain(): void {
    assert(this.#count > 0, 'freed memory cannot be held again');
    this.#count++;
  }

  release(): void {
    assert(this.#count > 0, 'each hold is released once');
    if (--this.#count === 0) this.#free();
  }
}
