import type { ScanPart, WindowLimit } from '@tdnode/contracts';
import type { Aggregator } from '../../functions/aggregator.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import type { ScanBlock } from '../../scan.ts';
import type { Groups } from '../rows/groups.ts';

interface GroupBound {
  /** Starts of windows that have a result: all that are needed, and possibly more. */
  readonly starts: number[];
  /** The latest time that is needed, or the earliest if descending. */
  time: number;
}

/** The slots aggregated so far. */
export interface SlotState {
  readonly aggregators: readonly Aggregator[];
  readonly groups: Groups;
}

/**
 * Tracks where the scan of a table may stop if only the first windows of its group are needed
 * (`WindowLimit`).
 *
 * Once that many windows of a group have a result, rows beyond the last of them cannot affect the
 * result. Later windows may remain incomplete and are still sent. That is safe, because this
 * fragment alone sends enough earlier windows for the coordinator's limit to cut them off.
 */
export class WindowBound {
  readonly #state: SlotState;
  readonly #windows: WindowCutter;
  readonly #limit: WindowLimit;
  /** By group. */
  readonly #bounds: GroupBound[] = [];
  /** The number of slots already examined. */
  #seen = 0;

  constructor(state: SlotState, windows: WindowCutter, limit: WindowLimit) {
    this.#state = state;
    this.#windows = windows;
    this.#limit = limit;
  }

  /** The part of the scan's time range that the group still needs. */
  narrow(scan: ScanPart, group: number): ScanPart {
    const time = this.#timeOf(group);
    if (this.#limit.descending) return time <= scan.from ? scan : { ...scan, from: time };
    return time >= scan.to ? scan : { ...scan, to: time };
  }

  /** Whether this block, and so every block read after it, lies beyond the group's bound. */
  isBeyondBound(block: ScanBlock, group: number): boolean {
    const time = this.#timeOf(group);
    return this.#limit.descending ? block.tsLast < time : block.tsFirst > time;
  }

  /**
   * The group's bound. It may be looser than necessary, since the starts are sorted only when
   * enough have accumulated.
   */
  #timeOf(group: number): number {
    this.#collectNewSlots();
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

  #collectNewSlots(): void {
    const { aggregators, groups } = this.#state;
    const { slots, slotGroup, slotWindow } = groups;
    for (; this.#seen < slots; this.#seen++) {
      const slot = this.#seen;
      if (aggregators.some((one) => one.hasResult(slot)))
        this.#boundOf(slotGroup[slot]!).starts.push(slotWindow[slot]!);
    }
  }
}
