/**
 * The progress of one continuous query: its next window, the windows that received late rows, and
 * the tables that lack results. Each call does a bounded piece of work, and a call that throws can
 * be repeated.
 *
 * After a restart, or on another dnode, the query resumes after the last row of its result table.
 * It then recomputes the windows that were not known to be complete, and those of the rows in the
 * change feed after its stored offsets.
 *
 * This file has what all queries share. A `JobKind`, chosen when the job opens, has the rest.
 */
import type { StreamDefinition, TimeSpan } from '@tdnode/contracts';
import { BoundQuery } from './bound-query.ts';
import { chooseKind } from './choose-kind.ts';
import type { JobKind, JobStart, RunStep } from './job-kind.ts';
import { PARTITIONED_WINDOWS_MAX, WINDOWS_MAX } from './job-limits.ts';
import { JobState, type JobHost, type JobInputs } from './job-state.ts';
import { neighboursOfChanges } from './neighbours.ts';
import { describeGap, describeMoved } from './notices.ts';
import { POLL_MS, pollInterval } from './poll-interval.ts';
import type { WindowRange } from './result-batch.ts';
import { dueAt, mergeRanges, windowsOver, type DelayRules, type StreamCursor } from './schedule.ts';
import { SourceCoverage } from './source-coverage.ts';
import { StreamFeed, type Retraction, type WrittenRows } from './stream-feed.ts';
import type { TimeSlice } from './stream-reads.ts';
import { oldestKept } from './stream-start.ts';

/**
 * A query that follows every row waits this multiple of the time that it last spent on them, up to a
 * limit, so that long open windows do not keep its dnode busy.
 */
const FOLLOW_PAUSE_FACTOR = 3;
const FOLLOW_PAUSE_MAX_MS = 60_000;
/**
 * A cut of `max_size` waits until the query has read the late rows that it would take. So after late
 * rows, a query of such a source *hurries* for a while: it polls often, and stores its progress at once.
 */
const HURRY_MS = 10_000;
const HURRIED_POLL_MS = 500;
/** How often progress is stored, in ms. */
const SAVE_MS = 10_000;
/**
 * Tags of many tables are compared less often: the pause is this multiple of the comparison's
 * duration, up to a limit.
 */
const TAG_PAUSE_FACTOR = 50;
const TAG_PAUSE_MAX_MS = 300_000;

