import type { Vector } from '@tdnode/common';
import { NO_INPUT, type FunctionCall } from '@tdnode/contracts';
import type { Aggregator, RowRange, RowSlots, WindowEnds } from '../../functions/aggregator.ts';
import { NO_DOUBLES, newDoubles } from '../../functions/short-arrays.ts';
import { MIN_SUMMED_ROWS } from '../../tuning/thresholds.ts';
import { ArrangedRows } from './arranged-rows.ts';
import { NO_VECTOR, statsOf, type BlockInputs } from './block-inputs.ts';
import type { Origins } from './origins.ts';
import { Stretches } from './stretches.ts';

/**
 * Passes rows whose slots are known to the aggregators, each in the cheapest form that it takes. The
 * rows are those of `BlockInputs`, and `origin` identifies their table.
 */
export class CallFeeder {
  readonly #calls: readonly FunctionCall[];
  readonly #aggregators: readonly Aggregator[];
  readonly #inputs: BlockInputs;
  readonly #origins: Origins;
  #sums = NO_DOUBLES;
  #arranged: ArrangedRows | undefined;
  #runs: Stretches | undefined;

  constructor(
    calls: readonly FunctionCall[],
    aggregators: readonly Aggregator[],
    inputs: BlockInputs,
    origins: Origins,
  ) {
    this.#calls = calls;
    this.#aggregators = aggregators;
    this.#inputs = inputs;
    this.#origins = origins;
  }

  /** Adds all rows of the block to one slot. Returns how many calls could not use its statistics. */
  addWhole(slot: number, origin: number): number {
    const { block, range } = this.#inputs;
    let decoded = 0;
    for (let i = 0; i < this.#calls.length; i++) {
      const call = this.#calls[i]!;
      const aggregator = this.#aggregators[i]!;
      if (aggregator.addStats(slot, statsOf(call, block), block, origin)) continue;
      decoded++;
      if (aggregator.addCoded !== undefined) {
        const whole = (this.#runs ??= new Stretches());
        whole.take(range, slot);
        if (this.#tryAddCoded(i, whole)) continue;
      }
      aggregator.add(slot, this.#inputs.ofCall(call), range, origin);
    }
    return decoded;
  }

  /** Adds the current range to one slot. With `ends`, that is a window which overlaps others. */
  addRange(slot: number, origin: number, ends?: WindowEnds): void {
    const { range } = this.#inputs;
    for (let i = 0; i < this.#calls.length; i++) {
      const input = this.#inputs.ofCall(this.#calls[i]!);
      this.#add(i, slot, input, range, origin);
      if (ends !== undefined) this.#aggregators[i]!.addEnds?.(slot, input, range, ends);
    }
  }

  addStretches(stretches: Stretches, origin: number): void {
    for (let i = 0; i < this.#calls.length; i++) {
      if (this.#tryAddSums(i, stretches) || this.#tryAddCoded(i, stretches)) continue;
      const input = this.#inputs.ofCall(this.#calls[i]!);
      this.#addEachStretch(i, input, stretches, this.#inputs.range, origin);
    }
  }

  addRows(rows: RowSlots, origin: number): void {
    const { range } = this.#inputs;
    let isArranged = false;
    for (let i = 0; i < this.#calls.length; i++) {
      if (this.#tryAddCoded(i, rows)) continue;
      const call = this.#calls[i]!;
      const input = this.#inputs.ofCall(call);
      if (this.#aggregators[i]!.addRows?.(input, rows) === true) continue;
      if (this.#keepsRowsOf(i)) {
        // `Origins` finds the kept rows by their positions, so the rows must not be reordered.
        const runs = (this.#runs ??= new Stretches());
        runs.cutBySlot(rows);
        this.#addEachStretch(i, input, runs, range, origin);
        continue;
      }
      const arranged = (this.#arranged ??= new ArrangedRows());
      if (!isArranged) arranged.arrange(rows, range);
      isArranged = true;
      const values = call.input === NO_INPUT ? NO_VECTOR : arranged.vector(input);
      this.#addEachStretch(i, values, arranged.stretches, arranged, origin);
    }
  }

  #addEachStretch(
    i: number,
    input: Vector,
    stretches: Stretches,
    range: RowRange,
    origin: number,
  ): void {
    const aggregator = this.#aggregators[i]!;
    if (aggregator.addRanges?.(input, stretches) === true) return;
    const { bounds, slots, count } = stretches;
    const keepsRows = this.#keepsRowsOf(i);
    for (let k = 0; k < count; k++) {
      range.from = bounds[k]!;
      range.to = bounds[k + 1]!;
      if (keepsRows) this.#add(i, slots[k]!, input, range, origin);
      else aggregator.add(slots[k]!, input, range, origin);
    }
  }

  /** A selector identifies its row by origin and time, so rows with equal times get distinct origins. */
  #add(i: number, slot: number, input: Vector, range: RowRange, origin: number): void {
    const aggregator = this.#aggregators[i]!;
    if (!this.#keepsRowsOf(i)) return aggregator.add(slot, input, range, origin);
    const { ts, from, to } = range;
    for (; range.from < to; range.from = range.to) {
      range.to = range.from + 1;
      while (range.to < to && ts[range.to] !== ts[range.to - 1]) range.to++;
      aggregator.add(slot, input, range, this.#origins.ofRows(origin, range.from, range.to));
    }
    range.from = from;
  }

  #keepsRowsOf(i: number): boolean {
    return this.#origins.keepsRows && this.#aggregators[i]!.origins !== undefined;
  }

  /** Returns false unless the function takes a dictionary and the block has one. */
  #tryAddCoded(i: number, rows: RowSlots | Stretches): boolean {
    const aggregator = this.#aggregators[i]!;
    if (aggregator.addCoded === undefined) return false;
    const coded = this.#inputs.codedOfCall(this.#calls[i]!);
    if (coded === undefined) return false;
    aggregator.addCoded(coded, rows instanceof Stretches ? rows.rowSlots() : rows);
    return true;
  }

  /**
   * Passes the sums of the stretches to a function that needs only sums, if the block can compute
   * them. Returns false if the values must be decoded.
   */
  #tryAddSums(i: number, { bounds, slots, count }: Stretches): boolean {
    const { block, rows } = this.#inputs;
    const aggregator = this.#aggregators[i]!;
    const { input } = this.#calls[i]!;
    if (rows.selection !== undefined || input < 0) return false;
    if (aggregator.addSum === undefined || block.sums === undefined) return false;
    if (bounds[count]! - bounds[0]! < MIN_SUMMED_ROWS.value * count) return false;
    if (this.#sums.length < count) this.#sums = newDoubles(slots.length);
    if (!block.sums(input, bounds, count, this.#sums)) return false;
    for (let k = 0; k < count; k++)
      aggregator.addSum(slots[k]!, this.#sums[k]!, bounds[k + 1]! - bounds[k]!);
    return true;
  }
}
