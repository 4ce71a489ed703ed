/**
 * The progress of one continuous query: its next window, the windows that received late rows, and
 * the tables that lack results. Each call does a bounded piece of work, and a call that throws can
 * be repeated.
 *
 * After a restart, or on another dnode, the query resumes after the last row of its result table.
 * It then recomputes the windows that were not known to be complete, and those of the rows in the
 * change feed after its stored offsets. A rollup resumes at its stored progress, which promises
 * that every state before `completeBefore` reflects every record before the offsets.
 *
 * Open intervals, and all session, state and event windows, are written as corrections: the feed
 * says where rows have changed, and the results there are computed again and compared.
 */
import { timeArithmetic } from '@tdnode/common';
import type { StreamDefinition, TimeSpan } from '@tdnode/contracts';
import { BoundQuery, type Outcome, type RewriteScope, type StreamHost } from './bound-query.ts';
import { endOfTime } from './end-of-time.ts';
import { FailedTables } from './failed-tables.ts';
import { neighboursOfChanges } from './neighbours.ts';
import { OpenWindows } from './open-windows.ts';
import type { WindowRange } from './result-batch.ts';
import { removeStates } from './rollup-removals.ts';
import { RowWindows } from './row-windows.ts';
import {
  dueAt,
  firstPiece,
  mergeRanges,
  windowAfter,
  windowsOver,
  type DelayRules,
  type StreamCursor,
  type StreamStep,
} from './schedule.ts';
import { SourceCoverage } from './source-coverage.ts';
import { StreamFeed, type Retraction, type WrittenRows } from './stream-feed.ts';
import { lastTime, type TimeSlice } from './stream-reads.ts';
import { nowOf, oldestKept, rollupStart, streamStart, type StreamStart } from './stream-start.ts';
import { describeExpired, describeGap, describeMoved, describeSkipped } from './notices.ts';
import { spanOfStarts } from './result-table.ts';

/** Maximum windows per run. With `partition by`, each has a row per table. */
const WINDOWS_MAX = 4096;
const PARTITIONED_WINDOWS_MAX = 32;
/** Maximum stored rows kept in memory for comparison while windows are recomputed. */
const COMPARED_ROWS_MAX = 20_000;
/**
 * Windows that are recomputed when a table has results but its query has no stored progress, as
 * after an upgrade or a restore.
 */
const UNSURE_WINDOWS = 100;
const UNSURE_PARTITIONED_WINDOWS = 5;
/** How often late rows and changed tag values are looked for, in ms. */
const POLL_MS = 5_000;
/** The same for `trigger at_once`. */
const AT_ONCE_POLL_MS = 500;
/**
 * A query that follows every row waits this multiple of the time that it last spent on them, up to a
 * limit, so that long open windows do not keep its dnode busy.
 */
const FOLLOW_PAUSE_FACTOR = 3;
const FOLLOW_PAUSE_MAX_MS = 60_000;
/** How often progress is stored, in ms. */
const SAVE_MS = 10_000;
/**
 * Tags of many tables are compared less often: the pause is this multiple of the comparison's
 * duration, up to a limit.
 */
const TAG_PAUSE_FACTOR = 50;
const TAG_PAUSE_MAX_MS = 300_000;
/**
 * While late rows keep arriving, a rollup waits this multiple of the time that it last spent on
 * them, up to a limit. Queries read the raw rows of those windows meanwhile.
 */
const ROLLUP_PAUSE_FACTOR = 50;
const ROLLUP_PAUSE_MAX_MS = 120_000;

type RunStep = Extract<StreamStep, { kind: 'run' }>;

/** What a job needs besides its query. */
export interface JobHost extends StreamHost {
  /** The delay before a failed table is retried. */
  readonly retryMs: number;
  /** Tells the user of something that does not stop the query. */
  readonly onNotice: (text: string) => void;
}

/** Windows that are outdated, or that `recalculate` has named. */
interface Backlog {
  /** While it is `collecting`, polls add to it. None is made while it is `computing`. */
  readonly state: 'collecting' | 'computing';
  readonly ranges: WindowRange[];
  readonly retractions: readonly Retraction[];
  /** The ids of the recalculations that end with it. */
  readonly recalculations: readonly number[];
  /** When the first were found, in epoch ms. */
  readonly since: number;
  spentMs: number;
}

