import type { Cut, Loss, OpenWindow, RowWindow, StoredStarts } from './partition-cut.ts';
import type { WindowRange } from './result-batch.ts';

/** Returns a window as an open one, or undefined if it is due. */
export type OpenTest = (partition: string, window: RowWindow) => OpenWindow | undefined;

/** Decides which of a partition's newly cut windows are stored, and which stored ones may go. Pure. */
export class PartitionRecut {
  readonly cut: Cut;
  /** The first window that is not due. */
  open: OpenWindow | undefined;
  /**
   * A window reaches over the cut's start, as after a table has changed its partition. The cut is
   * then left undone, and needs a select that begins exactly there.
   */
  isStraddled = false;
  /**
   * A window reaches the cut's end, so another late row has joined it to the stored one there. The
   * select has seen only a part of it. The rest of the cut is left undone, and needs a later end.
   */
  isOverrun = false;
  /** The changed windows that are left out, because a stored one has counted their rows. */
  readonly skipped: number[] = [];
  readonly #starts: StoredStarts;
  readonly #changedFrom: number;
  readonly #asOpen: OpenTest;
  /** The starts of the new windows that are only what a loss has left of stored ones. */
  readonly #remnants = new Set<number>();
  /** The starts of stored windows that lie within a remnant, and of those within another new window. */
  readonly #joinedToRemnants = new Set<number>();
  readonly #merged = new Set<number>();
  /** By the start of a stored window, that of the first new one which is stored before the next. */
  readonly #newEnds = new Map<number, number>();

  constructor(cut: Cut, starts: StoredStarts, changedFrom: number, asOpen: OpenTest) {
    this.cut = cut;
    this.#starts = starts;
    this.#changedFrom = changedFrom;
    this.#asOpen = asOpen;
  }

  /** Takes the next new windows, and returns those that are to be compared with the stored ones. */
  choose<Window extends RowWindow>(windows: readonly Window[], losses: readonly Loss[]): Window[] {
    // Merged tables can change their state twice at one time. The later window is the one that lasts.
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

  /** A stored window lasts until the next one, and a new one with this start is about to be stored. */
  #endWindowBefore(start: number): void {
    const stored = this.#starts.startAt(start);
    if (stored === undefined || stored === start || this.#newEnds.has(stored)) return;
    this.#newEnds.set(stored, start);
  }

  /** Whether a stored window must not be replaced by the new one with the same start. */
  mustKeep(start: number): boolean {
    return this.#remnants.has(start);
  }

  /** Whether this cut decides about a stored window that has no successor. */
  hasCovered(start: number, losses: readonly Loss[]): boolean {
    // No change has reached it, so there is nothing to report either.
    if (start < this.#changedFrom && this.hasLoss(start, losses)) return false;
    // A late row may have joined it to a remnant, which is not stored. Its rows would then be in no result.
    if (this.#joinedToRemnants.has(start)) return false;
    return this.#isInCut(start);
  }

  hasLoss(start: number, losses: readonly Loss[]): boolean {
    // A result that stayed beside the one that includes it would count its rows twice.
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
