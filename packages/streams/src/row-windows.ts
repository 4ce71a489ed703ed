/**
 * Session, state and event windows, whose bounds move when rows change. The stored results bound
 * what must be cut again in each partition:
 *
 *     stored starts   |------|---------|------|------|
 *     changed times              [===]
 *     cut again              [----------------)
 *
 * Whether a window starts at a row depends on no later row, so the last start before a change holds.
 * The first start after it may go, but the second holds too. Changes must be handled oldest first.
 */
import { timeArithmetic } from '@tdnode/common';
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import type { Outcome } from './bound-query.ts';
import { groupCuts, type Cut, type OpenWindow } from './partition-cut.ts';
import { Recut, type RecutScope } from './recut.ts';
import type { TableFailures } from './result-child-tables.ts';
import { endOfTime, oldestKept } from './stream-start.ts';

/** Maximum partitions that one select names. */
const PARTITIONS_MAX = 1000;

/** Corrects the results of one query, and knows the open windows that it has not stored. */
export class RowWindows {
  /** By partition. */
  readonly #open = new Map<string, OpenWindow>();

  /** The earliest end of a window that waits for the clock. After a restart, cutting resumes there. */
  get oldestWaiting(): number | undefined {
    return this.closedBy(Infinity)[0]?.from;
  }

  /** A span around the ends of the windows that the clock has closed at this stored time, if there are any. */
  closedBy(now: number): TimeSpan[] {
    let [from, to] = [Infinity, -Infinity];
    for (const { end, closesAt } of this.#open.values()) {
      if (closesAt === undefined || closesAt > now) continue;
      from = Math.min(from, end);
      to = Math.max(to, end);
    }
    return from <= to ? [{ from, to }] : [];
  }

  /** Corrects the windows around the changed times, in all partitions or `only` in some. */
  async rewrite(scope: RecutScope, only?: ReadonlySet<string>): Promise<Outcome> {
    const { parts } = scope.query;
    const times = timeArithmetic(parts.planEnvironment.precision);
    const distanceMsOf = ({ from }: Cut): number =>
      times.toMs(scope.changed.from) - times.toMs(from);
    const partitions = [...(only ?? (await this.#changedPartitions(scope)))];
    const failures: TableFailures = new Map();
    const skipped = new Set<number>();
    for (let at = 0; at < partitions.length; at += PARTITIONS_MAX) {
      const cuts = await this.#cutsOf(partitions.slice(at, at + PARTITIONS_MAX), scope);
      const groups = groupCuts(cuts, distanceMsOf, endOfTime(parts));
      for (const group of groups) {
        const outcome = await Recut.run(group, scope);
        for (const cut of group)
          if (outcome.straddled.has(cut)) groups.push([cut]);
          else this.#noteOpen(cut, outcome.open.get(cut.partition));
        for (const [partition, reason] of outcome.failures) failures.set(partition, reason);
        for (const start of outcome.skipped) skipped.add(start);
      }
    }
    return { isEmpty: partitions.length === 0, failures, skipped: [...skipped] };
  }

  /** A known open window stays if the cut ended before it. */
  #noteOpen({ partition, end }: Cut, found: OpenWindow | undefined): void {
    const known = this.#open.get(partition);
    if (found !== undefined) this.#open.set(partition, found);
    else if (known !== undefined && known.start < end) this.#open.delete(partition);
  }

  /** The partitions that have rows at the changed times, or may have had some. */
  async #changedPartitions({
    query,
    slice,
    changed,
    retractions,
  }: RecutScope): Promise<Set<string>> {
    const { plan, table } = query.parts;
    const occupied = await query.timesOf(plan.occupiedOf(changed.from, changed.end), slice);
    const partitions = new Set(occupied.keys());
    for (const [partition, { end }] of this.#open)
      if (end >= changed.from && end < changed.end) partitions.add(partition);
    const retracted = retractions.filter(
      ({ from, to }) => from < changed.end && to >= changed.from,
    );
    if (plan.partitions?.kind === 'table') {
      const named = retracted.map((one) => one.table);
      const tables = named.includes(WHOLE_SOURCE) ? (await query.members(slice)).keys() : named;
      return new Set([...partitions, ...tables]);
    }
    // The feed does not say which keys a row had before it was deleted or updated.
    if (retracted.length === 0 && plan.partitions?.hasValueKeys !== true) return partitions;
    return new Set([...partitions, ...table.keyedPartitions(), ...this.#open.keys()]);
  }

  async #cutsOf(partitions: readonly string[], scope: RecutScope): Promise<Cut[]> {
    const { query, slice, changed } = scope;
    const { definition, plan, table } = query.parts;
    const { kind, lastBoundOf } = plan.rowWindows!;
    const around = await table.startsAround(changed, partitions, slice.signal);
    const oldest = await oldestKept(query);
    const knownStart = (partition: string): number | undefined => {
      const open = this.#open.get(partition)?.start ?? Infinity;
      return open < changed.from ? open : around.get(partition)?.before;
    };
    const skipsHistory = definition.options?.fillsHistory === false;
    // A row of another state closes a window that it is no part of.
    const closesEarlier = kind === 'state' && definition.options?.maxDelayMs === undefined;
    const unknown = partitions.filter((partition) => knownStart(partition) === undefined);
    const bounded = kind === 'event' ? partitions : skipsHistory && closesEarlier ? unknown : [];
    const lastBounds = await query.timesOf(lastBoundOf(oldest, changed.from), slice, bounded);
    return partitions.map((partition) => {
      const start = knownStart(partition);
      const lastBound = lastBounds.get(partition);
      // No event is under way after a row that meets the end condition, however rare events are.
      const isAtRest = kind === 'event' && lastBound !== undefined && !this.#open.has(partition);
      const from = Math.max(start ?? oldest, isAtRest ? plan.windows.next(lastBound) : -Infinity);
      const firstEnd = closesEarlier ? (lastBound ?? changed.from) : changed.from;
      return {
        partition,
        from,
        end: around.get(partition)?.secondAfter ?? endOfTime(query.parts),
        historyEnd: skipsHistory && start === undefined ? firstEnd : -Infinity,
      };
    });
  }
}