interface Opened extends StreamStart {
  readonly query: BoundQuery;
  readonly feed: StreamFeed;
  readonly coverage: SourceCoverage;
}

/** `StreamJob.open` as a function, since a bundle that is loaded on demand can export nothing else. */
export function openStreamJob(
  definition: StreamDefinition,
  host: JobHost,
  signal: AbortSignal,
): Promise<StreamJob> {
  return StreamJob.open(definition, host, signal);
}

/** One continuous query on this dnode. */
export class StreamJob {
  readonly #host: JobHost;
  readonly #feed: StreamFeed;
  readonly #coverage: SourceCoverage;
  readonly #isRollup: boolean;
  readonly #failed = new FailedTables();
  readonly #pollMs: number;
  /** Only for intervals with `trigger at_once` or `max_delay`. */
  readonly #openWindows: OpenWindows | undefined;
  /** Only for session, state and event windows. */
  readonly #rowWindows: RowWindows | undefined;
  /** Whether closed windows are still to be computed for the first time. */
  #isBehind = false;
  #query: BoundQuery;
  #cursor: StreamCursor;
  #backlog: Backlog | undefined;
  /** The outcome of the last comparison of tags. */
  #tags: Awaited<ReturnType<BoundQuery['copyTags']>> = { tables: 0, problem: undefined };
  /** Monotonic ms. */
  #lateAt = -Infinity;
  #tagsAt = -Infinity;
  #saveAt = -Infinity;
  #collectsUntil = -Infinity;
  /** The stored time of the last new tag value that the user was told of. */
  #movedAt = -Infinity;
  /** Windows that an earlier run may have left incomplete; undefined once they are in a backlog. */
  #unsure: TimeSpan | undefined;

  /** Determines where the query resumes. Throws TaosError if it cannot run. */
  static async open(
    definition: StreamDefinition,
    host: JobHost,
    signal: AbortSignal,
  ): Promise<StreamJob> {
    const query = await BoundQuery.open(definition, host, signal);
    const { uid, rollup } = definition;
    const {
      source,
      base,
      plan,
      planEnvironment: { precision },
    } = query.parts;
    const isRollup = rollup !== undefined;
    // An interval is computed for all partitions at once, so it never has a row in two.
    const keyTagIds = (plan.rowWindows && plan.partitions?.keyTagIds) ?? [];
    const reader = { uid, source, precision, isRollup, keyTagIds, baseUid: base?.uid };
    const feed = await StreamFeed.open(reader, host.environment);
    const coverage = await SourceCoverage.open(query, feed);
    const start = isRollup
      ? await rollupStart(query, feed.completeBefore, coverage.wholeFrom, signal)
      : await streamStart(query, feed.completeBefore, signal);
    const job = new StreamJob({ query, feed, coverage, ...start }, host);
    // The base of a recursive rollup still has the windows whose rows are gone.
    if (rollup?.baseUid === undefined) await job.#skipRemoved(signal);
    return job;
  }

