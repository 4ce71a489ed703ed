/**
 * The progress of one continuous query: its next window, the windows that received late rows, and the tables that lack results.
 * Each call does a bounded piece of work, and a call that throws can be repeated.
 *
 * Only the result table is durable: after a restart, or on another dnode, the query resumes after its last row.
 */
import { ticksPerSecond, timeArithmetic } from '@tdnode/common';
import type { StreamDefinition } from '@tdnode/rpc';
import { BoundQuery, type StreamHost, type TimeSlice } from './bound-query.ts';
import { FailedTables } from './failed-tables.ts';
import { LateRowsWatch, type LateRows } from './late-rows.ts';
import type { WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-subtables.ts';
import { dueAt, firstPiece, joinRanges, windowAfter, windowAt } from './schedule.ts';
import type { DelayRules, StreamCourse, StreamStep } from './schedule.ts';
import { firstTime, lastTime } from './stream-reads.ts';

/** Most windows of one run. With `partition by`, each has a row per table. */
const WINDOWS_MAX = 4096;
const PARTITIONED_WINDOWS_MAX = 32;
/** Stored rows that are held for comparison while windows are recomputed. */
const COMPARED_ROWS_MAX = 20_000;
/** Windows that are recomputed when a vnode cannot tell whether rows came late, as after its start. */
const UNSURE_WINDOWS = 100;
const UNSURE_PARTITIONED_WINDOWS = 5;
/** How often late rows and changed tag values are looked for, in ms. */
const POLL_MS = 5_000;
/** Tags of many tables are compared less often: the pause is so many times as long as the comparison, up to a limit. */
const TAG_PAUSE_FACTOR = 50;
const TAG_PAUSE_MAX_MS = 300_000;
const MS_PER_DAY = 86_400_000;

type RunStep = Extract<StreamStep, { kind: 'run' }>;

/** What a job needs besides its query. */
export interface JobHost extends StreamHost {
  /** The pause before a failed table is tried again. */
  readonly retryMs: number;
}

/** Windows that late rows have outdated. */
interface Backlog {
  readonly ranges: WindowRange[];
  readonly late: LateRows;
  /** When they were found, in ms since 1970. */
  readonly since: number;
}

/** One continuous query on this dnode. */
export class StreamJob {
  readonly #host: JobHost;
  readonly #late: LateRowsWatch;
  readonly #failed = new FailedTables();
  #query: BoundQuery;
  #course: StreamCourse;
  #backlog: Backlog | undefined;
  /** The outcome of the last comparison of tags. */
  #tags: Awaited<ReturnType<BoundQuery['copyTags']>> = { tables: 0, problem: undefined };
  /** Monotonic ms. */
  #lateAt = -Infinity;
  #tagsAt = -Infinity;

  /** Finds out where the query resumes. Throws TaosError if it cannot run. */
  static async open(
    definition: StreamDefinition,
    host: JobHost,
    signal: AbortSignal,
  ): Promise<StreamJob> {
    const query = await BoundQuery.open(definition, host, signal);
    return new StreamJob(query, await courseOf(query, signal), host);
  }

  private constructor(query: BoundQuery, course: StreamCourse, host: JobHost) {
    const { definition, source } = query.parts;
    this.#host = host;
    this.#late = new LateRowsWatch(definition.uid, source, host.environment);
    this.#query = query;
    this.#course = course;
  }

  get course(): StreamCourse {
    return this.#course;
  }

  /** What is wrong although the query runs. */
  get problem(): string | undefined {
    return this.#failed.reason ?? this.#tags.problem ?? this.#query.parts.table.layout.problem;
  }

  /** Whether every window before the course's next one is stored. */
  get isComplete(): boolean {
    return this.#backlog === undefined && this.#failed.oldest === undefined;
  }

  /** When its oldest pending window became or becomes due, in ms since 1970. */
  dueAt(rules: DelayRules): number {
    const oldest = this.#failed.oldest ?? this.#course.next;
    return Math.min(dueAt(this.#course, oldest, rules), this.#backlog?.since ?? Infinity);
  }

  /** Follows schema changes. Returns a new job if the source has been dropped and created again, otherwise this one. */
  async refreshed(signal: AbortSignal): Promise<StreamJob> {
    const query = await this.#query.refreshed(signal);
    if (query.parts.source.uid !== this.#query.parts.source.uid)
      return new StreamJob(query, await courseOf(query, signal), this.#host);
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
    this.#course = { ...this.#course, next };
  }

  /** Looks for changed tag values and late rows, if it is time to. */
  async poll(slice: TimeSlice): Promise<void> {
    const { clock } = this.#host.environment;
    const began = clock.monotonic();
    if (began >= this.#tagsAt) {
      this.#tags = await this.#query.copyTags(slice);
      const pause = Math.min(TAG_PAUSE_FACTOR * (clock.monotonic() - began), TAG_PAUSE_MAX_MS);
      this.#tagsAt = began + Math.max(POLL_MS, pause);
    }
    if (began < this.#lateAt || this.#backlog !== undefined) return;
    const late = await this.#late.ask(this.#query.parts.source.vgId);
    const ranges = this.#outdatedBy(late, await oldestKept(this.#query));
    if (ranges.length === 0) late.heeded();
    else this.#backlog = { ranges, late, since: clock.now() };
    this.#lateAt = began + POLL_MS;
  }

  /** Recomputes some of the windows that are outdated or were not stored. Returns false if there was nothing to do. */
  async catchUp(slice: TimeSlice): Promise<boolean> {
    const { clock } = this.#host.environment;
    const backlog = this.#backlog;
    if (backlog !== undefined) {
      const { from, end } = backlog.ranges.at(-1)!;
      const { next, failures } = await this.#rewrite({ from, end }, slice);
      this.#noteFailures(failures, { from, end: next });
      backlog.ranges.splice(-1, 1, ...(next < end ? [{ from: next, end }] : []));
      if (backlog.ranges.length === 0) {
        backlog.late.heeded();
        this.#backlog = undefined;
      }
    }
    const retry = this.#failed.due(clock.monotonic());
    if (retry !== undefined) {
      const { next, failures } = await this.#rewrite(retry, slice, retry.tables);
      this.#failed.retried(retry, next, failures, clock.monotonic() + this.#host.retryMs);
    }
    return backlog !== undefined || retry !== undefined;
  }

  /** Recomputes the first windows of a range, and returns where to go on: after any empty ones that follow. */
  async #rewrite(
    range: WindowRange,
    slice: TimeSlice,
    only?: ReadonlySet<string>,
  ): Promise<{ next: number; failures: TableFailures }> {
    const { plan, table } = this.#query.parts;
    const tables = Math.max(1, this.#tags.tables, table.subtables?.count ?? 0);
    const fitting = Math.min(WINDOWS_MAX, Math.ceil(COMPARED_ROWS_MAX / tables));
    const piece = firstPiece(plan.windows, range, plan.looksAround ? 1 : fitting);
    const { isEmpty, failures } = await this.#query.rewrite(piece, slice, only);
    const rest = { from: piece.end, end: range.end };
    return { next: isEmpty ? await this.#query.firstWithRows(rest, slice) : piece.end, failures };
  }

  #noteFailures(failures: TableFailures, range: WindowRange): void {
    const { environment, retryMs } = this.#host;
    this.#failed.add(failures, range, environment.clock.monotonic() + retryMs);
  }

  /** The computed windows that these rows may belong to. A window that has lost rows to `keep` stays as it is. */
  #outdatedBy({ stretches, isWhole, keptFrom }: LateRows, oldest: number): WindowRange[] {
    const { windows, next, precision } = this.#course;
    const times = timeArithmetic(precision);
    const { tags, looksBack } = this.#query.parts.plan;
    const unsure = tags !== undefined ? UNSURE_PARTITIONED_WINDOWS : UNSURE_WINDOWS;
    const unsureFrom = times.add(next, -unsure * times.between(next, windows.next(next)));
    const all = isWhole ? stretches : [...stretches, { from: unsureFrom, to: next }];
    const begin = Math.max(oldest, windowAfter(windows, keptFrom));
    return joinRanges(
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
async function courseOf(query: BoundQuery, signal: AbortSignal): Promise<StreamCourse> {
  const { host, select, reader, plan, planEnvironment, table } = query.parts;
  const { windows, from, to, looksAround, tags } = plan;
  const { precision } = planEnvironment;
  const now = timeArithmetic(precision).fromMs(host.environment.clock.now());
  const created = windowAt(windows, from ?? planEnvironment.now);
  const first = from === undefined ? await firstTime(select, reader, signal) : undefined;
  const begin = first === undefined ? created : Math.min(created, windows.first(first));
  const last = await lastTime(table.layout.meta, now, reader, signal);
  const resumed = last === undefined ? -Infinity : windowAfter(windows, last);
  const next = Math.max(begin, await oldestKept(query), resumed);
  const most = tags === undefined ? WINDOWS_MAX : PARTITIONED_WINDOWS_MAX;
  return { windows, next, to, precision, windowsMax: looksAround ? 1 : most };
}
