import {
  batchRows,
  decodeBatch,
  type Batch,
  type Claim,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import { grown, grownInts, grownLength } from '../functions/aggregator.ts';
import type { Aggregator } from '../functions/aggregator.ts';
import { valueOf } from '../functions/cells.ts';
import { findFunction } from '../functions/table.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import type { AggregateMerge, AggregateShape } from '../physical/nodes.ts';
import type { PlanColumn } from '../types/metadata.ts';
import { Groups } from './groups.ts';
import type { GroupedSlots } from './groups.ts';
import type { QueryMemory } from './query-memory.ts';
import { OutputSource } from './output-source.ts';

/** Estimated size of one function's state and result for one slot. */
const STATE_BYTES = 32;
/** Estimated size of one companion value. */
const COMPANION_BYTES = 64;
/** Bytes per slot needed to order the result. */
const ORDER_BYTES = 16;
/** Rows or groups processed between two yield points. */
export const ROWS_PER_STEP = 64;

/** The group of each row of the batch that is being merged. */
let rowGroups: Int32Array = new Int32Array(0);

/**
 * Merges the partial states of aggregate fragments and produces the result rows, ordered by group
 * and then by window.
 */
export class AggregateMerger {
  readonly #shape: AggregateShape;
  readonly #merge: AggregateMerge;
  readonly #groups: Groups;
  readonly #aggregators: readonly Aggregator[];
  readonly #partialAt: readonly number[];
  readonly #companionAt: number;
  /** Companion values by origin. Origin -1 has none. */
  readonly #companions: TagValue[][] = [];
  readonly #memory: QueryMemory;
  readonly #claim: Claim;
  /** For data-dependent windows: the start and end of each slot. */
  readonly #bounds: { starts: Float64Array; ends: Float64Array } | undefined;
  #grownSlots = 0;
  /** Bytes of values retained by the aggregators. */
  #heldBytes = 0;

  constructor(merge: AggregateMerge, memory: QueryMemory) {
    const { shape } = merge;
    this.#memory = memory;
    this.#claim = memory.claim();
    this.#shape = shape;
    this.#merge = merge;
    this.#groups = new Groups(shape.groupBy.length);
    const hasBounds = shape.window !== undefined && !isIntervalWindow(shape.window);
    this.#bounds = hasBounds
      ? { starts: new Float64Array(0), ends: new Float64Array(0) }
      : undefined;
    let at = shape.groupBy.length + (hasBounds ? 3 : shape.window === undefined ? 0 : 1);
    const partialAt: number[] = [];
    this.#aggregators = shape.functions.map((call) => {
      const definition = findFunction(call.name)!;
      partialAt.push(at);
      at += definition.partialColumns;
      return definition.create(call);
    });
    this.#partialAt = partialAt;
    this.#companionAt = at;
  }

  /**
   * Merges one encoded batch of partial states. At each yield point, yields the number of rows
   * merged since the last one.
   */
  *add(bytes: Uint8Array): Generator<number> {
    const batch = decodeBatch(bytes);
    const keys = this.#shape.groupBy.length;
    const states = this.#aggregators.map((_, i) =>
      batch.columns.slice(this.#partialAt[i], this.#partialAt[i + 1] ?? this.#companionAt),
    );
    const starts = batch.columns[keys];
    const windows =
      this.#shape.window !== undefined && starts?.kind === 'f64' ? starts.data : undefined;
    for (let from = 0; from < batch.rows; from += ROWS_PER_STEP) {
      if (from > 0) yield ROWS_PER_STEP;
      this.#addRows(batch, states, windows, from);
    }
    let held = 0;
    for (const aggregator of this.#aggregators) held += aggregator.heldBytes?.() ?? 0;
    if (held !== this.#heldBytes) {
      this.#heldBytes = held;
      this.#updateClaim();
    }
    yield batch.rows % ROWS_PER_STEP || ROWS_PER_STEP;
  }

  #addRows(
    batch: Batch,
    states: readonly Vector[][],
    windows: Float64Array | undefined,
    from: number,
  ): void {
    const to = Math.min(batch.rows, from + ROWS_PER_STEP);
    const groups = (rowGroups = grownInts(rowGroups, to));
    this.#groups.groupAll(batch.columns.slice(0, this.#shape.groupBy.length), from, to, groups);
    for (let row = from; row < to; row++) {
      const slot = this.#slot(groups[row]!, windows?.[row] ?? 0);
      if (this.#bounds !== undefined) this.#setBounds(this.#bounds, batch, slot, row);
      this.#addRow(batch, states, slot, row);
    }
  }

  #setBounds(
    bounds: { starts: Float64Array; ends: Float64Array },
    { columns }: Batch,
    slot: number,
    row: number,
  ): void {
    const at = this.#shape.groupBy.length + 1;
    (bounds.starts = grown(bounds.starts, slot + 1, NaN))[slot] = Number(
      valueOf(columns[at]!, row) ?? NaN,
    );
    (bounds.ends = grown(bounds.ends, slot + 1, NaN))[slot] = Number(
      valueOf(columns[at + 1]!, row) ?? NaN,
    );
  }

  #addRow(batch: Batch, states: readonly Vector[][], slot: number, row: number): void {
    const origin = this.#companions.length;
    for (let i = 0; i < states.length; i++) {
      const isTaken = this.#aggregators[i]!.merge(slot, states[i]!, row, origin);
      if (!isTaken || i !== this.#shape.companionOf) continue;
      this.#companions.push(
        this.#shape.companions.map((_, c) =>
          copyOf(valueOf(batch.columns[this.#companionAt + c]!, row)),
        ),
      );
    }
  }

  #slot(group: number, window: number): number {
    const slot = this.#groups.slot(group, window);
    if (slot >= this.#grownSlots) {
      this.#grownSlots = grownLength(this.#grownSlots, slot + 1);
      this.#updateClaim();
      for (const aggregator of this.#aggregators) aggregator.grow(this.#grownSlots);
    }
    return slot;
  }

  #updateClaim(): void {
    const companions = this.#companions.length * this.#shape.companions.length * COMPANION_BYTES;
    const states = this.#grownSlots * this.#aggregators.length * STATE_BYTES;
    this.#claim.set(this.#groups.byteSize + states + companions + this.#heldBytes);
  }

  /** Yields the result's batches, and undefined at yield points. */
  *finish(columns: readonly PlanColumn[]): Generator<Batch | undefined> {
    const { groupBy, window } = this.#shape;
    // Without keys and windows there is one group, even if it has no rows.
    if (groupBy.length === 0 && window === undefined && !this.#merge.dropsEmptyRows)
      this.#slot(this.#groups.group([]), 0);
    const slots = this.#groups.slots;
    if (slots === 0) return;
    const isLong = slots > ROWS_PER_STEP;
    this.#memory.claim().set(slots * ORDER_BYTES);
    const grouped = this.#groups.grouped();
    if (isLong) yield undefined;
    this.#linkWindows(grouped);
    for (const aggregator of this.#aggregators) aggregator.settle?.();
    if (isLong) yield undefined;
    const source = new OutputSource(this.#aggregators, this.#groups, this.#companions, {
      slots,
      companionOf: this.#shape.companionOf,
      window,
      bounds: this.#bounds,
    });
    if (isLong) yield undefined;
    const { outputs, order } = this.#merge;
    const size = batchRows(columns.length);
    const take = (rows: readonly number[]): Batch => {
      const numbers = Uint32Array.from(rows);
      return {
        rows: rows.length,
        columns: outputs.map((output, i) => source.column(output, columns[i]!, numbers)),
      };
    };
    const numbers = order.groups === 'appearance' ? undefined : yield* this.#groups.ordered();
    if (order.groups === 'descending') numbers?.reverse();
    let waiting: number[] = [];
    for (let i = 0; i < this.#groups.count; i++) {
      if ((i + 1) % ROWS_PER_STEP === 0) yield undefined;
      for (const row of this.#rowsOfGroup(numbers?.[i] ?? i, grouped, source)) {
        if (waiting.push(row) < size) continue;
        yield take(waiting);
        waiting = [];
      }
    }
    if (waiting.length > 0) yield take(waiting);
  }

  /** Passes each group's windows, in order, to the functions that depend on adjacent windows. */
  #linkWindows({ starts, slots }: GroupedSlots): void {
    const { window } = this.#shape;
    const linked = this.#aggregators.filter((aggregator) => aggregator.link !== undefined);
    if (linked.length === 0 || !isIntervalWindow(window)) return;
    const windows = windowCutter(window);
    if (windows.overlaps) return;
    const { slotWindow } = this.#groups;
    for (let group = 0; group < this.#groups.count; group++) {
      const ordered = [...slots.subarray(starts[group], starts[group + 1])];
      for (const aggregator of linked) {
        aggregator.link?.(ordered, (slot) => [slotWindow[slot]!, windows.end(slotWindow[slot]!)]);
      }
    }
  }

  /** A group's rows, ordered by window; the entries of a slot are ordered by time or value. */
  #rowsOfGroup(group: number, { starts, slots }: GroupedSlots, source: OutputSource): number[] {
    const { order, dropsEmptyRows } = this.#merge;
    const [from, to] = [starts[group]!, starts[group + 1]!];
    const rows: number[] = [];
    for (let i = from; i < to; i++) {
      const slot = slots[order.windowsDescending ? to - 1 - (i - from) : i]!;
      if (Number.isNaN(this.#bounds?.ends[slot])) continue;
      if (!dropsEmptyRows || this.#hasResult(slot)) source.pushRows(slot, order, rows);
    }
    return rows;
  }

  #hasResult(slot: number): boolean {
    for (const aggregator of this.#aggregators) if (aggregator.hasResult(slot)) return true;
    return false;
  }
}

function copyOf(value: TagValue): TagValue {
  return value instanceof Uint8Array ? value.slice() : value;
}