  private constructor(
    { query, feed, coverage, next, hasResults, unsureFrom }: Opened,
    host: JobHost,
  ) {
    const {
      definition,
      plan,
      planEnvironment: { precision },
    } = query.parts;
    const { windows, tags, rowWindows } = plan;
    const maxDelayMs = definition.options?.maxDelayMs;
    // A change waits for one poll to be found, and for another to be computed.
    this.#pollMs = Math.max(AT_ONCE_POLL_MS, Math.min((maxDelayMs ?? Infinity) / 2, POLL_MS));
    this.#rowWindows = rowWindows && new RowWindows();
    const writesOpen = maxDelayMs !== undefined && rowWindows === undefined;
    this.#openWindows = writesOpen ? new OpenWindows(maxDelayMs - 2 * this.#pollMs) : undefined;
    // A late row may close a session, state or event window at any time, so such a query never ends.
    const to = rowWindows === undefined ? plan.to : undefined;
    this.#host = host;
    this.#feed = feed;
    this.#coverage = coverage;
    this.#isRollup = definition.rollup !== undefined;
    this.#query = query;
    const windowsMax = tags === undefined ? WINDOWS_MAX : PARTITIONED_WINDOWS_MAX;
    this.#cursor = { windows, next, to, precision, windowsMax };
    const times = timeArithmetic(precision);
    const count = tags === undefined ? UNSURE_WINDOWS : UNSURE_PARTITIONED_WINDOWS;
    const guessed = hasResults
      ? times.add(next, -count * times.between(next, windows.next(next)))
      : next;
    // A restored rollup may have outdated states that its `keep` hides.
    const from = feed.completeBefore ?? unsureFrom ?? (this.#isRollup ? -Infinity : guessed);
    this.#unsure = from < next ? { from, to: next } : undefined;
  }

  /** Moves the cursor past the windows that have lost rows to expiry. */
  async #skipRemoved(signal: AbortSignal): Promise<void> {
    const { next, windows } = this.#cursor;
    // A rollup's first state of such a window is final, so an open one must wait until it closes.
    const open = this.#isRollup ? windows.first(nowOf(this.#query.parts)) : Infinity;
    const end = Math.min(this.#coverage.wholeFrom, open);
    if (next >= end) return;
    const from = await this.#query.firstWithRows({ from: next, end }, signal);
    if (from < end) this.#noteExpired(from);
    this.#cursor = { ...this.#cursor, next: end };
  }

  get cursor(): StreamCursor {
    return this.#cursor;
  }

  /** Whether new rows, and not only the clock, make results due. */
  get followsRows(): boolean {
    return (this.#openWindows ?? this.#rowWindows) !== undefined;
  }

  /** The ms until `poll` must be called, if that must not wait for the next window. */
  get pollsInMs(): number {
    return this.followsRows ? this.#lateAt - this.#host.environment.clock.monotonic() : Infinity;
  }

  /** A problem that does not stop the query, if any. */
  get problem(): string | undefined {
    return this.#failed.reason ?? this.#tags.problem ?? this.#query.parts.table.layout.problem;
  }

  /** Whether every window before the cursor is stored. */
  get isComplete(): boolean {
    return (
      this.#backlog === undefined && this.#unsure === undefined && this.#failed.oldest === undefined
    );
  }

  /** When its oldest pending window became or becomes due, in ms since 1970. */
  dueAt(rules: DelayRules): number {
    const oldest = this.#failed.oldest ?? this.#cursor.next;
    return Math.min(dueAt(this.#cursor, oldest, rules), this.#backlog?.since ?? Infinity);
  }

  /** Follows schema changes. Returns a new job if it has another source or base to follow, otherwise this one. */
  async refreshed(signal: AbortSignal): Promise<StreamJob> {
    const query = await this.#query.refreshed(signal);
    const { source, base } = this.#query.parts;
    if (query.parts.source.uid !== source.uid || query.parts.base?.uid !== base?.uid)
      return StreamJob.open(query.parts.definition, this.#host, signal);
    if (query !== this.#query) this.#tagsAt = -Infinity;
    this.#query = query;
    this.#coverage.query = query;
    return this;
  }

  /** Computes and writes the windows of a step. If they are empty, it skips the empty ones that follow. */
  async run(step: RunStep, slice: TimeSlice): Promise<void> {
    const next = await (this.#isRollup ? this.#writeStates(step, slice) : this.#write(step, slice));
    this.#cursor = { ...this.#cursor, next };
    this.#isBehind = next < step.openFrom && next <= (this.#cursor.to ?? Infinity);
  }

  async #write(step: RunStep, slice: TimeSlice): Promise<number> {
    if (this.#openWindows !== undefined) return this.#close(step, slice);
    const outcome = await this.#query.write(step, slice, this.#coverage);
    this.#noteOutcome(outcome, step);
    const rest = { from: step.end, end: step.openFrom };
    return outcome.isEmpty ? this.#query.firstWithRows(rest, slice.signal) : step.end;
  }

  /** Replaces the results that windows had while they were open. */
  async #close(step: RunStep, slice: TimeSlice): Promise<number> {
    const { fillsNull } = this.#query.parts.plan;
    // Only a first write gives the empty windows their NULLs.
    if (fillsNull) await this.#query.write(step, slice, this.#coverage);
    const range = { from: step.from, end: fillsNull ? step.end : step.openFrom };
    const { next, ...outcome } = await this.#rewrite(range, slice, {});
    this.#noteOutcome(outcome, { from: step.from, end: next });
    return next;
  }

  /** An interrupted run or a restore may have left states after the stored progress, so these are compared too. */
  async #writeStates({ from, openFrom }: RunStep, slice: TimeSlice): Promise<number> {
    const outcome = await this.#rewrite({ from, end: openFrom }, slice, {});
    this.#noteOutcome({ ...outcome, skipped: [] }, { from, end: outcome.next });
    return outcome.next;
  }

  /** Checks for changed tag values, late rows and recalculations, if that is due. */
  async poll(slice: TimeSlice): Promise<void> {
    const { clock } = this.#host.environment;
    const began = clock.monotonic();
    if (began >= this.#tagsAt) {
      this.#tags = await this.#query.copyTags(slice);
      const pause = Math.min(TAG_PAUSE_FACTOR * (clock.monotonic() - began), TAG_PAUSE_MAX_MS);
      this.#tagsAt = began + Math.max(POLL_MS, pause);
    }
    if (began < this.#lateAt || this.#backlog?.state === 'computing') return;
    const written = await this.#feed.read(slice.onProgress);
    // A long read means a heavy load, which may begin a backlog.
    if (this.#backlog === undefined) this.#pauseAfter(clock.monotonic() - began);
    await this.#coverage.refresh(written.expiry);
    await this.#coverage.endRefilled(written.spans, slice.signal);
    if (this.#coverage.isNew)
      await this.#coverage.adoptResults(await this.#computed(), slice.signal);
    await this.#collect(written, slice);
    this.#feed.accept(written);
    this.#noteMoves();
    if (written.gap !== undefined) this.#host.onNotice(describeGap(written.gap));
    this.#unsure = undefined;
    this.#lateAt = began + this.#pollMs;
    await this.#save({ isUrgent: false });
  }

  /** Adds the windows of these changes and of pending recalculations to the backlog. */
  async #collect(written: WrittenRows, slice: TimeSlice): Promise<void> {
    const { signal } = slice;
    const { clock } = this.#host.environment;
    const { windows } = this.#cursor;
    const { recalculations, recomputableFrom, wholeFrom } = this.#coverage;
    const { from: oldest, end } = await this.#computed();
    const closed = this.#rowWindows?.closedBy(nowOf(this.#query.parts)) ?? [];
    const changed = [...this.#outdatedBy(written), ...recalculations];
    const spans = [...changed, ...closed, ...(await this.#neighboursOf(changed, slice))];
    const ranges = windowsOver(windows, spans, { from: Math.max(oldest, recomputableFrom), end });
    const removed = { from: oldest, end: Math.min(recomputableFrom, end) };
    const expired = windowsOver(windows, [...written.spans, ...recalculations], removed);
    // History that is loaded later gets states where it has none.
    if (this.#isRollup) ranges.push(...expired);
    else if (expired.length > 0) this.#noteExpired(expired[0]!.from);
    if (this.#isRollup) {
      const hidden = windowsOver(windows, spans, { from: Math.max(0, wholeFrom), end: oldest });
      await removeStates(
        this.#query.parts,
        { deletes: written.deletes, wholeFrom, hidden },
        signal,
      );
    }
    const open = await this.#dueOpenWindows(spans, written, signal);
    ranges.push(...(open ?? []));
    const earlier = this.#backlog;
    // Only a rollup has an earlier backlog, and it needs no retractions.
    const recalculated = await this.#coverage.retractionsOf(recalculations, signal);
    if (open !== undefined) this.#openWindows?.clear();
    if (earlier === undefined && ranges.length + recalculations.length === 0) return;
    const waits =
      this.#isRollup &&
      ranges.length > 0 &&
      recalculations.length === 0 &&
      clock.monotonic() < this.#collectsUntil;
    this.#backlog = {
      state: waits ? 'collecting' : 'computing',
      ranges: mergeRanges([...(earlier?.ranges ?? []), ...ranges]),
      retractions: [...written.retractions, ...recalculated],
      recalculations: recalculations.map(({ id }) => id),
      since: earlier?.since ?? clock.now(),
      spentMs: 0,
    };
  }

  /** Notes the changes to open intervals. Returns the windows of all noted ones, once they are due. */
  async #dueOpenWindows(
    spans: readonly TimeSpan[],
    { retractions }: WrittenRows,
    signal: AbortSignal,
  ): Promise<WindowRange[] | undefined> {
    const { parts } = this.#query;
    const { windows, next } = this.#cursor;
    const now = this.#host.environment.clock.monotonic();
    this.#openWindows?.add(spans, next, now);
    // Only this backlog knows of the retractions, so their windows cannot wait.
    const isUrgent = retractions.some(({ to }) => to >= next);
    // The history would be computed twice.
    if (this.#isBehind && !isUrgent) return undefined;
    const span = this.#openWindows?.due(isUrgent ? Infinity : now);
    if (span === undefined) return undefined;
    const bounds = spans.map(({ to }) => to).filter(Number.isFinite);
    const last = Number.isFinite(span.to)
      ? span.to
      : await lastTime(parts.source, endOfTime(parts), parts.reader, signal);
    const latest = bounds.reduce((a, b) => Math.max(a, b), last ?? next);
    const end = windowAfter(windows, Math.min(latest, endOfTime(parts)));
    return windowsOver(windows, [span], { from: next, end });
  }

  /** The times whose windows these changes, or an earlier run, may have left outdated. */
  #outdatedBy({ spans, retractions, deletes, hasUndrop, gap }: WrittenRows): TimeSpan[] {
    const { definition, plan, planEnvironment } = this.#query.parts;
    const all = [...spans, ...retractions, ...deletes];
    if (this.#unsure !== undefined) all.push(this.#unsure);
    const history = definition.options?.fillsHistory === false ? planEnvironment.now : -Infinity;
    if (gap !== undefined || hasUndrop) all.push({ from: history, to: Infinity });
    return plan.looksBack ? all.map(({ from }) => ({ from, to: Infinity })) : all;
  }

  /** The times of the rows whose windows read changed rows beyond their bounds. */
  async #neighboursOf(changed: readonly TimeSpan[], slice: TimeSlice): Promise<TimeSpan[]> {
    const { definition, plan, planEnvironment, table } = this.#query.parts;
    const times = await neighboursOfChanges(this.#query.partitions, changed, slice);
    const history = { from: 0, end: plan.windows.first(planEnvironment.now) };
    const skipsSome =
      definition.options?.fillsHistory === false && times.some((time) => time < history.end);
    const first = skipsSome ? await table.firstStored(history, slice.signal) : -Infinity;
    return times.filter((time) => time >= first).map((time) => ({ from: time, to: time }));
  }

  /** The windows that have been computed, and whose results are kept. */
  async #computed(): Promise<WindowRange> {
    return { from: await oldestKept(this.#query), end: this.#cursor.next };
  }

  /** Called when nothing is due. Queries use only the stored progress of a rollup, so that is saved at once. */
  async rest(): Promise<void> {
    if (this.#isRollup) await this.#save({ isUrgent: true });
  }

  /** Stores the progress and the hold, if all outdated windows have been recomputed or recorded as failed. */
  async #save({ isUrgent }: { readonly isUrgent: boolean }): Promise<void> {
    const now = this.#host.environment.clock.monotonic();
    if (this.#backlog !== undefined || (now < this.#saveAt && !isUrgent)) return;
    this.#saveAt = now + SAVE_MS;
    const waiting = this.#rowWindows?.oldestWaiting ?? Infinity;
    const pending = Math.min(this.#failed.oldest ?? Infinity, this.#cursor.next, waiting);
    await this.#feed.save(this.#query.parts.table.layout.meta, pending);
    // Rows are released only after their results are durable.
    await this.#coverage.hold(pending, await oldestKept(this.#query));
  }

  /** Recomputes some of the windows that are outdated or were not stored. Returns false if there was nothing to do. */
  async catchUp(slice: TimeSlice): Promise<boolean> {
    const { clock } = this.#host.environment;
    const backlog = this.#backlog;
    const isComputing = backlog?.state === 'computing';
    if (isComputing) await this.#reduce(backlog, slice);
    const retry = this.#failed.due(clock.monotonic());
    if (retry !== undefined) {
      const { next, failures } = await this.#rewrite(retry, slice, { only: retry.tables });
      this.#failed.retried(retry, next, failures, clock.monotonic() + this.#host.retryMs);
    }
    return isComputing || retry !== undefined;
  }

  /** Lets a rollup collect late rows for a multiple of the time that it has just spent on them. */
  #pauseAfter(spentMs: number): void {
    const pauseMs = Math.min(ROLLUP_PAUSE_FACTOR * spentMs, ROLLUP_PAUSE_MAX_MS);
    // A pause lasts until a poll, which is too long for cheap work.
    if (pauseMs < POLL_MS) return;
    const until = this.#host.environment.clock.monotonic() + pauseMs;
    this.#collectsUntil = Math.max(this.#collectsUntil, until);
  }

  /** Recomputes a piece of the backlog, and ends it after the last. */
  async #reduce(backlog: Backlog, slice: TimeSlice): Promise<void> {
    const { clock } = this.#host.environment;
    const { ranges, retractions, recalculations } = backlog;
    // Session, state and event windows are cut from the results before them.
    const at = this.#rowWindows === undefined ? ranges.length - 1 : 0;
    const range = ranges[at];
    if (range !== undefined) {
      const began = clock.monotonic();
      const { next, ...outcome } = await this.#rewrite(range, slice, { retractions });
      await this.#coverage.noteSkipped(outcome.skipped);
      this.#noteOutcome(outcome, { from: range.from, end: next });
      if (next < range.end) ranges[at] = { from: next, end: range.end };
      else ranges.splice(at, 1);
      backlog.spentMs += clock.monotonic() - began;
    }
    if (ranges.length > 0) return;
    await this.#coverage.endRecalculations(recalculations, await this.#computed(), slice.signal);
    this.#backlog = undefined;
    this.#pauseAfter(backlog.spentMs);
    const pauseMs = Math.min(FOLLOW_PAUSE_FACTOR * backlog.spentMs, FOLLOW_PAUSE_MAX_MS);
    if (this.followsRows) this.#lateAt = Math.max(this.#lateAt, clock.monotonic() + pauseMs);
    await this.#save({ isUrgent: this.#isRollup });
  }

  /**
   * Recomputes the first windows of a range, and returns where to continue, skipping any empty
   * windows that follow.
   */
  async #rewrite(
    range: WindowRange,
    slice: TimeSlice,
    scope: Omit<RewriteScope, 'coverage'>,
  ): Promise<Outcome & { readonly next: number }> {
    const { plan, table, sources } = this.#query.parts;
    if (this.#rowWindows !== undefined) {
      const last = await table.startAfterRows(COMPARED_ROWS_MAX, range, slice.signal);
      const changed = { ...range, end: last === undefined ? range.end : plan.windows.next(last) };
      const { only, retractions = [] } = scope;
      const recut = { query: this.#query, slice, coverage: this.#coverage, changed, retractions };
      return { ...(await this.#rowWindows.rewrite(recut, only)), next: changed.end };
    }
    await sources?.prepare(slice.signal);
    const tables = Math.max(1, sources?.count ?? this.#tags.tables, table.childTables?.count ?? 0);
    const fitting = Math.min(WINDOWS_MAX, Math.ceil(COMPARED_ROWS_MAX / tables));
    const piece = firstPiece(plan.windows, range, fitting);
    const outcome = await this.#query.rewrite(piece, slice, { ...scope, coverage: this.#coverage });
    const rest = { from: piece.end, end: range.end };
    const next = outcome.isEmpty ? await this.#query.firstToRewrite(rest, slice.signal) : piece.end;
    return { ...outcome, next };
  }

  #noteOutcome({ failures, skipped }: Outcome, range: WindowRange): void {
    const { environment, retryMs, onNotice } = this.#host;
    this.#failed.add(failures, range, environment.clock.monotonic() + retryMs);
    if (skipped.length === 0) return;
    if (this.#isRollup) this.#noteExpired(spanOfStarts(skipped).from);
    else onNotice(describeSkipped(skipped, this.#query.partitions));
  }

  #noteExpired(from: number): void {
    const to = this.#coverage.recomputableFrom;
    this.#host.onNotice(describeExpired({ from, to }, this.#query.partitions));
  }

  /** Only intervals stay as they are when a table changes its partition. */
  #noteMoves(): void {
    const moves = this.#coverage.moves.filter(({ at }) => at > this.#movedAt);
    if (moves.length === 0 || this.#rowWindows !== undefined) return;
    this.#movedAt = moves.at(-1)!.at;
    const from = Math.min(...moves.map((move) => move.from));
    const isStored = from < this.#cursor.next || this.followsRows;
    if (isStored) this.#host.onNotice(describeMoved(this.#movedAt, this.#query.partitions));
  }
}
