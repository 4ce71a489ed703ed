import {
  batchRows,
  isStringType,
  rowBytes,
  type Batch,
  type Claim,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import { grown, grownLength } from '../../functions/aggregator.ts';
import type { Aggregator, RowSlots } from '../../functions/aggregator.ts';
import { ArrayArena } from '../../functions/array-arena.ts';
import { valueOf } from '../../functions/cells.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { scratchInts } from '../../functions/short-arrays.ts';
import { findFunction, partialColumnsOf } from '../../functions/table.ts';
import { ascending } from '../../operators/vectors.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { AggregateMerge, AggregateShape } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { Groups } from '../rows/groups.ts';
import type { GroupedSlots } from '../rows/groups.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { OutputSource } from './output-source.ts';
import type { SlotStates } from '../aggregate/partials.ts';

/** Estimated size of one function's state and result for one slot. */
const STATE_BYTES = 32;
/** Estimated size of one companion value. */
const COMPANION_BYTES = 64;
/** Bytes per slot needed to order the result. */
const ORDER_BYTES = 24;
/** Rows merged, and slots output, between two yield points. */
export const ROWS_PER_STEP = 64;
const SLOTS_PER_STEP = 256;
/** The rows between two yield points if all states are small, and are merged in loops. */
const ROWS_PER_LONG_STEP = 512;

/** The slot of each row of the batch that is being merged. */
let rowSlots: Int32Array = new Int32Array(0);

/**
 * Merges the partial states of aggregate fragments and produces the result rows, ordered by group
 * and then by window unless their order is free.
 */
export class AggregateMerger implements SlotStates {
  readonly #shape: AggregateShape;
  readonly #merge: AggregateMerge;
  readonly groups: Groups;
  readonly aggregators: readonly Aggregator[];
  readonly #partialAt: readonly number[];
  readonly #companionAt: number;
  /** Companion values by origin. Origin -1 has none. */
  readonly #companions: TagValue[][] = [];
  readonly #claim: Claim;
  /** For data-dependent windows: the start and end of each slot. */
  readonly #bounds: { starts: Float64Array; ends: Float64Array } | undefined;
  #grownSlots = 0;
  readonly #rowsPerStep: number;
  readonly #arena = new ArrayArena();

  constructor(merge: AggregateMerge, memory: QueryMemory) {
    const { shape } = merge;
    this.#claim = memory.claim();
    this.#shape = shape;
    this.#merge = merge;
    this.groups = new Groups(shape.groupBy.length);
    const hasBounds = shape.window !== undefined && !isIntervalWindow(shape.window);
    this.#bounds = hasBounds
      ? { starts: new Float64Array(0), ends: new Float64Array(0) }
      : undefined;
    let at = shape.groupBy.length + (hasBounds ? 3 : shape.window === undefined ? 0 : 1);
    const partialAt: number[] = [];
    this.aggregators = shape.functions.map((call) => {
      const definition = findFunction(call.name)!;
      partialAt.push(at);
      at += partialColumnsOf(call);
      return definition.create(call);
    });
    this.#partialAt = partialAt;
    this.#companionAt = at;
    const hasLoops = this.aggregators.every(
      (one) => one.mergeRows !== undefined && one.heldBytes === undefined,
    );
    this.#rowsPerStep = hasLoops ? ROWS_PER_LONG_STEP : ROWS_PER_STEP;
  }

  /**
   * Merges a batch of partial states. At each yield point, yields the number of rows merged since
   * the last one. The caller must then `charge` or `reserve` memory.
   */
  *add(batch: Batch): Generator<number> {
    const states = this.aggregators.map((_, i) =>
      batch.columns.slice(this.#partialAt[i], this.#partialAt[i + 1] ?? this.#companionAt),
    );
    for (let from = 0; from < batch.rows; from += this.#rowsPerStep) {
      const to = Math.min(batch.rows, from + this.#rowsPerStep);
      const rows = this.#arena.record(() => this.#findSlots(batch, from, to));
      if (this.#bounds !== undefined) this.#setBounds(this.#bounds, batch, rows);
      for (let i = 0; i < states.length; i++) this.#mergeStates(i, states[i]!, batch, rows);
      yield to - from;
    }
  }

  /** Claims and returns the memory that the states take. Throws TaosError if it is refused. */
  charge(): number {
    this.#claim.set(this.#slotBytes + this.#heldBytes);
    return this.#claim.bytes;
  }

  /**
   * Claims the memory to merge another batch. Returns false if that is refused, or if the slots
   * would take more than `maxBytes`.
   */
  reserve(maxBytes: number): boolean {
    const bytes = this.groups.bytesToGrow(this.#stateBytes);
    return bytes <= maxBytes && this.#claim.trySet(bytes + this.#heldBytes);
  }

  /** Gives back the memory. The merger must not be used afterwards. */
  release(): void {
    this.#claim.set(0);
  }

  /** Lets the arrays be reused. The results are copies, but partial states must no longer be needed. */
  recycle(): void {
    this.#arena.release();
    for (const aggregator of this.aggregators) aggregator.free?.();
  }

  boundsOf(slot: number): readonly [start: number, end: number] {
    return [this.#bounds!.starts[slot]!, this.#bounds!.ends[slot]!];
  }

  companion(index: number, origin: number): TagValue {
    return this.#companions[origin]?.[index] ?? null;
  }

  get #stateBytes(): number {
    return this.aggregators.length * STATE_BYTES + ORDER_BYTES;
  }

  get #slotBytes(): number {
    return this.groups.byteSize + this.#grownSlots * this.#stateBytes;
  }

  /**
   * The number of rows per result batch. Every string in the result is a key or a retained value,
   * so the sizes of those give an estimate of a row's length.
   */
  #batchRows(columns: readonly PlanColumn[]): number {
    const declared = rowBytes(columns.filter(({ type }) => isStringType(type)));
    if (declared === 0) return batchRows(columns.length);
    const { slots, count, textBytes } = this.groups;
    return batchRows(
      columns.length,
      Math.min(declared, this.#heldBytes / slots + textBytes / count),
    );
  }

  /** Bytes of the values that are retained beyond the fixed state per slot. */
  get #heldBytes(): number {
    let bytes = this.#companions.length * this.#shape.companions.length * COMPANION_BYTES;
    for (const aggregator of this.aggregators) bytes += aggregator.heldBytes?.() ?? 0;
    return bytes;
  }

  /** Returns the slots of the batch's rows `[from, to)`, and creates the missing ones. */
  #findSlots({ columns }: Batch, from: number, to: number): RowSlots {
    const { groupBy, window } = this.#shape;
    const slots = (rowSlots = scratchInts(rowSlots, to));
    this.groups.groupAll(columns.slice(0, groupBy.length), from, to, slots);
    if (window === undefined) this.groups.toOnlySlots(slots, from, to);
    else this.groups.toWindowSlots(slots, asNumbers(columns[groupBy.length]!, from, to), from, to);
    this.#growStates();
    return { slots, from, to };
  }

  #growStates(): void {
    if (this.groups.slots <= this.#grownSlots) return;
    this.#grownSlots = grownLength(this.#grownSlots, this.groups.slots);
    if (this.#slotBytes > this.#claim.bytes) this.#claim.set(this.#slotBytes);
    for (const aggregator of this.aggregators) aggregator.grow(this.#grownSlots);
  }

  #setBounds(
    bounds: { starts: Float64Array; ends: Float64Array },
    { columns }: Batch,
    { slots, from, to }: RowSlots,
  ): void {
    const at = this.#shape.groupBy.length + 1;
    bounds.starts = grown(bounds.starts, this.groups.slots, NaN);
    bounds.ends = grown(bounds.ends, this.groups.slots, NaN);
    for (let row = from; row < to; row++) {
      const slot = slots[row]!;
      // A window that is sent in pieces has the start of its first piece and the end of its last.
      if (Number.isNaN(bounds.starts[slot]))
        bounds.starts[slot] = Number(valueOf(columns[at]!, row) ?? NaN);
      bounds.ends[slot] = Number(valueOf(columns[at + 1]!, row) ?? NaN);
    }
  }

  /** Merges the states of call `i`. */
  #mergeStates(i: number, states: readonly Vector[], batch: Batch, rows: RowSlots): void {
    const aggregator = this.aggregators[i]!;
    const { companions, companionOf } = this.#shape;
    const keepsRows = i === companionOf && companions.length > 0;
    if (!keepsRows && aggregator.mergeRows?.(states, rows) === true) return;
    for (let row = rows.from; row < rows.to; row++) {
      const isTaken = aggregator.merge(rows.slots[row]!, states, row, this.#companions.length);
      if (!isTaken || !keepsRows) continue;
      this.#companions.push(
        companions.map((_, c) => copyOf(valueOf(batch.columns[this.#companionAt + c]!, row))),
      );
    }
  }

  /** Yields the result's batches, and undefined at yield points. */
  *finish(columns: readonly PlanColumn[]): Generator<Batch | undefined> {
    const { groupBy, window } = this.#shape;
    const { outputs, order, dropsEmptyRows, needsInput } = this.#merge;
    // Without keys and windows there is one group, even if it has no rows.
    if (groupBy.length === 0 && window === undefined && !dropsEmptyRows && !needsInput) {
      this.groups.slot(this.groups.group([]), 0);
      this.#growStates();
    }
    const slots = this.groups.slots;
    if (slots === 0) return;
    const isLong = slots > ROWS_PER_STEP;
    this.charge();
    const grouped = order.isFree === true ? undefined : this.groups.grouped();
    if (isLong) yield undefined;
    if (grouped !== undefined) this.#linkWindows(grouped);
    for (const aggregator of this.aggregators) aggregator.settle?.();
    if (isLong) yield undefined;
    const source = new OutputSource(this.aggregators, this.groups, this.#companions, {
      slots,
      companionOf: this.#shape.companionOf,
      window,
      bounds: this.#bounds,
    });
    if (isLong) yield undefined;
    const size = this.#batchRows(columns);
    const lists =
      grouped === undefined ? this.#unorderedRows(size) : this.#orderedRows(grouped, source, size);
    for (const rows of lists)
      yield (
        rows && {
          rows: rows.length,
          columns: outputs.map((output, i) => source.column(output, columns[i]!, rows)),
        }
      );
  }

  /** Yields the result's rows, up to `size` at a time, and undefined at yield points. */
  *#orderedRows(
    grouped: GroupedSlots,
    source: OutputSource,
    size: number,
  ): Generator<Uint32Array | undefined> {
    const { order, dropsEmptyRows } = this.#merge;
    const numbers = order.groups === 'appearance' ? undefined : yield* this.groups.ordered();
    if (order.groups === 'descending') numbers?.reverse();
    const waiting: number[] = [];
    for (let i = 0, visited = 0; i < this.groups.count; i++) {
      const group = numbers?.[i] ?? i;
      const from = grouped.starts[group]!;
      const to = grouped.starts[group + 1]!;
      for (let at = from; at < to; at++) {
        if (++visited % SLOTS_PER_STEP === 0) yield undefined;
        const slot = grouped.slots[order.windowsDescending ? to - 1 - (at - from) : at]!;
        if (Number.isNaN(this.#bounds?.ends[slot])) continue;
        if (!dropsEmptyRows || this.#hasResult(slot)) source.pushRows(slot, order, waiting);
        while (waiting.length >= size) yield new Uint32Array(waiting.splice(0, size));
      }
    }
    if (waiting.length > 0) yield new Uint32Array(waiting);
  }

  /** Like `#orderedRows` for an aggregate whose order is free. Each of its rows is a slot. */
  *#unorderedRows(size: number): Generator<Uint32Array | undefined> {
    const { slots } = this.groups;
    for (let from = 0; from < slots; from += size) {
      const all = ascending(Math.min(size, slots - from), from);
      const rows = this.#merge.dropsEmptyRows ? all.filter((slot) => this.#hasResult(slot)) : all;
      yield rows.length > 0 ? rows : undefined;
    }
  }

  /** Passes each group's windows, in order, to the functions that depend on adjacent windows. */
  #linkWindows({ starts, slots }: GroupedSlots): void {
    const { window } = this.#shape;
    const mayLink = this.aggregators.some((aggregator) => aggregator.link !== undefined);
    if (!mayLink || !isIntervalWindow(window)) return;
    const windows = windowCutter(window);
    const method = linkMethodOf(windows);
    const linked = this.aggregators.filter((aggregator) => aggregator[method] !== undefined);
    const { slotWindow } = this.groups;
    for (let group = 0; group < this.groups.count; group++) {
      const ordered = [...slots.subarray(starts[group], starts[group + 1])];
      for (const aggregator of linked) {
        aggregator[method]?.(ordered, (slot) => [
          slotWindow[slot]!,
          windows.end(slotWindow[slot]!),
        ]);
      }
    }
  }

  #hasResult(slot: number): boolean {
    for (const aggregator of this.aggregators) if (aggregator.hasResult(slot)) return true;
    return false;
  }
}

/** The name of the optional `Aggregator` method that links these windows to their neighbours. */
export function linkMethodOf({ overlaps }: WindowCutter): 'link' | 'linkOverlapping' {
  return overlaps ? 'linkOverlapping' : 'link';
}

function copyOf(value: TagValue): TagValue {
  return value instanceof Uint8Array ? value.slice() : value;
}
