import type { TagValue, Vector } from '@tdnode/common';
import type { Window } from '@tdnode/contracts';
import type { Aggregator } from '../../functions/aggregator.ts';
import { valueOf } from '../../functions/cells.ts';
import { ColumnBuilder } from '../../column-builder.ts';
import { takeRows } from '../../operators/vectors.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { AggregateOutput } from '../../physical/nodes.ts';
import type { AggregateOrder, PlanColumn } from '../../types/metadata.ts';
import type { Groups } from '../rows/groups.ts';
import { compareKeys } from '../../sort/row-order.ts';
import { NULL_TIME } from '../rows/time-order.ts';

/** The starts and ends of data-dependent windows, by slot. */
interface Bounds {
  readonly starts: Float64Array;
  readonly ends: Float64Array;
}

const BY_TIME: AggregateOrder['entries'] = [{ by: 'time', descending: false }];

/**
 * The result columns of an aggregate, by row number. A row is a slot or, if a function has several
 * entries per slot, an entry.
 */
export class OutputSource {
  readonly #results: readonly Vector[];
  readonly #groups: Groups;
  readonly #companions: readonly TagValue[][];
  readonly #windows: WindowCutter | undefined;
  readonly #bounds: Bounds | undefined;
  readonly #times: Float64Array | undefined;
  readonly #origins: Int32Array | undefined;
  /** The slot of each entry, if rows are entries. */
  readonly #entrySlots: Uint32Array | undefined;
  /** First entry of each slot. */
  readonly #firstEntry: Uint32Array | undefined;

  constructor(
    aggregators: readonly Aggregator[],
    groups: Groups,
    companions: readonly TagValue[][],
    sizes: {
      readonly slots: number;
      readonly companionOf: number;
      readonly window: Window | undefined;
      readonly bounds: Bounds | undefined;
    },
  ) {
    const { slots, window } = sizes;
    if (isIntervalWindow(window)) this.#windows = windowCutter(window);
    this.#bounds = sizes.bounds;
    this.#results = aggregators.map((aggregator) => aggregator.result(slots));
    this.#groups = groups;
    this.#companions = companions;
    const selector = sizes.companionOf < 0 ? undefined : aggregators[sizes.companionOf];
    this.#times = selector?.times?.(slots);
    this.#origins = selector?.origins?.(slots);
    this.#entrySlots = aggregators[0]!.entrySlots?.(slots);
    if (this.#entrySlots !== undefined) {
      this.#firstEntry = new Uint32Array(slots + 1);
      for (const slot of this.#entrySlots) this.#firstEntry[slot + 1]!++;
      for (let slot = 0; slot < slots; slot++)
        this.#firstEntry[slot + 1]! += this.#firstEntry[slot]!;
    }
  }

  /** Appends the rows of a slot: the slot itself, or its entries in order. */
  pushRows(slot: number, order: AggregateOrder, into: number[]): void {
    if (this.#firstEntry === undefined) {
      into.push(slot);
      return;
    }
    const rows: number[] = [];
    for (let i = this.#firstEntry[slot]!; i < this.#firstEntry[slot + 1]!; i++) rows.push(i);
    const times = this.#times;
    const values = this.#results[0]!;
    const keys = order.entries.length > 0 ? order.entries : BY_TIME;
    if (times !== undefined)
      rows.sort((a, b) => {
        for (let i = 0; i < keys.length; i++) {
          const { by, descending } = keys[i]!;
          const difference =
            by === 'time'
              ? times[a]! - times[b]!
              : compareKeys(valueOf(values, a), valueOf(values, b));
          if (difference !== 0) return descending ? -difference : difference;
        }
        return 0;
      });
    // A spread could exceed the limit on call arguments.
    for (const row of rows) into.push(row);
  }

  /** The output's values in the listed rows. */
  column(output: AggregateOutput, column: PlanColumn, rows: Uint32Array): Vector {
    if (output.kind === 'function') return takeRows(this.#results[output.index]!, rows);
    if (output.kind === 'group') {
      const { slotGroup } = this.#groups;
      const groups = new Int32Array(rows.length);
      for (let i = 0; i < rows.length; i++) groups[i] = slotGroup[this.#slotOf(rows[i]!)]!;
      return this.#groups.keyVector(groups, output.index, column.type);
    }
    const builder = new ColumnBuilder(rows.length, column.type);
    for (let i = 0; i < rows.length; i++) builder.appendValue(this.#value(output, rows[i]!), 1);
    return builder.finish();
  }

  #slotOf(row: number): number {
    return this.#entrySlots === undefined ? row : this.#entrySlots[row]!;
  }

  #value(output: AggregateOutput, row: number): TagValue {
    const slot = this.#slotOf(row);
    switch (output.kind) {
      case 'function':
        return valueOf(this.#results[output.index]!, row);
      case 'start':
        return (this.#bounds?.starts ?? this.#groups.slotWindow)[slot]!;
      case 'end':
        return this.#windows?.end(this.#groups.slotWindow[slot]!) ?? this.#bounds!.ends[slot]!;
      case 'time':
        return this.#times?.[row] === NULL_TIME ? null : (this.#times?.[row] ?? null);
      case 'group':
        return this.#groups.key(this.#groups.slotGroup[slot]!, output.index);
      case 'companion':
        return this.#companions[this.#origins?.[row] ?? -1]?.[output.index] ?? null;
    }
  }
}
