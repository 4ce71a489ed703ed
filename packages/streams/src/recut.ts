/** One select that cuts the rows of some partitions into windows again, and corrects their results. */
import { assert, ticksPerSecond, timeArithmetic, type Batch } from '@tdnode/common';
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import { storedTime } from '@tdnode/coordinator';
import type { BoundQuery, TimeSlice } from './bound-query.ts';
import { StoredStarts, type Cut, type OpenWindow, type RowWindow } from './partition-cut.ts';
import { windowOf, type Partition, type WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';
import type { StoredRows } from './result-table.ts';
import type { LossesOf, SourceCoverage } from './source-coverage.ts';
import type { Retraction } from './stream-feed.ts';
import { endOfTime, nowOf } from './stream-start.ts';

/** The change for which windows are cut again. */
export interface RecutScope {
  readonly query: BoundQuery;
  readonly slice: TimeSlice;
  readonly coverage: SourceCoverage;
  /** The changed times. */
  readonly changed: WindowRange;
  readonly retractions: readonly Retraction[];
}

/** What a `Recut` has found. */
export interface RecutOutcome {
  readonly failures: TableFailures;
  /** The stored windows that stay, because they include rows that the source has lost. */
  readonly skipped: readonly number[];
  readonly open: ReadonlyMap<string, OpenWindow>;
  /**
   * The cuts that were left undone, because a window reaches over their start, as after a table has
   * changed its partition. Each needs a select that begins exactly there.
   */
  readonly straddled: ReadonlySet<Cut>;
}

interface CutState {
  readonly cut: Cut;
  readonly starts: StoredStarts;
  /** The stored windows that must not be replaced by the new ones with the same start. */
  readonly kept: Set<number>;
}

/** Used once. */
export class Recut {
  readonly #scope: RecutScope;
  readonly #stored: StoredRows;
  readonly #states = new Map<string, CutState>();
  /** Undefined if open windows are stored too. */
  readonly #lastBounds: ReadonlyMap<string, number> | undefined;
  readonly #open = new Map<string, OpenWindow>();
  readonly #straddled = new Set<Cut>();

  /** Throws TaosError, and can then be repeated. */
  static async run(cuts: readonly Cut[], scope: RecutScope): Promise<RecutOutcome> {
    const { query, slice } = scope;
    const { definition, plan, table } = query.parts;
    const partitions = cuts.map(({ partition }) => partition);
    const from = Math.min(...cuts.map((cut) => cut.from));
    // Rows of other tables at the start of the next window may belong to the one before it.
    const end = plan.windows.next(Math.max(...cuts.map((cut) => cut.end)));
    const stored = await table.read({ from, end }, slice.signal, partitions);
    const bounds = plan.rowWindows!.lastBoundOf(from, endOfTime(query.parts));
    const writesOpen = definition.options?.maxDelayMs !== undefined;
    const lastBounds = writesOpen ? undefined : await query.timesOf(bounds, slice, partitions);
    return new Recut(cuts, scope, stored, lastBounds).#rewrite({ from, end });
  }

  private constructor(
    cuts: readonly Cut[],
    scope: RecutScope,
    stored: StoredRows,
    lastBounds: ReadonlyMap<string, number> | undefined,
  ) {
    this.#scope = scope;
    this.#stored = stored;
    this.#lastBounds = lastBounds;
    for (const cut of cuts) {
      const windows = stored.tables.get(scope.query.parts.table.childOf(cut.partition));
      const starts = new StoredStarts(windows?.keys() ?? []);
      this.#states.set(cut.partition, { cut, starts, kept: new Set() });
    }
  }

  async #rewrite(range: WindowRange): Promise<RecutOutcome> {
    const { query, slice, coverage } = this.#scope;
    const { plan, table } = query.parts;
    const failures: TableFailures = new Map();
    const select = query.restricted(plan.selectOf(range.from, range.end), [...this.#states.keys()]);
    this.#stored.isIncomplete = (partition, start) => this.#states.get(partition)!.kept.has(start);
    for await (const batch of query.read(select, slice)) {
      const lossesOf = await coverage.findLosses(range);
      const partitions = query
        .partitionsOf(batch, range)
        .map((partition) => this.#toStore(batch, partition, lossesOf))
        .filter(({ rows }) => rows.length > 0);
      for (const [name, reason] of await table.replace({ batch, partitions }, this.#stored))
        failures.set(name, reason);
    }
    const lossesOf = await coverage.findLosses(range);
    for (const state of this.#states.values())
      if (!this.#straddled.has(state.cut)) await this.#clearStale(state, lossesOf);
    const skipped = [...this.#stored.skipped];
    return { failures, skipped, open: this.#open, straddled: this.#straddled };
  }

  /** Leaves those rows of a partition that are to be compared with the stored ones. */
  #toStore(batch: Batch, partition: Partition, lossesOf: LossesOf): Partition {
    const state = this.#states.get(partition.name);
    if (state === undefined) return { ...partition, rows: [] };
    const losses = lossesOf(partition.name);
    // Merged tables can change their state twice at one time. The later window is the one that lasts.
    const byStart = new Map<number, number>();
    for (const row of partition.rows) {
      const window = { start: windowOf(batch, row), end: endOf(batch, row) };
      if (!this.#isWanted(state.cut, window)) continue;
      if (state.starts.isRemnant(window, losses)) {
        state.kept.add(window.start);
        // It would repeat rows that the stored window around it has counted.
        if (!state.starts.has(window.start)) {
          if (window.end >= this.#scope.changed.from) this.#stored.skipped.add(window.start);
          continue;
        }
      }
      byStart.set(window.start, row);
    }
    return { ...partition, rows: [...byStart.values()] };
  }

  /** Whether a window is within its cut and due. Notes it if it straddles the cut's start, or is open. */
  #isWanted(cut: Cut, window: RowWindow): boolean {
    const { start, end } = window;
    if (start < cut.from && end > cut.from) this.#straddled.add(cut);
    if (this.#straddled.has(cut) || start < cut.from || start >= cut.end) return false;
    if (end < cut.historyEnd) return false;
    const open = this.#asOpen(cut.partition, window);
    if (open === undefined) return true;
    if (!this.#open.has(cut.partition)) this.#open.set(cut.partition, open);
    return false;
  }

  /** Undefined if the window is to be stored. The clock or the partition's own rows may have closed it. */
  #asOpen(partition: string, window: RowWindow): OpenWindow | undefined {
    if (this.#lastBounds === undefined) return undefined;
    const { parts } = this.#scope.query;
    const { kind, gap } = parts.plan.rowWindows!;
    const { precision } = parts.planEnvironment;
    const lastBound = this.#lastBounds.get(partition) ?? -Infinity;
    if (kind === 'state' && window.end >= lastBound) return { ...window, closesAt: undefined };
    const watermarkMs = parts.definition.options?.watermarkMs ?? 0;
    const wait = gap + watermarkMs * (ticksPerSecond(precision) / 1000);
    const closesAt = timeArithmetic(precision).add(window.end, wait);
    return closesAt > Math.max(lastBound, nowOf(parts)) ? { ...window, closesAt } : undefined;
  }

  /** Retracts the stored windows of a cut that have no successor: they were merged, moved or reopened. */
  async #clearStale({ cut, starts }: CutState, lossesOf: LossesOf): Promise<void> {
    const { query, changed } = this.#scope;
    const losses = lossesOf(cut.partition);
    const hasLoss = (start: number): boolean => starts.lostAt(start, losses) > -Infinity;
    const isStale = (start: number): boolean => {
      if (start < cut.from || start >= cut.end) return false;
      // No change has reached it, so there is nothing to report either.
      if (start < changed.from && hasLoss(start)) return false;
      return !this.#outlastsRows(cut.partition, start, starts.after(start));
    };
    this.#stored.isIncomplete = (_partition, start) => hasLoss(start);
    await query.parts.table.clear(cut.partition, isStale, this.#stored, false);
  }

  /** A recalculation ends the losses in its range, but keeps the results from before a table's oldest row. */
  #outlastsRows(partition: string, start: number, next: number): boolean {
    const { query, coverage, retractions } = this.#scope;
    const overlaps = ({ from, to }: TimeSpan): boolean => from < next && to >= start;
    if (!coverage.recalculations.some(overlaps)) return false;
    const isByTable = query.parts.plan.partitions?.kind === 'table';
    const isOwn = ({ table }: Retraction): boolean =>
      !isByTable || table === WHOLE_SOURCE || table === partition;
    return !retractions.some((one) => overlaps(one) && isOwn(one));
  }
}

function endOf({ columns }: Batch, row: number): number {
  const end = storedTime(columns.at(-1)!, row);
  assert(end !== undefined, 'a window has an end');
  return end;
}
