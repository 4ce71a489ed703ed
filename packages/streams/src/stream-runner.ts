/**
 * Runs the continuous queries that the cluster assigns to this dnode. Only `tick`, which is called often, starts work.
 *
 * Queries run in short time slices, the one that has waited longest first. A query has at most one run at a time, and waits for
 * `retryMs` after a failure. A query that is dropped, killed or moved to another dnode has its run cancelled, and so has one that
 * makes no progress for long. After a jump of the wall clock, in either direction, progress is read from the result table again.
 */
import { TaosError, type Clock, type Logger } from '@tdnode/common';
import {
  NO_STREAM_PROGRESS,
  STREAM_ERROR_CHARACTERS,
  type StreamDefinition,
  type StreamProgress,
} from '@tdnode/contracts';
import { FatalStatements, type SelectEnvironment } from '@tdnode/taosc';
import type { ResultWriter } from './result-table.ts';
import { planStreamStep, type DelayRules } from './schedule.ts';
import { StreamJob } from './stream-job.ts';

/** Runs that may be started at once, of quick queries and of slow ones each, so that slow ones do not hold up the others. */
const RUNS_MAX = 4;
/** A query is slow if its current or last run took so long, ms. */
const SLOW_MS = 2000;
/** A run begins no further step after so many, or after so many ms. */
const STEPS_MAX = 16;
const TURN_MS = 100;
/** How often a runner looks, ms; no window is shorter than 10 ms. */
const TICK_MS = 100;
/** A wall clock that moves so much more or less than the monotonic one has jumped, ms. */
const JUMP_MS = 1000;
/** Nobody waits for longer without a look at the wall clock, which may be made slower or faster, ms. */
const WAIT_MAX_MS = 10_000;

/** A run of which nothing has come for so long hangs, ms: windows of a billion rows take less. */
const SILENT_MS = 600_000;
/** A run that was ended has so long to end, ms. */
const ENDS_WITHIN_MS = 120_000;

/** What a runner stands on. */
export interface StreamRunnerOptions {
  readonly environment: SelectEnvironment;
  /** The coordinator, which writes the results. */
  readonly writer: ResultWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** All continuous queries; undefined: another dnode runs them. */
  readonly definitions: () => readonly StreamDefinition[] | undefined;
  /** Whether continuous queries run at all (`stream`). */
  readonly isOn: () => boolean;
  /** Forgets a query all of whose windows are computed. */
  readonly finish: (definition: StreamDefinition) => Promise<void>;
  readonly delays: DelayRules & {
    /** How long a query that this dnode has just learnt of waits (`maxFirstStreamCompDelay`). */
    readonly firstMs: number;
    /** How long it waits after a failure (`retryStreamCompDelay`). */
    readonly retryMs: number;
  };
  /** Where it is noted how far each is, by uid. */
  readonly progress: Map<number, StreamProgress>;
}

/** A query that this dnode runs. */
interface Entry {
  readonly definition: StreamDefinition;
  job: StreamJob | undefined;
  run: Run | undefined;
  /** How many jumps of the wall clock it has heeded. */
  jumps: number;
  /** Monotonic ms. */
  notBefore: number;
  isSlow: boolean;
  /** When its oldest pending window is due, ms since 1970. Until that is known, when its first run is. */
  dueAt: number;
  progress: StreamProgress;
}

/** One run, as it is seen from outside. */
interface Run {
  readonly abort: AbortController;
  /** Monotonic ms. */
  readonly beganAt: number;
  /** When something came of it last, monotonic ms. */
  signAt: number;
  /** When it was told to end. */
  endedAt: number | undefined;
}

/** Schedules this dnode's continuous queries and reports their progress. */
export class StreamRunner {
  readonly #options: StreamRunnerOptions;
  readonly #entries = new Map<number, Entry>();
  readonly #runs = new Map<Run, Promise<void>>();
  readonly #fatal: FatalStatements;
  #timer: NodeJS.Timeout | undefined;
  /** Jumps of the wall clock so far. */
  #jumps = 0;
  /** Wall clock minus monotonic clock at the last tick. */
  #lead: number;

  constructor(options: StreamRunnerOptions) {
    this.#options = options;
    this.#fatal = new FatalStatements(options.clock);
    this.#lead = options.clock.now() - options.clock.monotonic();
  }

  /** Ticks until `close`. */
  start(): void {
    this.#timer ??= setInterval(() => this.tick(), TICK_MS).unref();
  }

