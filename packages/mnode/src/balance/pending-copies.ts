import type { Copy } from './input.ts';

/**
 * The copies that the sdb does not list as moves: new vgroups that a job is building, and copies that
 * have ended too recently for the disks' figures to show them.
 */
export class PendingCopies {
  /** Until when each counts, in monotonic ms. */
  readonly #until = new Map<Copy, number>();

  /** Counts a copy until a time, which replaces any earlier one. */
  count(copy: Copy, until = Infinity): void {
    this.#until.set(copy, until);
  }

  at(now: number): Copy[] {
    for (const [copy, until] of this.#until) if (until <= now) this.#until.delete(copy);
    return [...this.#until.keys()];
  }
}