/** Windows that are outdated, or that `recalculate` has named. */
interface Backlog {
  /**
   * While the backlog is `collecting`, polls add to it. While it is `computing`, the feed is not
   * read.
   */
  readonly state: 'collecting' | 'computing';
  readonly ranges: WindowRange[];
  readonly retractions: readonly Retraction[];
  /** The ids of the recalculations that are done once this backlog is. */
  readonly recalculations: readonly number[];
  /** When its first windows were found, in epoch ms. */
  readonly since: number;
  spentMs: number;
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
  readonly #kind: JobKind;
  readonly #state: JobState;
  readonly #feed: StreamFeed;
  readonly #pollMs: number;
  #backlog: Backlog | undefined;
  /** Monotonic ms. */
  #lateAt = -Infinity;
  #tagsAt = -Infinity;
  #saveAt = -Infinity;
  #hurriesUntil = -Infinity;
  /** The duration of the last comparison of tags. */
  #tagsTookMs = 0;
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
    const kind = chooseKind(query.parts);
    const feed = await openFeed(query, host);
    const coverage = await SourceCoverage.open(query, feed);
    const inputs = { query, feed, coverage };
    const start = await kind.start(inputs, signal);
    const job = new StreamJob(kind, inputs, start, host);
    await job.#skipRemoved(signal);
    return job;
  }

  private constructor(kind: JobKind, inputs: JobInputs, start: JobStart, host: JobHost) {
    const { definition, plan, planEnvironment } = inputs.query.parts;
    const { next, to, unsureFrom } = start;
    const { precision } = planEnvironment;
    const windowsMax = plan.tags === undefined ? WINDOWS_MAX : PARTITIONED_WINDOWS_MAX;
    const cursor = { windows: plan.windows, next, to, precision, windowsMax };
    this.#kind = kind;
    this.#state = new JobState(inputs, cursor, host);
    this.#feed = inputs.feed;
    this.#pollMs = pollInterval(definition);
    this.#unsure = unsureFrom < next ? { from: unsureFrom, to: next } : undefined;
  }

  /** Moves the cursor past the windows that have lost rows to expiry. */
  async #skipRemoved(signal: AbortSignal): Promise<void> {
    const { next } = this.#state.cursor;
    const end = this.#kind.firstComputable(this.#state);
    if (next >= end) return;
    const from = await this.#state.query.firstWithRows({ from: next, end }, signal);
    if (from < end) this.#state.reportExpired(from);
    this.#state.cursor = { ...this.#state.cursor, next: end };
  }

  get cursor(): StreamCursor {
    return this.#state.cursor;
  }

  /** Whether new rows, and not only the clock, make results due. */
  get followsRows(): boolean {
    return this.#kind.followsRows;
  }

  /** The ms until `poll` must be called, if that must not wait for the next window. */
  get pollsInMs(): number {
    const { clock } = this.#state.host.environment;
    return this.followsRows || this.#isHurrying ? this.#lateAt - clock.monotonic() : Infinity;
  }

  get #isHurrying(): boolean {
    return this.#state.host.environment.clock.monotonic() < this.#hurriesUntil;
  }

  /** A problem that does not stop the query, if any. */
  get problem(): string | undefined {
    const { failed, tags, query } = this.#state;
    return failed.reason ?? tags.problem ?? query.parts.table.layout.problem;
  }

  /** Whether every window before the cursor is stored. */
  get isComplete(): boolean {
    const { failed } = this.#state;
    return this.#backlog === undefined && this.#unsure === undefined && failed.oldest === undefined;
  }

  /** When its oldest pending window became or becomes due, in ms since 1970. */
  dueAt(rules: DelayRules): number {
    const oldest = this.#state.failed.oldest ?? this.#state.cursor.next;
    return Math.min(dueAt(this.#state.cursor, oldest, rules), this.#backlog?.since ?? Infinity);
  }

  /** Follows schema changes. Returns a new job if it has another source or base to follow, otherwise this one. */
  async refreshed(signal: AbortSignal): Promise<StreamJob> {
    const query = await this.#state.query.refreshed(signal);
    const { source, base } = this.#state.query.parts;
    if (query.parts.source.uid !== source.uid || query.parts.base?.uid !== base?.uid)
      return StreamJob.open(query.parts.definition, this.#state.host, signal);
    if (query !== this.#state.query) this.#tagsAt = -Infinity;
    this.#state.query = query;
    this.#state.coverage.query = query;
    return this;
  }

  /** Computes and writes the windows of a step. If they are empty, it skips the empty ones that follow. */
  async run(step: RunStep, slice: TimeSlice): Promise<void> {
    const next = await this.#kind.run(this.#state, step, slice);
    this.#state.cursor = { ...this.#state.cursor, next };
  }

  /** Checks for changed tag values, late rows and recalculations, if that is due. */
  async poll(slice: TimeSlice): Promise<void> {
    const { clock } = this.#state.host.environment;
    const began = clock.monotonic();
    if (began >= this.#tagsAt) {
      this.#state.tags = await this.#state.query.copyTags(slice);
      const tookMs = clock.monotonic() - began;
      // The faster of the last two comparisons sets the pause. A single slow one has usually waited
      // for a failover, and does not mean that there are many tables.
      const pause = Math.min(
        TAG_PAUSE_FACTOR * Math.min(tookMs, this.#tagsTookMs),
        TAG_PAUSE_MAX_MS,
      );
      this.#tagsTookMs = tookMs;
      this.#tagsAt = began + Math.max(POLL_MS, pause);
    }
    if (began < this.#lateAt || this.#backlog?.state === 'computing') return;
    const written = await this.#feed.read(slice.onProgress);
    // The time spent reading counts as work on late rows: a long read means heavy writing, so the
    // backlog that this poll starts may be postponed.
    if (this.#backlog === undefined) this.#kind.noteSpent?.(this.#state, clock.monotonic() - began);
    await this.#state.coverage.refresh(written.expiry);
    await this.#state.coverage.endRefilled(written.spans, slice.signal);
    if (this.#state.coverage.isNew)
      await this.#state.coverage.adoptResults(await this.#computed(), slice.signal);
    await this.#collect(written, slice);
    this.#feed.accept(written);
    this.#noteMoves();
    if (written.gap !== undefined) this.#state.host.onNotice(describeGap(written.gap));
    this.#unsure = undefined;
    if (this.#backlog !== undefined && this.#state.coverage.hasSizeLimit)
      this.#hurriesUntil = clock.monotonic() + HURRY_MS;
    this.#lateAt = began + (this.#isHurrying ? HURRIED_POLL_MS : this.#pollMs);
    await this.#save({ isUrgent: false });
  }

  /** Adds the windows of these changes and of pending recalculations to the backlog. */
  async #collect(written: WrittenRows, slice: TimeSlice): Promise<void> {
    const { signal } = slice;
    const { clock } = this.#state.host.environment;
    const { windows } = this.#state.cursor;
    const { recalculations, wholeFrom } = this.#state.coverage;
    const { from: oldest, end } = await this.#computed();
    const closed = this.#kind.closedByClock?.(this.#state) ?? [];
    const changed = [...this.#outdatedBy(written), ...recalculations];
    const spans = [...changed, ...closed, ...(await this.#neighboursOf(changed, slice))];
    const ranges = windowsOver(windows, spans, { from: Math.max(oldest, wholeFrom), end });
    const removed = { from: oldest, end: Math.min(wholeFrom, end) };
    const unread = written.gap === undefined ? [] : await this.#timesWithRows(removed, signal);
    const arrived = [...written.spans, ...unread, ...recalculations];
    const expired = windowsOver(windows, arrived, removed);
    const changes = { written, spans, expired, oldestKept: oldest, wholeFrom };
    const added = await this.#kind.collect(this.#state, changes, signal);
    ranges.push(...added.ranges);
    const earlier = this.#backlog;
    // The retractions of an earlier backlog are dropped: only a rollup postpones one, and it needs none.
    const recalculated = await this.#state.coverage.retractionsOf(recalculations, signal);
    added.accept?.();
    if (earlier === undefined && ranges.length + recalculations.length === 0) return;
    const mayWait = ranges.length > 0 && recalculations.length === 0;
    const waits = mayWait && this.#kind.postponesBacklog?.(this.#state) === true;
    this.#backlog = {
      state: waits ? 'collecting' : 'computing',
      ranges: mergeRanges([...(earlier?.ranges ?? []), ...ranges]),
      retractions: [...written.retractions, ...recalculated],
      recalculations: recalculations.map(({ id }) => id),
      since: earlier?.since ?? clock.now(),
      spentMs: 0,
    };
  }

  /**
   * The times from the first row in these windows on. Only a rollup asks, since it must count the
   * rows that have arrived for final windows before they are removed.
   */
  async #timesWithRows(range: WindowRange, signal: AbortSignal): Promise<TimeSpan[]> {
    const { query } = this.#state;
    if (query.parts.definition.rollup === undefined || range.from >= range.end) return [];
    const from = await query.firstWithRows(range, signal);
    return from < range.end ? [{ from, to: range.end }] : [];
  }

  /** The times whose windows these changes, or an earlier run, may have left outdated. */
  #outdatedBy({ spans, retractions, deletes, hasUndrop, gap }: WrittenRows): TimeSpan[] {
    const { definition, plan, planEnvironment } = this.#state.query.parts;
    const all = [...spans, ...retractions, ...deletes];
    if (this.#unsure !== undefined) all.push(this.#unsure);
    const history = definition.options?.fillsHistory === false ? planEnvironment.now : -Infinity;
    if (gap !== undefined || hasUndrop) all.push({ from: history, to: Infinity });
    return plan.looksBack ? all.map(({ from }) => ({ from, to: Infinity })) : all;
  }

  /**
   * The times of unchanged rows whose windows must be recomputed too, because `twa` and `elapsed`
   * read the nearest row beyond a window's bounds.
   */
  async #neighboursOf(changed: readonly TimeSpan[], slice: TimeSlice): Promise<TimeSpan[]> {
    const { definition, plan, planEnvironment, table } = this.#state.query.parts;
    const times = await neighboursOfChanges(this.#state.query.partitions, changed, slice);
    const history = { from: 0, end: plan.windows.first(planEnvironment.now) };
    const skipsSome =
      definition.options?.fillsHistory === false && times.some((time) => time < history.end);
    const first = skipsSome ? await table.firstStored(history, slice.signal) : -Infinity;
    return times.filter((time) => time >= first).map((time) => ({ from: time, to: time }));
  }

  /** The windows that have been computed, and whose results are kept. */
  async #computed(): Promise<WindowRange> {
    return { from: await oldestKept(this.#state.query), end: this.#state.cursor.next };
  }

  /** Called when nothing is due. */
  async rest(): Promise<void> {
    if (this.#kind.savesWhenIdle) await this.#save({ isUrgent: true });
  }

  /** Stores the progress and the hold, if all outdated windows have been recomputed or recorded as failed. */
  async #save({ isUrgent }: { readonly isUrgent: boolean }): Promise<void> {
    const now = this.#state.host.environment.clock.monotonic();
    if (this.#backlog !== undefined || (now < this.#saveAt && !isUrgent && !this.#isHurrying))
      return;
    this.#saveAt = now + SAVE_MS;
    const waiting = this.#kind.oldestWaiting ?? Infinity;
    const { failed, cursor, query, coverage } = this.#state;
    const pending = Math.min(failed.oldest ?? Infinity, cursor.next, waiting);
    await this.#feed.save(query.parts.table.layout.meta, pending);
    // The hold advances only after the results are durable, since it lets expiry remove rows.
    await coverage.hold(pending, await oldestKept(query));
  }

  /** Recomputes some of the windows that are outdated or were not stored. Returns false if there was nothing to do. */
  async catchUp(slice: TimeSlice): Promise<boolean> {
    const { clock } = this.#state.host.environment;
    const backlog = this.#backlog;
    const isComputing = backlog?.state === 'computing';
    if (isComputing) await this.#reduce(backlog, slice);
    const retry = this.#state.failed.due(clock.monotonic());
    if (retry !== undefined) {
      const request = { range: retry, only: retry.tables };
      const { next, failures } = await this.#kind.rewrite(this.#state, request, slice);
      const retryAt = clock.monotonic() + this.#state.host.retryMs;
      this.#state.failed.retried(retry, next, failures, retryAt);
    }
    return isComputing || retry !== undefined;
  }

  /** Recomputes a piece of the backlog, and ends it after the last. */
  async #reduce(backlog: Backlog, slice: TimeSlice): Promise<void> {
    const { clock } = this.#state.host.environment;
    const { ranges, retractions, recalculations } = backlog;
    const at = this.#kind.backlogOrder === 'oldestFirst' ? 0 : ranges.length - 1;
    const range = ranges[at];
    if (range !== undefined) {
      const began = clock.monotonic();
      const request = { range, retractions, mayBeLoad: this.#state.coverage.hasSizeLimit };
      const { next, failures, skipped } = await this.#kind.rewrite(this.#state, request, slice);
      await this.#state.coverage.noteSkipped(skipped);
      this.#state.noteFailures(failures, { from: range.from, end: next });
      if (skipped.length > 0) this.#kind.reportSkipped(this.#state, skipped);
      if (next < range.end) ranges[at] = { from: next, end: range.end };
      else ranges.splice(at, 1);
      backlog.spentMs += clock.monotonic() - began;
    }
    if (ranges.length > 0) return;
    const computed = await this.#computed();
    await this.#state.coverage.endRecalculations(recalculations, computed, slice.signal);
    this.#backlog = undefined;
    this.#kind.noteSpent?.(this.#state, backlog.spentMs);
    const pauseMs = Math.min(FOLLOW_PAUSE_FACTOR * backlog.spentMs, FOLLOW_PAUSE_MAX_MS);
    if (this.followsRows) this.#lateAt = Math.max(this.#lateAt, clock.monotonic() + pauseMs);
    await this.#save({ isUrgent: this.#kind.savesWhenIdle });
  }

  /** Tells the user of new tag values that the stored results do not follow. */
  #noteMoves(): void {
    const { coverage, host, query } = this.#state;
    const moves = coverage.moves.filter(({ at }) => at > this.#movedAt);
    if (moves.length === 0) return;
    this.#movedAt = moves.at(-1)!.at;
    const from = Math.min(...moves.map((move) => move.from));
    if (this.#kind.keepsMovedRows(this.#state, from))
      host.onNotice(describeMoved(this.#movedAt, query.partitions));
  }
}

/** Opens the change feed of a query's source at its stored offsets. */
function openFeed({ parts }: BoundQuery, host: JobHost): Promise<StreamFeed> {
  const { definition, source, base, plan, planEnvironment } = parts;
  const reader = {
    uid: definition.uid,
    source,
    precision: planEnvironment.precision,
    isRollup: definition.rollup !== undefined,
    // Only session, state and event windows follow new tag values. An interval is computed for all
    // partitions at once, so it cannot count a row in two of them.
    keyTagIds: (plan.rowWindows && plan.partitions?.keyTagIds) ?? [],
    baseUid: base?.uid,
  };
  return StreamFeed.open(reader, host.environment);
}
