import type { Vector } from '@tdnode/common';
import type { ScanBlock } from '../../scan.ts';
import type { RollupStates, StateWindow } from './rollup-states.ts';

/** A block of one table's stored states, and the row up to which they have been read. */
export class StateBlock {
  /** Tells it from the other blocks of its table. */
  readonly position: number;
  /** For each call of the fragment. */
  readonly partials: readonly Vector[][];
  row = 0;
  readonly #block: ScanBlock;
  readonly #source: RollupStates;
  readonly #starts: Float64Array;
  readonly #inexact: Uint8Array | undefined;
  readonly #overflows: Uint8Array | undefined;
  #withValues: Uint8Array | undefined;

  constructor(block: ScanBlock, source: RollupStates, position: number) {
    this.position = position;
    this.#block = block;
    this.partials = source.partialsOf(block);
    this.#source = source;
    this.#starts = block.ts();
    this.#inexact = source.inexactIn(block);
    this.#overflows = source.overflowsIn(block);
  }

  /** Whether the current state has a value for some call. */
  get hasValue(): boolean {
    this.#withValues ??= this.#source.withValues(this.#block);
    return this.#withValues[this.row] === 1;
  }

  /** Moves to the next usable state within a range, and returns its window. Undefined if the block has none. */
  seek(from: number, to: number): StateWindow | undefined {
    for (; this.row < this.#block.rows; this.row++) {
      const start = this.#starts[this.row]!;
      if (start < from || this.#inexact?.[this.row] === 1) continue;
      const window = this.#source.windowAt(start);
      if (window.last > to) return undefined;
      if (window.targets.length === 0) continue;
      if (this.#overflows?.[this.row] !== 1) return window;
      // The stored sum has overflowed, but the total with other windows may fit, so finer data is
      // used.
      this.#source.requireFinerData(window);
    }
    return undefined;
  }
}
