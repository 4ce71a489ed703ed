import type { Cut, Loss, OpenWindow, RowWindow, StoredStarts } from './partition-cut.ts';
import type { WindowRange } from './result-batch.ts';

/** Returns a window as an open one, or undefined if it is due. */
export type OpenTest = (partition: string, window: RowWindow) => OpenWindow | undefined;

/**
 * Decides which of a partition's newly cut windows are stored, and which stored ones may be
 * deleted. `recut.ts` has an example. Pure.
 */
export class PartitionRecut {
  readonly cut: Cut;
  /** The first window that is not due. */
  open: OpenWindow | undefined;
  /**
   * Whether a new window begins before the cut and reaches into it, as can happen after a table has
   * changed its partition. The cut is then abandoned, and must be repeated with a select that
   * begins exactly at its start.
   */
  isStraddled = false;
  /**
   * Whether a new window reaches the cut's end, because another late row has joined it to the
   * stored window there. The select has then seen only a part of it. The rest of the cut is
   * abandoned, and must be repeated with a later end.
   */
  isOverrun = false;
  /** The changed windows that are left out, because a stored one has counted their rows. */
  readonly skipped: number[] = [];
  readonly #starts: StoredStarts;
  readonly #changedFrom: number;
  readonly #asOpen: OpenTest;
  /** The starts of the new windows that are remnants; see `StoredStarts.isRemnant`. */
  readonly #remnants = new Set<number>();
  /** The starts of stored windows that lie within a remnant, and of those within another new window. */
  readonly #joinedToRemnants = new Set<number>();
  readonly #merged = new Set<number>();
  /**
   * For the start of a stored window, the first new start that is being stored between it and the
   * next stored start. The stored window ends there from then on.
   */
  readonly #newEnds = new Map<number, number>();

  constructor(cut: Cut, starts: StoredStarts, changedFrom: number, asOpen: OpenTest) {
    this.cut = cut;
    this.#starts = starts;
    this.#changedFrom = changedFrom;
    this.#asOpen = asOpen;
  }

  /** Takes the next new windows, and returns those that are to be compared with the stored ones. */
  choose<Window extends RowWindow>(windows: readonly Window[], losses: readonly Loss[]): Window[] {
    // If a partition has several tables, two windows can start at the same time. Both would have
    // the same key, so only the later one is stored.
    const byStart = new Map<number, Window>();
    for (const [at, window] of windows.entries()) {
      const { start, end } = window;
      this.isStraddled ||= start < this.cut.from && end > this.cut.from;
      this.isOverrun ||= this.#isInCut(start) && end >= this.cut.end && !this.cut.canShareTimes;
      if (!this.#isInCut(start) || end < this.cut.historyEnd) continue;
      const open = this.#asOpen(this.cut.partition, window);
      if (open !== undefined) {
        this.open ??= { ...open, followsLoss: this.#starts.hasLoss(start, losses) };
        continue;
      }
      const isRemnant = this.#lacksRows(window, windows[at + 1], losses);
      if (isRemnant) this.#remnants.add(start);
      this.#addStartsWithin(window, isRemnant ? this.#joinedToRemnants : this.#merged);
      const repeatsRows = this.#remnants.has(start) && !this.#starts.has(start);
      if (!repeatsRows) byStart.set(start, window);
      else if (end >= this.#changedFrom) this.skipped.push(start);
    }
    for (const start of byStart.keys()) this.#endWindowBefore(start);
    return [...byStart.values()];
  }

  /** Adds the stored starts after a new window's first row, up to its last. */
  #addStartsWithin({ start, end }: RowWindow, found: Set<number>): void {
    const starts = this.#starts;
    for (let stored = starts.after(start); stored <= end; stored = starts.after(stored))
      found.add(stored);
  }

  /**
   * Records that a new window at `start` shortens the stored window before it, which counted as
   * reaching to the next stored start.
   */
  #endWindowBefore(start: number): void {
    const stored = this.#starts.startAt(start);
    if (stored === undefined || stored === start || this.#newEnds.has(stored)) return;
    this.#newEnds.set(stored, start);
  }

  /** Whether a stored window must not be replaced by the new one with the same start. */
  mustKeep(start: number): boolean {
    return this.#remnants.has(start);
  }

  /**
   * Whether this cut may delete the stored window at `start`, for which it has found no new window.
   */
  hasCovered(start: number, losses: readonly Loss[]): boolean {
    // A window with a loss that starts before the change stays, and is not reported as skipped.
    if (start < this.#changedFrom && this.hasLoss(start, losses)) return false;
    // A late row may have joined this window to a remnant. Remnants are not stored, so deleting
    // this result would leave its rows in none.
    if (this.#joinedToRemnants.has(start)) return false;
    return this.#isInCut(start);
  }

  hasLoss(start: number, losses: readonly Loss[]): boolean {
    // A window that was merged into a new one must go despite any loss, or its rows would be
    // counted twice.
    if (this.#merged.has(start)) return false;
    return this.#starts.hasLoss(start, losses, this.#newEnds.get(start));
  }

  /** The times that a stored window may span. */
  reachOf(start: number): WindowRange {
    return { from: start, end: this.#starts.after(start) };
  }

  #lacksRows(window: RowWindow, next: RowWindow | undefined, losses: readonly Loss[]): boolean {
    if (losses.length === 0) return false;
    const isNextDue = next !== undefined && this.#asOpen(this.cut.partition, next) === undefined;
    return this.#starts.isRemnant(window, isNextDue ? next.start : Infinity, losses);
  }

  #isInCut(start: number): boolean {
    return !this.isStraddled && !this.isOverrun && start >= this.cut.from && start < this.cut.end;
  }
}
