/**
 * Session, state and event windows, whose bounds move when rows change. In each partition, the
 * starts of the stored results bound the rows that must be cut into windows again:
 *
 *     stored starts   |------|---------|------|------|
 *     changed times              [===]
 *     cut again              [----------------)
 *
 * Whether a window starts at a row depends on no later row, so the last start before a change stays
 * valid. The first start after the change may disappear, but the second stays valid too. Changes
 * must be handled oldest first.
 */
import { timeArithmetic, type TaosError } from '@tdnode/common';
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import type { Outcome } from './bound-query.ts';
import { endOfTime } from './end-of-time.ts';
import { groupCuts, type Cut, type OpenWindow } from './partition-cut.ts';
import { recut, type RecutOutcome, type RecutScope } from './recut.ts';
import type { TableFailures } from './result-child-tables.ts';
import { inSelects, type Members } from './source-partitions.ts';
import { oldestKept } from './stream-start.ts';
import { asValueError, describeValueError, halves } from './value-errors.ts';
import type { Skipped } from './result-table.ts';
import { SoundWindows } from './sound-windows.ts';
import { followingSource } from './source-changed.ts';

/** What one `rewrite` has found so far. */
interface Pass {
  readonly scope: RecutScope;
  readonly failures: TableFailures;
  readonly skipped: Skipped[];
  /** The source tables of each partition. They are looked up only after a select has failed. */
  members?: Members;
}

/** Corrects the results of one query, and knows the open windows that it has not stored. */
export class RowWindows {
  /** By partition. */
  readonly #open = new Map<string, OpenWindow>();

  /**
   * The earliest end among the open windows that the clock will close. After a restart, cutting
   * resumes at that time.
   */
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
  rewrite(scope: RecutScope, only?: ReadonlySet<string>): Promise<Outcome> {
    return followingSource(() => this.#rewriteOnce(scope, only));
  }

  async #rewriteOnce(scope: RecutScope, only: ReadonlySet<string> | undefined): Promise<Outcome> {
    const { parts } = scope.query;
    const times = timeArithmetic(parts.planEnvironment.precision);
    const distanceMsOf = ({ from }: Cut): number =>
      times.toMs(scope.changed.from) - times.toMs(from);
    const partitions = [...(only ?? (await this.#changedPartitions(scope)))];
    const pass: Pass = { scope, failures: new Map(), skipped: [] };
    for (const some of inSelects(partitions)) {
      const cuts = await this.#cutsOf(some, scope);
      for (const group of groupCuts(cuts, distanceMsOf, endOfTime(parts)))
        await this.#recut(group, pass);
    }
    return {
      isEmpty: partitions.length === 0,
      failures: pass.failures,
      skipped: pass.skipped,
    };
  }

  async #recut(cuts: readonly Cut[], pass: Pass): Promise<void> {
    const { query, slice } = pass.scope;
    let outcome: RecutOutcome;
    try {
      outcome = await recut(cuts, pass.scope, { members: pass.members });
    } catch (error) {
      return this.#narrow(cuts, pass, await asValueError(error, query.partitions, slice));
    }
    await this.#note(outcome, pass);
  }

  async #note(outcome: RecutOutcome, pass: Pass): Promise<void> {
    for (const [partition, reason] of outcome.failures) pass.failures.set(partition, reason);
    for (const window of outcome.skipped) pass.skipped.push(window);
    for (const { cut, isStraddled, isOverrun, open } of outcome.partitions) {
      if (isStraddled) await this.#recut([cut], pass);
      else if (isOverrun) await this.#recutFurther(cut, pass);
      else this.#noteOpen(cut, open);
    }
  }

  /**
   * Repeats a cut whose end a new window has reached, with a later end. The changed range doubles
   * with each attempt, so that a long window needs few attempts.
   */
  async #recutFurther(cut: Cut, pass: Pass): Promise<void> {
    const { query, changed } = pass.scope;
    const times = timeArithmetic(query.parts.planEnvironment.precision);
    const lengthMs = times.toMs(cut.end) - times.toMs(changed.from) + 1;
    const end = Math.min(times.fromMs(times.toMs(cut.end) + lengthMs), endOfTime(query.parts));
    const scope = { ...pass.scope, changed: { from: changed.from, end } };
    await this.#recut(await this.#cutsOf([cut.partition], scope), { ...pass, scope });
  }

