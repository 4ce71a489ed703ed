/**
 * Long-running work of the mnode leader: backups, restores, splits and balancing. Jobs on the same
 * database run one at a time. Each leaves the cluster consistent wherever it is interrupted.
 */
import { once } from 'node:events';
import { ErrorCode, TaosError, errorMessageOf, type Clock, type Logger } from '@tdnode/common';

/** Finished jobs that `show jobs` still lists. */
const FINISHED_KEPT = 100;
/** Maximum number of waiting or running jobs. */
const UNFINISHED_MAX = 100;

/** The handle that a running job uses to observe cancellation and report progress. */
export interface Job {
  readonly id: number;
  /** Aborted by `kill job`, and when this mnode stops being the leader. */
  readonly signal: AbortSignal;
  /** The current activity; afterwards the result or error. */
  message: string;
  doneBytes: number;
  totalBytes: number;
}

/** A job, as `show jobs` lists it. */
export interface ListedJob extends Job {
  readonly statement: string;
  readonly user: string;
  readonly created: number;
  state: 'waiting' | 'running' | 'done' | 'failed';
  /** The error code of a failed job; otherwise 0. */
  code: number;
}

/** A job to start. */
export interface NewJob {
  /** Set for a job that an earlier leader has started. */
  readonly id?: number;
  readonly statement: string;
  readonly user: string;
  /** The databases that no other job may work on meanwhile; undefined: all. */
  readonly databases: readonly string[] | undefined;
  /** Resolves with a summary of the result. */
  readonly run: (job: Job) => Promise<string>;
  /** Called when the job has ended. Must not reject. */
  readonly onEnd?: (job: ListedJob) => Promise<void>;
}

interface Entry {
  readonly job: ListedJob;
  readonly databases: readonly string[] | undefined;
  readonly controller: AbortController;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

/** Queues, runs and lists the jobs of one mnode. */
export class Jobs {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #unfinished = new Map<number, Entry>();
  #finished: ListedJob[] = [];
  #lastId = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Whether `start` would refuse a new job. */
  get isFull(): boolean {
    return this.#unfinished.size >= UNFINISHED_MAX;
  }

  /**
   * Queues a job and returns it immediately. Its id is a timestamp, so that another leader does not
   * reuse it.
   */
  start(order: NewJob): ListedJob {
    const { statement, user, databases } = order;
    if (order.id === undefined && this.isFull)
      throw new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
        detail: `${UNFINISHED_MAX} jobs are waiting or running; see show jobs`,
      });
    const created = order.id ?? this.#clock.now();
    const id = order.id ?? Math.max(this.#lastId + 1, Math.floor(created));
    this.#lastId = Math.max(this.#lastId, id);
    const controller = new AbortController();
    const progress = {
      state: 'waiting',
      message: '',
      doneBytes: 0,
      totalBytes: 0,
      code: 0,
    } as const;
    const job: ListedJob = { id, statement, user, created, signal: controller.signal, ...progress };
    const earlier = [...this.#unfinished.values()].filter(
      (other) => databases?.some((db) => other.databases?.includes(db) ?? true) ?? true,
    );
    this.#unfinished.set(id, { job, databases, controller, ended: this.#run(job, earlier, order) });
    return job;
  }

  /** Returns all known jobs, oldest first. */
  list(): ListedJob[] {
    const unfinished = Array.from(this.#unfinished.values(), ({ job }) => job);
    return [...this.#finished, ...unfinished].sort((a, b) => a.id - b.id);
  }

  /** The oldest job on this database that is waiting or running. */
  firstOn(db: string): ListedJob | undefined {
    return [...this.#unfinished.values()].find(({ databases }) => databases?.includes(db) ?? true)
      ?.job;
  }

  /** Resolves once the job is neither waiting nor running. */
  async ended(id: number): Promise<void> {
    await this.#unfinished.get(id)?.ended;
  }

  /** Cancels a job. Returns false if no such job is waiting or running. */
  kill(id: number): boolean {
    const entry = this.#unfinished.get(id);
    entry?.controller.abort(
      new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, { detail: 'the job was killed' }),
    );
    return entry !== undefined;
  }

  /** Stops all jobs, because this mnode is no longer the leader. */
  abandon(): void {
    const reason = new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
      detail: 'the mnode leader changed or stopped; run the statement again',
    });
    for (const { controller } of this.#unfinished.values()) controller.abort(reason);
  }

  async #run(job: ListedJob, earlier: readonly Entry[], { run, onEnd }: NewJob): Promise<void> {
    try {
      if (earlier.length > 0) job.message = `waiting for job ${earlier[0]!.job.id}`;
      await unlessKilled(job, Promise.all(earlier.map(({ ended }) => ended)));
      job.state = 'running';
      job.message = await run(job);
      job.state = 'done';
    } catch (error) {
      job.state = 'failed';
      job.message = errorMessageOf(error);
      job.code = error instanceof TaosError ? error.code : ErrorCode.MND_APP_ERROR;
    }
    const line = `job ${job.id} (${job.statement}) ${job.state}: ${job.message}`;
    const levelOfFailure = job.signal.aborted ? 'warn' : 'error';
    this.#logger[job.state === 'done' ? 'info' : levelOfFailure]('MND', line);
    this.#unfinished.delete(job.id);
    this.#finished = [...this.#finished.slice(1 - FINISHED_KEPT), job];
    await onEnd?.(job);
  }
}

/** Waits for shared work, but throws as soon as the job is killed. The work itself continues. */
export async function unlessKilled<T>({ signal }: Job, work: Promise<T>): Promise<T> {
  const aborted = signal.aborted ? undefined : once(signal, 'abort');
  await Promise.race([Promise.allSettled([work]), aborted]);
  signal.throwIfAborted();
  return work;
}

/**
 * Processes `items`, at most `limit` at a time. After a failure it starts no more, waits for the
 * running ones, and throws the first error.
 */
export async function forEachLimited<T>(
  items: Iterable<T>,
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = [...items].values();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (const item of queue) {
      await work(item).catch((error: unknown) => failures.push(error));
      if (failures.length > 0) return;
    }
  };
  await Promise.all(Array.from({ length: limit }, worker));
  if (failures.length > 0) throw failures[0];
}

/** Processes `items` in order, and fetches the next one meanwhile. No work runs once it has settled. */
export async function forEachReadingAhead<T>(
  items: AsyncIterable<T>,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  let working: Promise<unknown> = Promise.resolve();
  try {
    for await (const item of items) {
      await working;
      working = work(item);
      working.catch(() => undefined); // awaited with the next item, or below
    }
  } finally {
    await working;
  }
}
