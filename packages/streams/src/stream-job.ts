/**
 * The progress of one continuous query: its next window, the windows that received late rows, and the tables that lack results.
 * Each call does a bounded piece of work, and a call that throws can be repeated.
 *
 * After a restart, or on another dnode, the query resumes after the last row of its result table. It then recomputes the windows that
 * were not known to be complete, and those of the rows in the change feed after its stored offsets.
 */
import { ticksPerSecond, timeArithmetic } from '@tdnode/common';
import type { StreamDefinition, TimeSpan } from '@tdnode/contracts';
import { BoundQuery, type RewriteScope, type StreamHost, type TimeSlice } from './bound-query.ts';
import { FailedTables } from './failed-tables.ts';
import type { WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';
import {
  dueAt,
  firstPiece,
  mergeRanges,
  windowAfter,
  windowAt,
  type DelayRules,
  type StreamCursor,
  type StreamStep,
} from './schedule.ts';
import { StreamFeed, type Gap, type WrittenRows } from './stream-feed.ts';
import { firstTime, lastTime } from './stream-reads.ts';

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
/** How often progress is stored, in ms. */
const SAVE_MS = 10_000;
/**
 * Tags of many tables are compared less often: the pause is this multiple of the comparison's
 * duration, up to a limit.
 */
const TAG_PAUSE_FACTOR = 50;
const TAG_PAUSE_MAX_MS = 300_000;
const MS_PER_DAY = 86_400_000;

type RunStep = Extract<StreamStep, { kind: 'run' }>;

/** What a job needs besides its query. */
export interface JobHost extends StreamHost {
  /** The delay before a failed table is retried. */
  readonly retryMs: number;
  /** Called when all windows must be recomputed because some of the feed was not read. */
  readonly onGap: (gap: Gap) => void;
}

/** Windows that late rows have made stale. */
interface Backlog {
  readonly ranges: WindowRange[];
  readonly written: WrittenRows;
  /** When they were found, in epoch ms. */
  readonly since: number;
}

interface Opened {
  readonly query: BoundQuery;
  readonly feed: StreamFeed;
  readonly cursor: StreamCursor;
  readonly hasResults: boolean;
}

/** One continuous query on this dnode. */
export class StreamJob {
  readonly #host: JobHost;
  readonly #feed: StreamFeed;
  readonly #failed = new FailedTables();
  #query: BoundQuery;
  #cursor: StreamCursor;
  #backlog: Backlog | undefined;
  /** The outcome of the last comparison of tags. */
  #tags: Awaited<ReturnType<BoundQuery['copyTags']>> = { tables: 0, problem: undefined };
  /** Monotonic ms. */
  #lateAt = -Infinity;
  #tagsAt = -Infinity;
  #saveAt = -Infinity;
  /** Windows that an earlier run may have left incomplete; undefined once they are in a backlog. */
  #unsure: TimeSpan | undefined;

  /** Determines where the query resumes. Throws TaosError if it cannot run. */
  static async open(
    definition: StreamDefinition,
    host: JobHost,
    signal: AbortSignal,
  ): Promise<StreamJob> {
    const query = await BoundQuery.open(definition, host, signal);
    const feed = await StreamFeed.open(definition.uid, query.parts.source, host.environment);
    return new StreamJob({ query, feed, ...(await cursorOf(query, signal)) }, host);
  }

  private constructor({ query, feed, cursor, hasResults }: Opened, host: JobHost) {
    this.#host = host;
    this.#feed = feed;
    this.#query = query;
    this.#cursor = cursor;
    const { windows, next, precision } = cursor;
    const times = timeArithmetic(precision);
    const count = query.parts.plan.tags === undefined ? UNSURE_WINDOWS : UNSURE_PARTITIONED_WINDOWS;
    const from =
      feed.completeBefore ?? times.add(next, -count * times.between(next, windows.next(next)));
    this.#unsure =
      (hasResults || feed.completeBefore !== undefined) && from < next
        ? { from, to: next }
        : undefined;
  }

  get cursor(): StreamCursor {
    return this.#cursor;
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

  /** Follows schema changes. Returns a new job if the source has been dropped and created again, otherwise this one. */
  async refreshed(signal: AbortSignal): Promise<StreamJob> {
    const query = await this.#query.refreshed(signal);
    if (query.parts.source.uid !== this.#query.parts.source.uid)
      return StreamJob.open(query.parts.definition, this.#host, signal);
    if (query !== this.#query) this.#tagsAt = -Infinity;
    this.#query = query;
    return this;
  }

  /** Computes and writes the windows of a step. If they are empty, it skips the empty ones that follow. */
  async run(step: RunStep, slice: TimeSlice): Promise<void> {
    const { isEmpty, failures } = await this.#query.write(step, slice);
    this.#noteFailures(failures, step);
    const rest = { from: step.end, end: step.openFrom };
    const next = isEmpty ? await this.#query.firstWithRows(rest, slice) : step.end;
    this.#cursor = { ...this.#cursor, next };
  }

  /** Checks for changed tag values and late rows, if that is due. */
  async poll(slice: TimeSlice): Promise<void> {
    const { clock } = this.#host.environment;
    const began = clock.monotonic();
    if (began >= this.#tagsAt) {
      this.#tags = await this.#query.copyTags(slice);
      const pause = Math.min(TAG_PAUSE_FACTOR * (clock.monotonic() - began), TAG_PAUSE_MAX_MS);
      this.#tagsAt = began + Math.max(POLL_MS, pause);
    }
    if (began < this.#lateAt || this.#backlog !== undefined) return;
    const written = await this.#feed.read(slice.onProgress);
    const ranges = this.#outdatedBy(written, await oldestKept(this.#query));
    if (written.gap !== undefined) this.#host.onGap(written.gap);
    this.#unsure = undefined;
    this.#lateAt = began + POLL_MS;
    if (ranges.length === 0) await this.#accept(written);
    else this.#backlog = { ranges, written, since: clock.now() };
  }

  /**
   * Called once all windows that these rows made stale have been recomputed or recorded as failed.
   */
  async #accept(written: WrittenRows): Promise<void> {
    const now = this.#host.environment.clock.monotonic();
    this.#feed.accept(written);
    if (now < this.#saveAt) return;
    this.#saveAt = now + SAVE_MS;
    const { meta } = this.#query.parts.table.layout;
    await this.#feed.save(meta, this.#failed.oldest ?? this.#cursor.next);
  }

  /** Recomputes some of the windows that are outdated or were not stored. Returns false if there was nothing to do. */
  async catchUp(slice: TimeSlice): Promise<boolean> {
    const { clock } = this.#host.environment;
    const backlog = this.#backlog;
    if (backlog !== undefined) {
      const { retractions } = backlog.written;
      const { from, end } = backlog.ranges.at(-1)!;
      const { next, failures } = await this.#rewrite({ from, end }, slice, { retractions });
      this.#noteFailures(failures, { from, end: next });
      backlog.ranges.splice(-1, 1, ...(next < end ? [{ from: next, end }] : []));
      if (backlog.ranges.length === 0) {
        this.#backlog = undefined;
        await this.#accept(backlog.written);
      }
    }
    const retry = this.#failed.due(clock.monotonic());
    if (retry !== undefined) {
      const { next, failures } = await this.#rewrite(retry, slice, { only: retry.tables });
      this.#failed.retried(retry, next, failures, clock.monotonic() + this.#host.retryMs);
    }
    return backlog !== undefined || retry !== undefined;
  }

  /**
   * Recomputes the first windows of a range, and returns where to continue, skipping any empty
   * windows that follow.
   */
  async #rewrite(
    range: WindowRange,
    slice: TimeSlice,
    scope: RewriteScope,
  ): Promise<{ next: number; failures: TableFailures }> {
    const { plan, table } = this.#query.parts;
    const tables = Math.max(1, this.#tags.tables, table.childTables?.count ?? 0);
    const fitting = Math.min(WINDOWS_MAX, Math.ceil(COMPARED_ROWS_MAX / tables));
    const piece = firstPiece(plan.windows, range, plan.looksAround ? 1 : fitting);
    const { isEmpty, failures } = await this.#query.rewrite(piece, slice, scope);
    const rest = { from: piece.end, end: range.end };
    return { next: isEmpty ? await this.#query.firstToRewrite(rest, slice) : piece.end, failures };
  }

  #noteFailures(failures: TableFailures, range: WindowRange): void {
    const { environment, retryMs } = this.#host;
    this.#failed.add(failures, range, environment.clock.monotonic() + retryMs);
  }

  /** The computed windows that these rows may belong to. A window that has lost rows to `keep` stays as it is. */
  #outdatedBy(written: WrittenRows, oldest: number): WindowRange[] {
    const { spans, retractions, gap, keptFrom } = written;
    const { windows, next } = this.#cursor;
    const { definition, plan, planEnvironment } = this.#query.parts;
    const { looksBack } = plan;
    const all = [...spans, ...retractions.map(({ time }) => ({ from: time, to: time }))];
    if (this.#unsure !== undefined) all.push(this.#unsure);
    const history = definition.options?.fillsHistory === false ? planEnvironment.now : keptFrom;
    if (gap !== undefined) all.push({ from: history, to: next });
    const begin = Math.max(oldest, windowAfter(windows, keptFrom));
    return mergeRanges(
      all.map(({ from, to }) => ({
        from: Math.max(begin, windows.first(from)),
        end: looksBack ? next : Math.min(next, windowAfter(windows, to)),
      })),
    );
  }
}

/** The start of the oldest window that the database of the results keeps. */
async function oldestKept({ parts }: BoundQuery): Promise<number> {
  const { definition, host, plan, planEnvironment } = parts;
  const { mnode, clock } = host.environment;
  const { precision } = planEnvironment;
  const times = timeArithmetic(precision);
  const keepDays = (await mnode.database(definition.db))?.options.keep[2] ?? 0;
  const kept = (keepDays * MS_PER_DAY * ticksPerSecond(precision)) / 1000;
  return windowAfter(plan.windows, times.add(times.fromMs(clock.now()), -kept));
}

/** Where the windows resume: after the last row of the result table, or at the beginning. */
async function cursorOf(
  query: BoundQuery,
  signal: AbortSignal,
): Promise<Pick<Opened, 'cursor' | 'hasResults'>> {
  const { definition, host, select, reader, plan, planEnvironment, table } = query.parts;
  const { windows, from, to, looksAround, tags } = plan;
  const { precision } = planEnvironment;
  const now = timeArithmetic(precision).fromMs(host.environment.clock.now());
  const fillsHistory = definition.options?.fillsHistory ?? true;
  const since = fillsHistory
    ? (from ?? planEnvironment.now)
    : Math.max(from ?? -Infinity, planEnvironment.now);
  const created = windowAt(windows, since);
  const first =
    from === undefined && fillsHistory ? await firstTime(select, reader, signal) : undefined;
  const begin = first === undefined ? created : Math.min(created, windows.first(first));
  const last = await lastTime(table.layout.meta, now, reader, signal);
  const resumed = last === undefined ? -Infinity : windowAfter(windows, last);
  const next = Math.max(begin, await oldestKept(query), resumed);
  const most = tags === undefined ? WINDOWS_MAX : PARTITIONED_WINDOWS_MAX;
  const cursor = { windows, next, to, precision, windowsMax: looksAround ? 1 : most };
  return { cursor, hasResults: last !== undefined };
}
