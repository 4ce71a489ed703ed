/**
 * Runs the continuous queries that the cluster assigns to this dnode. Only the periodic `tick`
 * starts work.
 *
 * Queries run in short time slices, the one that has waited longest first. A query has at most one
 * run at a time, and waits for `retryMs` after a failure. A run is cancelled if its query is
 * dropped, killed or moved to another dnode, or if it makes no progress for a long time. After the
 * wall clock jumps in either direction, progress is read from the result table again.
 */
import {
  TaosError,
  Ticker,
  fairStarts,
  reportIfBug,
  type Clock,
  type Logger,
} from '@tdnode/common';
import {
  NO_STREAM_PROGRESS,
  STREAM_ERROR_CHARACTERS,
  type StreamDefinition,
  type StreamProgress,
} from '@tdnode/contracts';
import { StatementQuarantine, type SelectEnvironment } from '@tdnode/coordinator';
import { openStreamJob } from './job-index.ts';
import type { ResultWriter } from './result-table.ts';
import { planStreamStep, type DelayRules } from './schedule.ts';
import type { StreamJob } from './stream-job.ts';

/**
 * Limit on concurrent runs, counted separately for fast and slow queries so that slow ones do not
 * block the others. A user without a run may exceed it by one.
 */
const RUNS_MAX = 4;
/** A query is slow if its current or last run took this long. */
const SLOW_MS = 2000;
/** A run starts no further step after this many steps or `SLICE_MS`. */
const STEPS_MAX = 16;
const SLICE_MS = 100;
/** The tick interval. No window is shorter than 10 ms. */
const TICK_MS = 100;
/** The wall clock has jumped if it diverges from the monotonic clock by this much between ticks. */
const JUMP_MS = 1000;
/** The longest wait before the wall clock is checked again, because it may be slewed. */
const WAIT_MAX_MS = 10_000;

/** A run without progress for this long is hung. Windows of a billion rows take less. */
const HUNG_MS = 600_000;
/** How long a cancelled run may take to end. */
const CANCEL_TIMEOUT_MS = 120_000;

/** The dependencies and settings of a `StreamRunner`. */
export interface StreamRunnerOptions {
  readonly environment: SelectEnvironment;
  /** The coordinator, which writes the results. */
  readonly writer: ResultWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the continuous queries assigned to this dnode; undefined means none. */
  readonly definitions: () => readonly StreamDefinition[] | undefined;
  /** Whether continuous queries are enabled (taos.cfg `stream`). */
  readonly isOn: () => boolean;
  /** Drops a query whose windows have all been computed. */
  readonly finish: (definition: StreamDefinition) => Promise<void>;
  readonly delays: DelayRules & {
    /** The delay before a newly assigned query first runs (`maxFirstStreamCompDelay`). */
    readonly firstMs: number;
    /** The delay after a failure (`retryStreamCompDelay`). */
    readonly retryMs: number;
  };
  /** Receives the progress of each query, by uid. */
  readonly progress: Map<number, StreamProgress>;
}

/** A query that this dnode runs. */
interface Entry {
  readonly definition: StreamDefinition;
  job: StreamJob | undefined;
  run: Run | undefined;
  /** The number of wall clock jumps that it has accounted for. */
  jumps: number;
  /** The earliest start of its next run, in monotonic ms. */
  notBefore: number;
  isSlow: boolean;
  /**
   * When its oldest pending window is due, in epoch ms. Until that is known, the time of its first
   * run.
   */
  dueAt: number;
  progress: StreamProgress;
}

/** The runner's handle on one run. */
interface Run {
  readonly abort: AbortController;
  /** Monotonic ms. */
  readonly beganAt: number;
  /** Time of the last progress, in monotonic ms. */
  progressAt: number;
  /** When the run was cancelled. */
  cancelledAt: number | undefined;
}

/** Schedules this dnode's continuous queries and reports their progress. */
export class StreamRunner {
  readonly #options: StreamRunnerOptions;
  readonly #entries = new Map<number, Entry>();
  readonly #runs = new Map<Run, Promise<void>>();
  readonly #fatal: StatementQuarantine;
  #ticker: Ticker | undefined;
  /** Jumps of the wall clock so far. */
  #jumps = 0;
  /** Wall clock minus monotonic clock at the last tick. */
  #clockOffset: number;

  constructor(options: StreamRunnerOptions) {
    this.#options = options;
    this.#fatal = new StatementQuarantine(options.clock);
    this.#clockOffset = options.clock.now() - options.clock.monotonic();
  }