  /** Searches for the partitions whose values make the select fail, and corrects the others. */
  async #narrow(cuts: readonly Cut[], pass: Pass, error: TaosError): Promise<void> {
    const { query, slice } = pass.scope;
    if (pass.members === undefined) {
      pass.members = await query.partitions.members(slice);
      // The partitions do not consist of whole tables, so no condition can restrict the select to
      // some of them.
      if (pass.members.size === 0 && query.parts.plan.partitions !== undefined) throw error;
      await this.#recut(cuts, pass);
    } else if (cuts.length > 1) {
      for (const half of halves(cuts)) await this.#recut(half, pass);
    } else {
      await this.#recutSoundWindows(cuts[0]!, pass, pass.members);
    }
  }

  async #recutSoundWindows(cut: Cut, pass: Pass, members: Members): Promise<void> {
    const { query, slice, changed } = pass.scope;
    const sound = new SoundWindows(query, slice, cut.partition, members);
    try {
      await this.#note(await recut([cut], pass.scope, { members, sound }), pass);
    } catch (error) {
      // A value makes one of the query's conditions fail, not just a result, so not even the bounds
      // of the later windows are known.
      const cause = await asValueError(error, query.partitions, slice);
      const windows = `the windows from about ${query.partitions.printTime(changed.from)}`;
      pass.failures.set(cut.partition, describeValueError(cause, cut.partition, windows));
    }
  }

  /**
   * Records the open window that a cut has found. If it found none, forgets the partition's known
   * open window, unless the cut ended before that window.
   */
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
    const occupied = await query.partitions.timesOf(
      plan.occupiedOf(changed.from, changed.end),
      slice,
    );
    const partitions = new Set(occupied.keys());
    for (const [partition, { end }] of this.#open)
      if (end >= changed.from && end < changed.end) partitions.add(partition);
    const retracted = retractions.filter(
      ({ from, to }) => from < changed.end && to >= changed.from,
    );
    if (plan.partitions?.kind === 'table') {
      const named = retracted.map((one) => one.table);
      const tables = named.includes(WHOLE_SOURCE)
        ? (await query.partitions.members(slice)).keys()
        : named;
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
      const open = this.#open.get(partition);
      const stored = around.get(partition)?.before;
      if (open === undefined || open.start >= changed.from) return stored;
      // The preceding stored window may have kept its result because of a loss that will belong to
      // the open window once that is stored. So the cut includes the preceding window too.
      if (open.followsLoss === true) return Math.min(open.start, stored ?? Infinity);
      return open.start;
    };
    const skipsHistory = definition.options?.fillsHistory === false;
    // A state window is closed by the first row of the next state, so a changed row can close a
    // window that lies before the change.
    const closesEarlier = kind === 'state' && definition.options?.maxDelayMs === undefined;
    const unknown = partitions.filter((partition) => knownStart(partition) === undefined);
    const bounded = kind === 'event' ? partitions : skipsHistory && closesEarlier ? unknown : [];
    const lastBounds = await query.partitions.timesOf(
      lastBoundOf(oldest, changed.from),
      slice,
      bounded,
    );
    return partitions.map((partition) => {
      const start = knownStart(partition);
      const lastBound = lastBounds.get(partition);
      // No event window is open after a row that meets the end condition. So the cut can begin
      // after the last such row, even if events are rare and the last stored start is far back.
      const isAtRest = kind === 'event' && lastBound !== undefined && !this.#open.has(partition);
      const from = Math.max(start ?? oldest, isAtRest ? plan.windows.next(lastBound) : -Infinity);
      const firstEnd = closesEarlier ? (lastBound ?? changed.from) : changed.from;
      return {
        partition,
        from,
        end: around.get(partition)?.secondAfter ?? endOfTime(query.parts),
        historyEnd: skipsHistory && start === undefined ? firstEnd : -Infinity,
        canShareTimes: kind !== 'session' && !query.partitions.areTables,
      };
    });
  }
}
