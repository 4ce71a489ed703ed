/**
 * Runs the continuous queries that the cluster gives to this dnode. `tick`, called often, begins what is due;
 * nothing else begins anything.
 *
 * Invariants: a query has at most one run at a time; what failed waits for `retryMs`; a query that is dropped or killed, or
 * given to another dnode, ends its run. Runs hold no state but how far each query is, which its table knows too: after a
 * jump of the wall clock, either way, it is looked up anew. A run that gives no sign of life for long is ended and tried again.
 */
import { TaosError, type Clock, type Logger } from '@tdnode/common';
import { CatalogCache } from '../catalog-cache.ts';
import { FatalStatements } from '../fatal-statements.ts';
import { Inserter } from '../insert.ts';
import type { SelectEnvironment } from '../select.ts';
import { planStreamStep, type DelayRules } from './schedule.ts';
import type { StreamDefinition, StreamProgress } from '@tdnode/rpc';
import { StreamJob } from './stream-job.ts';

/** Queries that run at once: each is a query of its own, and clients have theirs. */
const RUNS_MAX = 4;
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
  /** Of the last failure, which is not logged again and again. */
  failure: string | undefined;
}

/** One run, as it is seen from outside. */
interface Run {
  readonly abort: AbortController;
  /** When something came of it last, monotonic ms. */
  signAt: number;
  /** When it was told to end. */
  endedAt: number | undefined;
}

/** See the head of this file. */
export class StreamRunner {
  readonly #options: StreamRunnerOptions;
  readonly #entries = new Map<number, Entry>();
  readonly #runs = new Map<Run, Promise<void>>();
  readonly #fatal: FatalStatements;
  readonly #cache: CatalogCache;
  readonly #inserter: Inserter;
  #timer: NodeJS.Timeout | undefined;
  /** Jumps of the wall clock so far. */
  #jumps = 0;
  /** Wall clock minus monotonic clock at the last tick. */
  #lead: number;

  constructor(options: StreamRunnerOptions) {
    this.#options = options;
    this.#fatal = new FatalStatements(options.clock);
    const { mnode, vnodes } = options.environment;
    this.#cache = new CatalogCache(mnode);
    this.#inserter = new Inserter({ mnode, vnodes, cache: this.#cache, clock: options.clock });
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
      if (this.#runs.size >= RUNS_MAX) return;
      const isDue = entry.notBefore <= now || entry.jumps !== this.#jumps;
      if (entry.run !== undefined || !isDue) continue;
      const run: Run = { abort: new AbortController(), signAt: now, endedAt: undefined };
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
    this.#cache.close();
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
        failure: undefined,
      });
    }
  }

  async #run(entry: Entry, run: Run): Promise<void> {
    const { clock } = this.#options;
    const began = clock.monotonic();
    try {
      await this.#step(entry, run);
      entry.failure = undefined;
    } catch (error) {
      this.#fatal.failed(entry.definition.sql, error, clock.monotonic() - began);
      this.#failed(entry, error);
    } finally {
      entry.run = undefined;
    }
  }

  /** One run, or the time of the next. */
  async #step(entry: Entry, run: Run): Promise<void> {
    const { environment, clock, delays, finish } = this.#options;
    const { definition } = entry;
    const { signal } = run.abort;
    if (entry.jumps !== this.#jumps) entry.job = undefined;
    entry.jumps = this.#jumps;
    entry.job ??= await StreamJob.open(definition, environment, this.#inserter, signal);
    const { job } = entry;
    job.onProgress = () => (run.signAt = clock.monotonic());
    const now = clock.now();
    const step = planStreamStep(job.course, now, delays);
    if (step.kind === 'finished') return finish(definition);
    if (step.kind === 'wait') {
      await job.catchUp(signal);
      entry.notBefore = clock.monotonic() + Math.min(step.untilMs - now, WAIT_MAX_MS);
      return;
    }
    const began = clock.monotonic();
    await job.run(step, signal);
    this.#note(definition.uid, { ranAt: now, elapsedUs: (clock.monotonic() - began) * 1000 });
  }

  #note(uid: number, run: Omit<StreamProgress, 'cycles'>): void {
    const { progress } = this.#options;
    if (!this.#entries.has(uid)) return;
    const cycles = (progress.get(uid)?.cycles ?? 0) + 1;
    progress.set(uid, { ranAt: run.ranAt, elapsedUs: Math.round(run.elapsedUs), cycles });
  }

  /** What failed is looked at anew: tables may have changed; but what may have ended an engine waits as a client would. */
  #failed(entry: Entry, error: unknown): void {
    const { clock, logger, delays } = this.#options;
    const { definition } = entry;
    entry.job = undefined;
    const waitMs = Math.max(delays.retryMs, this.#fatal.refusedMs(definition.sql));
    entry.notBefore = clock.monotonic() + waitMs;
    if (this.#entries.get(definition.uid) !== entry) return;
    const text = reasonOf(error);
    if (text === entry.failure) return;
    entry.failure = text;
    logger.warn(
      'QRY',
      `stream ${definition.id} into ${definition.db}.${definition.table} failed and is retried every ${waitMs} ms: ${text}`,
    );
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof TaosError) return `${error.message} (${error.code}) ${error.detail ?? ''}`;
  return String(error);
}
