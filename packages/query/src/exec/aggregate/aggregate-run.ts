import type { Claim, TagValue } from '@tdnode/common';
import {
  NO_INPUT,
  type AggregateFragment,
  type FunctionCall,
  type GroupKey,
  type RowWindow,
  type ScanPart,
} from '@tdnode/contracts';
import {
  grown,
  grownLength,
  type Aggregator,
  type SlotRanges,
} from '../../functions/aggregator.ts';
import { ArrayArena } from '../../functions/array-arena.ts';
import { NO_DOUBLES, NO_INTS, scratchInts } from '../../functions/short-arrays.ts';
import { findFunction } from '../../functions/table.ts';
import type { SelectedRows } from '../../operators/block-rows.ts';
import type { KeyVector } from '../../operators/key-table.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { ScanBlock, ScanTable } from '../../scan.ts';
import { Groups } from '../rows/groups.ts';
import { nullsOnly } from '../scan/nulls-only.ts';
import { BlockInputs, NO_VECTOR } from './block-inputs.ts';
import { BlockSlots } from './block-slots.ts';
import { CallFeeder } from './call-feeder.ts';
import { Origins } from './origins.ts';
import type { SlotStates } from './partials.ts';
import { RecurringGroups } from './recurring-groups.ts';
import { rowWindows, type RowWindows } from './row-windows.ts';
import { BLOCK_UNITS } from '../host/slice.ts';
import { Stretches } from './stretches.ts';
import { WindowBound } from './window-bound.ts';
import {
  MAX_HELD_BYTES,
  MAX_OWN_SLOTS,
  MAX_RECURRING_SHARE,
  MAX_SPARSE_SLOTS,
  SLOTS_PER_CHECK,
  SPARSE_SLOT_SHARE,
} from '../../tuning/thresholds.ts';

const NO_WINDOW = 0;

/** Estimated size of one function's state for one slot. */
const STATE_BYTES = 24;

/** The cost of looking up a row's group or creating a slot, in slice units. */
const LOOK_UP_UNITS = 40;

/**
 * The state of one running aggregate fragment. A *slot* is one pair of group and window; each
 * function keeps one state per slot.
 *
 * Each block takes the cheapest correct path. If all its rows pass the filter and lie in one window
 * of one group, its statistics are used. Otherwise the selected rows are gathered (`BlockInputs`),
 * given their slots (`Stretches`, `BlockSlots`), and passed to the aggregators (`CallFeeder`).
 */
export class AggregateRun implements SlotStates {
  readonly fragment: AggregateFragment;
  /** The memory charged for this run. The next run of the fragment reuses the claim. */
  readonly claim: Claim;
  readonly calls: readonly FunctionCall[];
  readonly aggregators: readonly Aggregator[];
  readonly colIds: readonly number[];
  readonly nullsOnly: readonly boolean[] | undefined;
  readonly groups: Groups;
  /** Undefined if all windows are needed. */
  readonly bound: WindowBound | undefined;
  /** Whether the calls need only the number of selected rows of a block. */
  readonly countsOnly: boolean;
  /**
   * The end of a table at which all functions find their rows, provided that no filter remains.
   * Undefined if the whole table must be read.
   */
  readonly edge: 'oldest' | 'newest' | undefined;
  readonly origins: Origins;
  /** For data-dependent windows: the times of each slot's first and last row. */
  #starts: Float64Array = NO_DOUBLES;
  #ends: Float64Array = NO_DOUBLES;
  readonly #windows: WindowCutter | undefined;
  /** The cutter of data-dependent windows, per group. */
  readonly #rowWindows: (RowWindows | undefined)[] = [];
  readonly #hasRowWindows: boolean;
  /** Whether rows of one table may fall into several groups. */
  readonly groupsByColumn: boolean;
  /** Undefined unless groups depend on the rows, and each row has one slot. */
  readonly #blockSlots: BlockSlots | undefined;
  /** The group key of the current table. */
  readonly #tableKey: TagValue[] = [];
  #grownSlots = 0;
  #checkedSlots = 0;
  /** The rows that were grouped by their values. */
  #groupedRows = 0;
  /** Set once an earlier run of the fragment has been sent because it was sparse. */
  #recurring: RecurringGroups | undefined;
  #isOutOfMemory = false;
  /** The memory at which the states are sent. */
  readonly #pieceBytes: number;
  /** Bytes of values retained by the aggregators and origins. */
  #heldBytes = 0;
  /** Those bytes as a share of the limit at which the states are sent. */
  #heldShare = 0;
  readonly #inputs = new BlockInputs();
  readonly #stretches = new Stretches();
  readonly #feeder: CallFeeder;
  readonly #arena = new ArrayArena();