  /** Ticks until `close`. Each tick also calls `tickOthers`, which returns whether it has work. */
  start(tickOthers: () => boolean): void {
    this.#ticker ??= new Ticker(this.#options.clock, TICK_MS, () => {
      this.tick();
      return tickOthers() || this.#entries.size > 0;
    });
  }

  /** Starts the runs that are due. Never throws. */
  tick(): void {
    const { definitions, isOn, clock } = this.#options;
    this.#reconcile((isOn() ? definitions() : undefined) ?? []);
    const now = clock.monotonic();
    const clockOffset = clock.now() - now;
    if (Math.abs(clockOffset - this.#clockOffset) > JUMP_MS) this.#jumps++;
    this.#clockOffset = clockOffset;
    for (const run of this.#runs.keys())
      if (now - run.progressAt >= HUNG_MS)
        this.#cancel(run, new Error(`no progress for ${HUNG_MS / 1000} s`));
    for (const entry of this.#entries.values()) {
      if (entry.run !== undefined && now - entry.run.beganAt >= SLOW_MS) entry.isSlow = true;
      this.#reportLag(entry);
    }
    this.#startDue(now, false);
    this.#startDue(now, true);
  }

  #startDue(now: number, isSlow: boolean): void {
    const entries = [...this.#entries.values()].filter((entry) => entry.isSlow === isSlow);
    const idle = entries.filter(({ run }) => run === undefined);
    const running = entries.filter(({ run }) => run !== undefined).map(userOf);
    const due = idle
      .filter(({ notBefore, jumps }) => notBefore <= now || jumps !== this.#jumps)
      .toSorted((a, b) => a.notBefore - b.notBefore);
    for (const entry of fairStarts(due, userOf, running, RUNS_MAX)) {
      const run = {
        abort: new AbortController(),
        beganAt: now,
        progressAt: now,
        cancelledAt: undefined,
      };
      entry.run = run;
      const over = this.#run(entry, run).finally(() => this.#runs.delete(run));
      this.#runs.set(run, over);
    }
  }

  /**
   * Throws while a cancelled run fails to end. Such a run keeps its slot, and others may hang in
   * the same way.
   */
  checkForHungRuns(): void {
    const now = this.#options.clock.monotonic();
    for (const { cancelledAt = Infinity } of this.#runs.keys())
      if (now - cancelledAt >= CANCEL_TIMEOUT_MS)
        throw new Error(
          `a continuous query is still running ${Math.round((now - cancelledAt) / 1000)} s after it was cancelled`,
        );
  }

  #cancel(run: Run, why: Error): void {
    run.cancelledAt ??= this.#options.clock.monotonic();
    run.abort.abort(why);
  }

  /** Resolves when no run is active. Starts none. */
  async idle(): Promise<void> {
    while (this.#runs.size > 0) await Promise.all(this.#runs.values());
  }

  /** Cancels all runs and starts no more. */
  async close(): Promise<void> {
    this.#ticker?.stop();
    this.#reconcile([]);
    await this.idle();
  }

  /** Adds newly assigned queries, cancels those that are gone, and restarts those that have changed. */
  #reconcile(definitions: readonly StreamDefinition[]): void {
    const { clock, delays, progress } = this.#options;
    const assigned = new Map(definitions.map((definition) => [definition.uid, definition]));
    for (const [uid, entry] of this.#entries) {
      if (isUnchanged(entry.definition, assigned.get(uid))) continue;
      if (entry.run !== undefined)
        this.#cancel(entry.run, new Error('it no longer runs on this dnode'));
      this.#entries.delete(uid);
      progress.delete(uid);
    }
    for (const definition of definitions) {
      if (this.#entries.has(definition.uid)) continue;
      this.#entries.set(definition.uid, {
        definition,
        job: undefined,
        run: undefined,
        jumps: this.#jumps,
        notBefore: clock.monotonic() + delays.firstMs,
        isSlow: false,
        dueAt: clock.now() + delays.firstMs,
        progress: NO_STREAM_PROGRESS,
      });
    }
  }

  async #run(entry: Entry, run: Run): Promise<void> {
    const { clock, delays } = this.#options;
    const { sql } = entry.definition;
    try {
      const waitMs = await this.#runSlice(entry, run);
      entry.notBefore = clock.monotonic() + waitMs;
      this.#reportError(entry, entry.job?.problem, delays.retryMs);
    } catch (error) {
      // A query that may have crashed an engine waits as long as a client's would.
      this.#fatal.recordFailure(sql, error, clock.monotonic() - run.beganAt);
      const waitMs = Math.max(delays.retryMs, this.#fatal.refusedMs(sql));
      entry.notBefore = clock.monotonic() + waitMs;
      this.#reportError(entry, reasonOf(error), waitMs);
    } finally {
      entry.run = undefined;
      entry.isSlow = clock.monotonic() - run.beganAt >= SLOW_MS;
      entry.dueAt = entry.job?.dueAt(rulesOf(entry.definition, delays)) ?? entry.dueAt;
      this.#reportLag(entry);
    }
  }

  /** Alternates between new windows and older ones for a short while. Returns the ms until there is more to do. */
  async #runSlice(entry: Entry, run: Run): Promise<number> {
    const { environment, writer, clock, delays, finish } = this.#options;
    const { definition } = entry;
    const { signal } = run.abort;
    const slice = { signal, onProgress: () => void (run.progressAt = clock.monotonic()) };
    if (entry.jumps !== this.#jumps) entry.job = undefined;
    entry.jumps = this.#jumps;
    const host = {
      environment,
      writer,
      retryMs: delays.retryMs,
      onNotice: (text: string) => this.#reportNotice(entry, text),
    };
    const job = await (entry.job?.refreshed(signal) ?? openStreamJob(definition, host, signal));
    entry.job = job;
    const endAt = clock.monotonic() + SLICE_MS;
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      const now = clock.now();
      const step = planStreamStep(job.cursor, now, rulesOf(definition, delays));
      if (step.kind === 'finished' && job.isComplete) {
        await finish(definition);
        return delays.retryMs;
      }
      const began = clock.monotonic();
      if (step.kind === 'run') {
        await job.run(step, slice);
        this.#reportCycle(entry, now, began);
      }
      await job.poll(slice);
      const hasCaughtUp = await job.catchUp(slice);
      if (hasCaughtUp && job.followsRows) this.#reportCycle(entry, now, began);
      if (!hasCaughtUp && step.kind !== 'run') {
        await job.rest();
        const dueInMs = step.kind === 'wait' ? step.untilMs - clock.now() : Infinity;
        return Math.min(dueInMs, job.pollsInMs, WAIT_MAX_MS);
      }
      if (clock.monotonic() >= endAt) break;
    }
    return 0;
  }

  #report(entry: Entry, change: Partial<StreamProgress>): void {
    const { uid } = entry.definition;
    entry.progress = { ...entry.progress, ...change };
    if (this.#entries.get(uid) === entry) this.#options.progress.set(uid, entry.progress);
  }

  /** `ranAt` is in epoch ms, and `began` in monotonic ms. */
  #reportCycle(entry: Entry, ranAt: number, began: number): void {
    const elapsedUs = Math.round((this.#options.clock.monotonic() - began) * 1000);
    this.#report(entry, { ranAt, elapsedUs, cycles: entry.progress.cycles + 1 });
  }

  #reportLag(entry: Entry): void {
    const lagMs = Math.max(0, Math.round(this.#options.clock.now() - entry.dueAt));
    if (lagMs !== entry.progress.lagMs) this.#report(entry, { lagMs });
  }

  /** Shows a notice as the last error, although the query continues. A repeated one is logged once. */
  #reportNotice(entry: Entry, error: string): void {
    const { id, db, table } = entry.definition;
    if (error !== entry.progress.error)
      this.#options.logger.warn('QRY', `stream ${id} into ${db}.${table}: ${error}`);
    this.#report(entry, { error, errorAt: this.#options.clock.now() });
  }

  /**
   * Logs an error once, however often it repeats. It stays visible as the last error after the
   * query has recovered.
   */
  #reportError(entry: Entry, reason: string | undefined, retryMs: number): void {
    const { clock, logger } = this.#options;
    const { definition, progress } = entry;
    if (this.#entries.get(definition.uid) !== entry) return;
    const stream = `stream ${definition.id} into ${definition.db}.${definition.table}`;
    if (reason === undefined) {
      if (progress.isFailing) logger.info('QRY', `${stream} has recovered`);
      this.#report(entry, { isFailing: false });
      return;
    }
    const error = reason.slice(0, STREAM_ERROR_CHARACTERS);
    if (!progress.isFailing || error !== progress.error)
      logger.warn('QRY', `${stream} failed and is retried every ${retryMs} ms: ${reason}`);
    this.#report(entry, { isFailing: true, error, errorAt: clock.now() });
  }
}

/** A query can get a new owner, and a rollup a new `keep` or new names. */
function isUnchanged(before: StreamDefinition, now: StreamDefinition | undefined): boolean {
  if (before.user !== now?.user || before.rollup?.keepDays !== now.rollup?.keepDays) return false;
  return before.db === now.db && before.table === now.table && before.sql === now.sql;
}

/** A watermark replaces the delays of taos.cfg. */
function rulesOf({ options }: StreamDefinition, delays: DelayRules): DelayRules {
  return options?.watermarkMs === undefined
    ? delays
    : { ratio: Infinity, maxMs: options.watermarkMs };
}

function reasonOf(error: unknown): string {
  reportIfBug(error);
  if (!(error instanceof TaosError)) return String(error);
  return `${error.message} (${error.code})${error.detail === undefined ? '' : `: ${error.detail}`}`;
}

function userOf({ definition }: Entry): string {
  return definition.user;
}
