import {
  TaosError,
  backoffMs,
  reportIfBug,
  type Backoff,
  type Clock,
  type Logger,
} from '@tdnode/common';
import type { TransferDefinition, TransferProgress } from '@tdnode/contracts';
import { describeStored } from '@tdnode/sql';
import type { RunTransfer } from './transfer-run.ts';
import { TransferTracker } from './transfer-tracker.ts';

/** A run that outlasts the longest delay resets it. */
const BACKOFF: Backoff = { firstMs: 500, maxMs: 10_000 };
/**
 * How long a source goes on while its dnode has no mnode leader, as in an election. If it has moved
 * meanwhile, the broker closes this connection in favour of the new one.
 */
const UNASSIGNED_SOURCE_MS = 60_000;

/** The dependencies of a `TransferRunner`. */
export interface TransferRunnerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the transfers assigned to this dnode; undefined while it is offline in its cluster. */
  readonly definitions: () => readonly TransferDefinition[] | undefined;
  readonly run: Readonly<Record<TransferDefinition['kind'], RunTransfer>>;
  /** Receives the progress of each transfer, by uid, and keeps it until its last run has ended. */
  readonly progress: Map<number, TransferProgress>;
}

interface Entry {
  readonly tracker: TransferTracker;
  /** The last that was assigned. */
  definition: TransferDefinition;
  /** Set while it runs. */
  abort: AbortController | undefined;
  /** The earliest start of its next run, in monotonic ms. */
  notBefore: number;
  /** Its failed runs in a row. */
  failures: number;
}

/**
 * Starts, stops and retries the sources and pipes that the cluster assigns to this dnode. It has no
 * timer: `tick` starts work.
 */
export class TransferRunner {
  readonly #options: TransferRunnerOptions;
  readonly #entries = new Map<number, Entry>();
  /** By kind and name, so that a transfer also waits for the last run of a dropped one of its name. */
  readonly #runs = new Map<string, Promise<void>>();
  /** When the assignment was last known, in monotonic ms. */
  #assignedAt = -Infinity;
  #isClosed = false;

  constructor(options: TransferRunnerOptions) {
    this.#options = options;
  }

  /** Makes the runs match the assignment. Returns whether this dnode has any transfer. */
  tick(): boolean {
    const definitions = this.#isClosed ? [] : this.#options.definitions();
    const uids = new Set(definitions?.map(({ uid }) => uid));
    const now = this.#options.clock.monotonic();
    if (definitions !== undefined) this.#assignedAt = now;
    const keepsSources = definitions === undefined && now - this.#assignedAt < UNASSIGNED_SOURCE_MS;
    for (const [uid, { abort, tracker, definition }] of this.#entries) {
      tracker.tick();
      if (uids.has(uid) || (keepsSources && definition.kind === 'source')) continue;
      if (abort !== undefined) abort.abort(new Error('it no longer runs on this dnode'));
      // The totals and the lag outlast an election of the mnode leader.
      else if (definitions !== undefined) this.#remove(uid);
    }
    for (const definition of definitions ?? []) this.#advance(definition);
    return this.#entries.size > 0;
  }

  /** Aborts the runs of the matching transfers. They start again without a delay, unless they are paused. */
  restart(matches: (definition: TransferDefinition) => boolean): void {
    for (const definition of this.#options.definitions() ?? []) {
      const entry = this.#entries.get(definition.uid);
      if (entry === undefined || !matches(definition)) continue;
      restartRun(entry, new Error('its settings have changed'));
    }
  }

  /** Aborts all runs, waits for them, and starts no more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.tick();
    await Promise.all(this.#runs.values());
  }

  #advance(definition: TransferDefinition): void {
    const { uid, source } = definition;
    // A new source of the same name neither waits for a session's end nor holds it up.
    const label = source?.session === 'ending' ? String(uid) : describeStored(definition);
    const entry = this.#entries.get(uid) ?? this.#add(definition);
    if (source?.revision !== entry.definition.source?.revision)
      restartRun(entry, new Error('it was altered'));
    entry.definition = definition;
    if (entry.abort !== undefined) {
      if (definition.isPaused) entry.abort.abort(new Error('it is paused'));
    } else if (definition.isPaused) {
      entry.tracker.setStatus('paused');
      entry.notBefore = -Infinity;
      entry.failures = 0;
    } else if (!this.#runs.has(label) && entry.notBefore <= this.#options.clock.monotonic()) {
      const ended = this.#run(definition, entry).finally(() => {
        this.#runs.delete(label);
        // Messages with QoS 0 are lost until an altered source is connected again.
        if (source?.revision !== entry.definition.source?.revision) this.tick();
      });
      this.#runs.set(label, ended);
    }
  }

  #add(definition: TransferDefinition): Entry {
    const { uid } = definition;
    const { clock, logger, progress } = this.#options;
    const tracker = new TransferTracker(describeStored(definition), clock, logger);
    const entry = { tracker, definition, abort: undefined, notBefore: -Infinity, failures: 0 };
    this.#entries.set(uid, entry);
    progress.set(uid, tracker.progress);
    return entry;
  }

  #remove(uid: number): void {
    this.#entries.delete(uid);
    this.#options.progress.delete(uid);
  }

  async #run(definition: TransferDefinition, entry: Entry): Promise<void> {
    const { clock, run } = this.#options;
    const abort = (entry.abort = new AbortController());
    const beganAt = clock.monotonic();
    let reason = 'it ended unexpectedly';
    try {
      await run[definition.kind](entry.tracker.begin(definition, abort.signal));
    } catch (error) {
      reportIfBug(error);
      reason = reasonOf(error);
    }
    entry.abort = undefined;
    if (abort.signal.aborted) return entry.tracker.setStatus('waiting');
    abort.abort(new Error(reason));
    entry.tracker.fail(reason);
    if (clock.monotonic() - beganAt >= BACKOFF.maxMs) entry.failures = 0;
    entry.notBefore = clock.monotonic() + backoffMs(BACKOFF, ++entry.failures);
  }
}

function restartRun(entry: Entry, reason: Error): void {
  entry.abort?.abort(reason);
  entry.notBefore = -Infinity;
  entry.failures = 0;
}

function reasonOf(error: unknown): string {
  if (error instanceof TaosError && error.detail !== undefined)
    return `${error.message}: ${error.detail}`;
  // A connection to a host with several addresses fails without a message of its own.
  if (error instanceof AggregateError && error.message === '')
    return error.errors.map(reasonOf).join('; ');
  return (error instanceof Error && error.message) || String(error);
}