  constructor(fragment: AggregateFragment, claim: Claim) {
    this.fragment = fragment;
    this.claim = claim;
    claim.set(0);
    this.#pieceBytes = fragment.pieces?.bytes ?? fragment.memoryBudgetBytes / 8;
    // `ConsecutiveRows` adds the steps of a call as a column of their own.
    this.calls =
      fragment.lookBack === undefined
        ? fragment.functions
        : fragment.functions.map((call, i) =>
            findFunction(call.name)!.consecutive === 'steps'
              ? { ...call, input: fragment.scan.columns.length + i }
              : call,
          );
    this.origins = new Origins(fragment.companions);
    this.groups = new Groups(fragment.groupBy.length);
    this.colIds = fragment.scan.columns.map((column) => column.colId);
    this.nullsOnly = nullsOnly(fragment);
    this.aggregators = fragment.functions.map((call) => findFunction(call.name)!.create(call));
    const { window } = fragment;
    this.#hasRowWindows = window !== undefined && !isIntervalWindow(window);
    this.#windows = isIntervalWindow(window) ? windowCutter(window) : undefined;
    if (fragment.windowLimit !== undefined && this.#windows !== undefined)
      this.bound = new WindowBound(this, this.#windows, fragment.windowLimit);
    this.groupsByColumn = fragment.groupBy.some(({ kind }) => kind === 'column');
    if (this.groupsByColumn && !this.#hasRowWindows && this.#windows?.overlaps !== true)
      this.#blockSlots = new BlockSlots(this.groups, this.#windows);
    this.#feeder = new CallFeeder(this.calls, this.aggregators, this.#inputs, this.origins);
    this.countsOnly =
      !this.groupsByColumn &&
      window === undefined &&
      this.calls.every((call) => call.input === NO_INPUT);
    this.edge = window === undefined && !this.groupsByColumn ? edgeOf(this.calls) : undefined;
  }

  /** Precedes the rows of a table. Returns its `originOf`. */
  startTable(table: ScanTable): number {
    for (const aggregator of this.aggregators) aggregator.startTable?.(table.uid);
    return this.originOf(table);
  }

  /** The origin that identifies a table to companions; 0 if there are no companions. */
  originOf(table: ScanTable): number {
    return this.origins.ofTable(table);
  }

  /**
   * The start and end of a slot's data-dependent window. The end is NaN if the window is excluded
   * from the result.
   */
  boundsOf(slot: number): readonly [start: number, end: number] {
    const { slotGroup, slotWindow } = this.groups;
    const isUnfinished = this.#rowWindows[slotGroup[slot]!]?.unfinished === slotWindow[slot];
    return [this.#starts[slot]!, isUnfinished ? NaN : this.#ends[slot]!];
  }

  /**
   * Whether the partial states should be sent and a new run started; the coordinator merges the
   * pieces. If not, the memory for the next block has been claimed.
   */
  get isFull(): boolean {
    const { slots } = this.groups;
    const isHeavy = this.#heldShare >= 1 || this.#heldBytes >= this.#pieceBytes / 4;
    if ((slots < SLOTS_PER_CHECK.value && !isHeavy) || !this.#canSplit) return false;
    if (isHeavy || (slots >= MAX_OWN_SLOTS.value && this.#hasOwnSlots)) return true;
    if (this.#isSparse) return true;
    if (slots >= this.#checkedSlots + SLOTS_PER_CHECK.value) {
      this.#checkedSlots = slots;
      const bytes = this.groups.bytesToGrow(this.calls.length * STATE_BYTES) + this.#heldBytes;
      this.#isOutOfMemory = bytes > this.#pieceBytes || !this.claim.trySet(bytes);
    }
    return this.#isOutOfMemory;
  }

  get #canSplit(): boolean {
    if (!this.#hasRowWindows) return true;
    const { pieces, lookBack } = this.fragment;
    if (pieces === undefined || lookBack !== undefined) return false;
    // The next run copies the current table's groups, so a split pays only if there are clearly
    // more slots than groups.
    return !this.groupsByColumn || this.groups.slots > 2 * this.groups.count;
  }

  /**
   * Whether nearly every row has made a slot of its own. A larger hash table would then combine few
   * rows, and only outgrow the processor's cache.
   */
  get #isSparse(): boolean {
    const { slots } = this.groups;
    if (this.#blockSlots === undefined || slots < MAX_SPARSE_SLOTS.value) return false;
    // If the groups that were sent keep recurring, the run goes on: the coordinator would have to
    // merge the same groups again and again.
    if ((this.#recurring?.share ?? 0) > MAX_RECURRING_SHARE.value) return false;
    return slots >= SPARSE_SLOT_SHARE.value * this.#groupedRows;
  }

  get #hasOwnSlots(): boolean {
    const { groupBy, pieces, window } = this.fragment;
    if (this.#heldBytes > 0) return true;
    // Ordered states without windows are sorted at the end, so they cannot be sent early.
    if (pieces?.order !== undefined) return window !== undefined;
    return groupBy.some(({ kind }) => kind === 'tbname');
  }

  /**
   * Closes this run, and returns an empty one for the remaining rows. In the middle of a table,
   * `tableGroup` is its `groupOf`, and its open data-dependent windows continue in the new run.
   */
  next(tableGroup?: number): AggregateRun {
    const next = new AggregateRun(this.fragment, this.claim);
    next.#recurring = this.#recurring;
    if (this.#isSparse) {
      next.#recurring?.compare(this.groups);
      next.#recurring ??= new RecurringGroups(this.groups, this.fragment.groupBy);
    }
    for (let group = tableGroup ?? Infinity; group < this.#rowWindows.length; group++) {
      const key = this.fragment.groupBy.map((_, k) => this.groups.key(group, k));
      next.#rowWindows[next.groups.group(key)] = this.#rowWindows[group];
    }
    this.close();
    return next;
  }

  /** Follows the last use of the states, whose memory may then be reused. */
  close(): void {
    this.#arena.release();
    for (const aggregator of this.aggregators) aggregator.free?.();
  }

  companion(index: number, origin: number, time: number): TagValue {
    return this.origins.value(index, origin, time);
  }

  /** Returns the slot of a group and window, growing every aggregator to cover it. */
  slot(group: number, window: number): number {
    const slot = this.groups.slot(group, window);
    if (slot >= this.#grownSlots) this.#grow(slot + 1);
    return slot;
  }

  /**
   * Whether the `count` windows after that of `slot` have the slot numbers that follow it. If they
   * do not exist yet, they are created with those numbers where possible.
   */
  hasNextSlots(slot: number, step: number, count: number): boolean {
    if (this.groups.areConsecutive(slot, step, count)) return true;
    if (!this.groups.appendSlots(slot, step, count)) return false;
    if (this.groups.slots > this.#grownSlots) this.#grow(this.groups.slots);
    return true;
  }

  #grow(slots: number): void {
    this.#grownSlots = grownLength(this.#grownSlots, slots);
    this.#updateClaim();
    this.#arena.record(() => {
      for (const aggregator of this.aggregators) aggregator.grow(this.#grownSlots);
    });
  }

  /** Like `slot`, for a fragment without windows. */
  onlySlot(group: number): number {
    const slot = this.groups.onlySlot(group);
    return slot >= 0 ? slot : this.slot(group, NO_WINDOW);
  }

  /**
   * Updates the memory claim with the values that functions retain. Throws if that exceeds the
   * query's budget.
   */
  updateHeldBytes(): void {
    let bytes = this.origins.heldBytes;
    this.#heldShare = bytes / MAX_HELD_BYTES.value;
    for (const aggregator of this.aggregators) {
      const held = aggregator.heldBytes?.() ?? 0;
      bytes += held;
      this.#heldShare += held / (aggregator.maxHeldBytes?.() ?? MAX_HELD_BYTES.value);
    }
    if (bytes === this.#heldBytes) return;
    this.#heldBytes = bytes;
    this.#updateClaim();
  }

  #updateClaim(): void {
    const states = this.#grownSlots * this.calls.length * STATE_BYTES;
    this.claim.set(Math.max(this.claim.bytes, this.groups.byteSize + states + this.#heldBytes));
  }

  /**
   * The group of a table's rows. Column keys are left NULL, so with such keys it is a placeholder
   * that gets no rows.
   */
  groupOf(table: ScanTable): number {
    const { groupBy } = this.fragment;
    const key = this.#tableKey;
    for (let k = 0; k < groupBy.length; k++) key[k] = valueOfKey(groupBy[k]!, table);
    return this.groups.group(key);
  }

  /**
   * The part of the fragment's time range that must be read from a table, as far as is known
   * beforehand.
   */
  wantedPart(table: ScanTable): ScanPart {
    const { scan } = this.fragment;
    return this.bound === undefined ? scan : this.bound.narrow(scan, this.groupOf(table));
  }

  /** Adds a number of rows without their values. Requires `countsOnly`. */
  addCount(rows: number, group: number): void {
    const slot = this.slot(group, NO_WINDOW);
    const { range } = this.#inputs;
    range.from = 0;
    range.to = rows;
    for (const aggregator of this.aggregators) aggregator.add(slot, NO_VECTOR, range, 0);
  }

  /** Adds the selected rows of a block. Returns the work done, in slice units. */
  addBlock(block: ScanBlock, rows: SelectedRows, group: number, origin: number): number {
    this.#inputs.open(block, rows);
    if (this.origins.keepsRows) this.origins.keep(block, rows);
    else if (rows.isWhole && !this.groupsByColumn && !this.#hasRowWindows) {
      const start = this.#onlyWindow(block);
      if (start !== undefined)
        return BLOCK_UNITS + block.rows * this.#feeder.addWhole(this.slot(group, start), origin);
    }
    const { slots } = this.groups;
    let lookUps = 0;
    if (this.groupsByColumn) lookUps = this.#addByColumn(group, origin);
    else this.#addGroup(group, origin);
    lookUps += this.groups.slots - slots;
    return BLOCK_UNITS + rows.count * (this.calls.length + 1) + lookUps * LOOK_UP_UNITS;
  }

  /**
   * Adds some of a block's selected rows, for groups by a column. Each of the `ranges` has the rows
   * of one table or, without windows, of any tables with the same `groupOf`. That group is passed
   * in `ranges.slots`. Returns the work done, in slice units.
   */
  addRangesByColumn(block: ScanBlock, rows: SelectedRows, ranges: SlotRanges): number {
    this.#inputs.open(block, rows);
    const { range } = this.#inputs;
    let lookUps = 0;
    for (let k = 0; k < ranges.count; k++) {
      range.from = ranges.from[k]!;
      range.to = ranges.to[k]!;
      lookUps += this.#addByColumn(ranges.slots[k]!, 0);
    }
    return ranges.count * BLOCK_UNITS + rows.count * this.calls.length + lookUps * LOOK_UP_UNITS;
  }

  /**
   * The start of the only window that contains the block's rows, or undefined if there are several.
   */
  #onlyWindow(block: ScanBlock): number | undefined {
    const windows = this.#windows;
    if (windows === undefined) return NO_WINDOW;
    if (windows.overlaps) return undefined;
    const start = windows.first(block.tsFirst);
    return block.tsLast < windows.end(start) ? start : undefined;
  }

  /** Cuts the rows of the range, all of one group, into windows. */
  #addGroup(group: number, origin: number): void {
    const windows = this.#windows;
    if (this.#hasRowWindows) return this.#addRowWindows(group, origin);
    if (windows?.overlaps === true) return this.#addOverlapping(windows, group, origin);
    const { range } = this.#inputs;
    if (windows === undefined) this.#stretches.take(range, this.slot(group, NO_WINDOW));
    else this.#stretches.cut(range, windows, this, group);
    this.#feeder.addStretches(this.#stretches, origin);
  }

  #addRowWindows(group: number, origin: number): void {
    const { block, rows, range } = this.#inputs;
    const windows = (this.#rowWindows[group] ??= rowWindows(this.fragment.window as RowWindow));
    windows.cut(block, rows, range, (window, from, to) => {
      if (from >= to) return;
      const slot = this.slot(group, window);
      this.#starts = grown(this.#starts, slot + 1, NaN);
      this.#ends = grown(this.#ends, slot + 1, NaN);
      if (Number.isNaN(this.#starts[slot])) this.#starts[slot] = range.timeAt(from);
      this.#ends[slot] = range.timeAt(to - 1);
      range.from = from;
      range.to = to;
      this.#feeder.addRange(slot, origin);
    });
  }

  #addOverlapping(windows: WindowCutter, group: number, origin: number): void {
    const { range } = this.#inputs;
    const end = range.to;
    let at = range.from;
    let start = windows.first(range.timeAt(at));
    let tailFrom = at;
    while (at < end) {
      range.from = range.firstAt(start, at, end);
      range.to = range.firstAt(windows.end(start), range.from, end);
      const next = windows.next(start);
      at = range.firstAt(next, at, end);
      if (range.to > range.from)
        this.#feeder.addRange(this.slot(group, start), origin, { headTo: at, tailFrom });
      tailFrom = range.to;
      start = next;
      if (at < end && range.timeAt(at) >= windows.end(start)) {
        start = windows.first(range.timeAt(at));
      }
    }
  }

  /** Adds rows whose groups depend on their values. Returns the number of look-ups. */
  #addByColumn(tableGroup: number, origin: number): number {
    const { range } = this.#inputs;
    const keys = this.fragment.groupBy.map((key) => this.#inputs.ofKey(key));
    const blockSlots = this.#blockSlots;
    if (blockSlots === undefined) return this.#addRunsOfGroups(keys, tableGroup, origin);
    this.#groupedRows += range.to - range.from;
    const rows = this.#arena.record(() =>
      blockSlots.find(keys, range, tableGroup, this.#stretches),
    );
    if (this.groups.slots > this.#grownSlots) this.#grow(this.groups.slots);
    if (rows === undefined) this.#feeder.addStretches(this.#stretches, origin);
    else this.#feeder.addRows(rows, origin);
    return blockSlots.lookUps;
  }

  /** For windows that overlap or depend on the rows: cuts each run of one group on its own. */
  #addRunsOfGroups(keys: readonly KeyVector[], tableGroup: number, origin: number): number {
    const { range } = this.#inputs;
    const { from, to } = range;
    const groups = (rowGroups = scratchInts(rowGroups, to));
    this.groups.groupAll(keys, from, to, groups, tableGroup);
    for (let row = from, end = from; row < to; row = end) {
      while (end < to && groups[end] === groups[row]) end++;
      range.from = row;
      range.to = end;
      this.#addGroup(groups[row]!, origin);
    }
    return to - from;
  }
}

/** The group of each row of the block that is being added. */
let rowGroups = NO_INTS;

/** A table's value for a group key; NULL for a column key. */
export function valueOfKey(key: GroupKey, table: ScanTable): TagValue {
  if (key.kind === 'tag') return table.tag(key.colId);
  return key.kind === 'tbname' ? (table.nameBytes?.() ?? encoder.encode(table.name)) : null;
}

function edgeOf(calls: readonly FunctionCall[]): AggregateRun['edge'] {
  if (calls.every(({ name }) => findFunction(name)!.order === 'newest')) return 'newest';
  return calls.every(({ name }) => findFunction(name)!.order === 'oldest') ? 'oldest' : undefined;
}

const encoder = new TextEncoder();
