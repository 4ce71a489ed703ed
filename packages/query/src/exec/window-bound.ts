/**
 * Where the reading of a table may stop when only the first windows of its group are wanted (`WindowLimit`).
 *
 * Once so many windows of a group have a result, rows behind the last of them say nothing that the answer shows.
 * Windows behind it stay half read, and are sent all the same: whoever merges has at least as many before them, from
 * this very fragment, and cuts them off.
 */
import type { ScanPart, WindowLimit } from '@tdnode/contracts';
import type { Aggregator } from '../functions/aggregator.ts';
import type { WindowCutter } from '../operators/window-cutter.ts';
import type { ScanBlock } from '../scan.ts';
import type { Groups } from './groups.ts';

interface GroupBound {
  /** Starts of windows with a result: all that are wanted, and some more. */
  readonly starts: number[];
  /** The earliest time that is wanted, or the latest. */
  time: number;
}

/** What is known of the slots so far. */
export interface SlotState {
  readonly aggregators: readonly Aggregator[];
  readonly groups: Groups;
}

/** See the head of this file. */
export class WindowBound {
  readonly #state: SlotState;
  readonly #windows: WindowCutter;
  readonly #limit: WindowLimit;
  /** By group. */
  readonly #bounds: GroupBound[] = [];
  /** Slots that were looked at. */
  #seen = 0;

  constructor(state: SlotState, windows: WindowCutter, limit: WindowLimit) {
    this.#state = state;
    this.#windows = windows;
    this.#limit = limit;
  }

  /** The part of the scan's times that the group still wants. */
  narrow(scan: ScanPart, group: number): ScanPart {
    const time = this.#timeOf(group);
    if (this.#limit.descending) return time <= scan.from ? scan : { ...scan, from: time };
    return time >= scan.to ? scan : { ...scan, to: time };
  }

  /** Whether neither the block nor those read after it hold a row that the group still wants. */
  isBehind(block: ScanBlock, group: number): boolean {
    const time = this.#timeOf(group);
    return this.#limit.descending ? block.tsLast < time : block.tsFirst > time;
  }

  /** A bound may be looser than what is known: sorting waits until it is worth it. */
  #timeOf(group: number): number {
    this.#look();
    const { count, descending } = this.#limit;
    const bound = this.#boundOf(group);
    const { starts } = bound;
    if (starts.length < (Number.isFinite(bound.time) ? 2 * count : count)) return bound.time;
    starts.sort((a, b) => (descending ? b - a : a - b));
    starts.length = count;
    const last = starts[count - 1]!;
    return (bound.time = descending ? last : this.#windows.end(last));
  }

  #boundOf(group: number): GroupBound {
    return (this.#bounds[group] ??= {
      starts: [],
      time: this.#limit.descending ? -Infinity : Infinity,
    });
  }

  #look(): void {
    const { aggregators, groups } = this.#state;
    const { slots, slotGroup, slotWindow } = groups;
    for (; this.#seen < slots; this.#seen++) {
      const slot = this.#seen;
      if (aggregators.some((one) => one.hasResult(slot)))
        this.#boundOf(slotGroup[slot]!).starts.push(slotWindow[slot]!);
    }
  }
}