  /** Begins what is due; never throws. */
  tick(): void {
    const { definitions, isOn, clock } = this.#options;
    this.#follow((isOn() ? definitions() : undefined) ?? []);
    const now = clock.monotonic();
    const lead = clock.now() - now;
    if (Math.abs(lead - this.#lead) > JUMP_MS) this.#jumps++;
    this.#lead = lead;
    for (const run of this.#runs.keys())
      if (now - run.signAt >= SILENT_MS)
        this.#end(run, new Error(`no progress for ${SILENT_MS / 1000} s`));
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
    const free = Math.max(0, RUNS_MAX - (entries.length - idle.length));
    const due = idle.filter(({ notBefore, jumps }) => notBefore <= now || jumps !== this.#jumps);
    for (const entry of due.toSorted((a, b) => a.notBefore - b.notBefore).slice(0, free)) {
      const run = { abort: new AbortController(), beganAt: now, signAt: now, endedAt: undefined };
      entry.run = run;
      const over = this.#run(entry, run).finally(() => this.#runs.delete(run));
      this.#runs.set(run, over);
    }
  }

  /** Throws while a run does not end that was told to: it keeps its place, and others may hang like it. */
  demandEnds(): void {
    const now = this.#options.clock.monotonic();
    for (const { endedAt = Infinity } of this.#runs.keys())
      if (now - endedAt >= ENDS_WITHIN_MS)
        throw new Error(
          `a continuous query is still running ${Math.round((now - endedAt) / 1000)} s after it was cancelled`,
        );
  }

  #end(run: Run, why: Error): void {
    run.endedAt ??= this.#options.clock.monotonic();
    run.abort.abort(why);
  }

  /** Resolves when nothing runs any more; begins nothing. */
  async idle(): Promise<void> {
    while (this.#runs.size > 0) await Promise.all(this.#runs.values());
  }

  /** Ends what runs, and begins nothing more. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#follow([]);
    await this.idle();
  }

  /** Takes up new queries, ends those that are gone. */
  #follow(definitions: readonly StreamDefinition[]): void {
    const { clock, delays, progress } = this.#options;
    const wanted = new Set(definitions.map(({ uid }) => uid));
    for (const [uid, entry] of this.#entries) {
      if (wanted.has(uid)) continue;
      if (entry.run !== undefined)
        this.#end(entry.run, new Error('it no longer runs on this dnode'));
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
      this.#fatal.failed(sql, error, clock.monotonic() - run.beganAt);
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
    const slice = { signal, onProgress: () => void (run.signAt = clock.monotonic()) };
    if (entry.jumps !== this.#jumps) entry.job = undefined;
    entry.jumps = this.#jumps;
    const host = {
      environment,
      writer,
      retryMs: delays.retryMs,
      onGap: () => this.#reportGap(entry),
    };
    const job = await (entry.job?.refreshed(signal) ?? StreamJob.open(definition, host, signal));
    entry.job = job;
    const endAt = clock.monotonic() + TURN_MS;
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      const now = clock.now();
      const step = planStreamStep(job.course, now, rulesOf(definition, delays));
      if (step.kind === 'finished' && job.isComplete) {
        await finish(definition);
        return delays.retryMs;
      }
      if (step.kind === 'run') {
        const began = clock.monotonic();
        await job.run(step, slice);
        const elapsedUs = Math.round((clock.monotonic() - began) * 1000);
        this.#report(entry, { ranAt: now, elapsedUs, cycles: entry.progress.cycles + 1 });
      }
      await job.poll(slice);
      if (!(await job.catchUp(slice)) && step.kind !== 'run')
        return Math.min(step.kind === 'wait' ? step.untilMs - clock.now() : Infinity, WAIT_MAX_MS);
      if (clock.monotonic() >= endAt) break;
    }
    return 0;
  }

  #report(entry: Entry, change: Partial<StreamProgress>): void {
    const { uid } = entry.definition;
    entry.progress = { ...entry.progress, ...change };
    if (this.#entries.get(uid) === entry) this.#options.progress.set(uid, entry.progress);
  }

  #reportLag(entry: Entry): void {
    const lagMs = Math.max(0, Math.round(this.#options.clock.now() - entry.dueAt));
    if (lagMs !== entry.progress.lagMs) this.#report(entry, { lagMs });
  }

  /** It stays on display as the last error, though the query goes on. */
  #reportGap(entry: Entry): void {
    const { id, db, table } = entry.definition;
    const error =
      'it fell behind the retained WAL (feedKeep, feedMaxSize), so all its windows are computed again';
    this.#options.logger.warn('QRY', `stream ${id} into ${db}.${table}: ${error}`);
    this.#report(entry, { error, errorAt: this.#options.clock.now() });
  }

  /** An error is logged once, however often it repeats, and stays on display after the query has recovered. */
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

/** A watermark replaces the delays of taos.cfg. */
function rulesOf({ options }: StreamDefinition, delays: DelayRules): DelayRules {
  return options?.watermarkMs === undefined
    ? delays
    : { ratio: Infinity, maxMs: options.watermarkMs };
}

function reasonOf(error: unknown): string {
  if (!(error instanceof TaosError)) return String(error);
  return `${error.message} (${error.code})${error.detail === undefined ? '' : `: ${error.detail}`}`;
}
