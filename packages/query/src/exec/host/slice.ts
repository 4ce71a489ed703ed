import { isDiskWaitDue, workDone } from '@tdnode/common';

const UNITS_PER_SLICE = 200_000;
const FIRST_UNITS = UNITS_PER_SLICE / 32;
/** The fixed cost of visiting a block, in slice units. */
export const BLOCK_UNITS = 64;
/** The cost of a scan step that returns no rows, such as reading an index page. */
export const STEP_UNITS = 10_000;

/** The work meter's reading at the last `spend` of any slice on this thread. */
let meteredBefore = 0;

/**
 * Cooperative time slicing: a fragment counts its work in units and yields when the slice is used
 * up. A decoded value costs 1 unit and a block aggregated from its statistics 64. What the
 * thread's work meter has counted meanwhile is added.
 *
 * 200,000 units take about a millisecond in code that V8 has optimized, and twenty times as long on
 * a first run. So each fragment starts with short slices, which double up to that size.
 */
export class Slice {
  #units = FIRST_UNITS;
  #left = FIRST_UNITS;

  /** Counts work. Returns true if the slice is used up, which starts a new one, or the fragment must wait for a disk. */
  spend(units: number): boolean {
    const metered = workDone();
    this.#left -= units + metered - meteredBefore;
    meteredBefore = metered;
    if (this.#left > 0) return isDiskWaitDue();
    this.#units = Math.min(UNITS_PER_SLICE, this.#units * 2);
    this.#left = this.#units;
    return true;
  }
}
