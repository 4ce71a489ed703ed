import { deserialize } from 'node:v8';
import {
  ErrorCode,
  TaosError,
  decodeOwnBatch,
  type Account,
  type Batch,
  type Logger,
  type ResourcePool,
  type ScratchDisk,
} from '@tdnode/common';
import { errorOf } from '@tdnode/contracts';
import type { QueryPlan } from '@tdnode/query';
import { BatchQueue } from './batch-queue.ts';
import { InputForwarder } from './input-forwarder.ts';
import { spillDisk, startMergeThread, type MergePort, type SpillFolder } from './merge-port.ts';
import { FairSemaphore } from './fair-semaphore.ts';
import type { PlanInputs } from './plan-inputs.ts';
import type { PlanRequest } from './planning.ts';
import { CREDIT_STEP, type FromMerge } from './protocol.ts';

/** The maximum number of threads in use, and the memory that each takes. */
const MAX_THREADS = 32;
const THREAD_BYTES = 15 * 1024 * 1024;
/**
 * The number of compute permits: the maximum number of threads that have not yet produced a result
 * batch. With eight, untracked memory (copies during array growth, V8's own) reached 300 MiB.
 */
const MAX_COMPUTING = 4;
/** How long an idle thread is kept. */
const IDLE_MS = 10_000;
/** A thread that received more input than this is not reused, so that its memory is freed. */
const MAX_REUSE_BYTES = 32 * 1024 * 1024;

/** The size of a plan in memory, as a multiple of its serialized form. */
const PLAN_EXPANSION = 3;

interface Thread {
  readonly port: MergePort;
  receive: (message: FromMerge) => void;
  onExit: (error: Error) => void;
  idleTimer?: NodeJS.Timeout;
}

/** A select to plan, or a plan to run. */
type Job = PlanRequest | { readonly plan: QueryPlan; readonly inputs: PlanInputs };

/**
 * A pool of threads for large plans and merges, one query per thread. The main thread stays responsive,
 * terminating a thread frees all its memory, and a full heap fails only that query.
 *
 * Only a few threads compute at once, and other queries wait. A thread releases its compute permit
 * with its first result batch, because it then runs at its client's pace. Slow clients therefore do
 * not block the computation of other queries.
 */
export class MergeThreads {
  /** The threads' temporary folder, for this thread. Undefined if nothing may go to disk. */
  readonly disk: ScratchDisk | undefined;
  readonly #logger: Logger;
  readonly #start: () => MergePort;
  readonly #idle: Thread[] = [];
  readonly #threadPermits = new FairSemaphore(MAX_THREADS);
  readonly #computePermits = new FairSemaphore(MAX_COMPUTING);
  /**
   * By user. While memory is tight each computes in one thread at a time, because much of a computing
   * thread's memory is untracked.
   */
  readonly #tightPermits = new Map<number, FairSemaphore>();
  readonly #memory: { readonly isTight: boolean };
  #threadsInUse = 0;

  constructor(
    logger: Logger,
    start: () => MergePort,
    memory = { isTight: false },
    disk?: ScratchDisk,
  ) {
    this.disk = disk;
    this.#memory = memory;
    this.#logger = logger;
    this.#start = start;
  }

  /** Creates worker threads whose queries draw on `pool`. */
  static over(pool: ResourcePool, spill: SpillFolder, logger: Logger): MergeThreads {
    return new MergeThreads(
      logger,
      () => startMergeThread(pool, spill),
      pool,
      spillDisk(pool, spill),
    );
  }

  /**
   * Runs a plan on a merge thread, replaying its inputs from the first batch. Aborting the account
   * terminates the thread at once.
   */
  async *run(plan: QueryPlan, inputs: PlanInputs, account: Account): AsyncGenerator<Batch> {
    for await (const bytes of this.#answers({ plan, inputs }, account)) yield decodeOwnBatch(bytes);
  }

  /** Plans a select on a merge thread, and charges the account for the plan. */
  async plan(request: PlanRequest, account: Account): Promise<QueryPlan> {
    let bytes!: Uint8Array;
    for await (bytes of this.#answers(request, account));
    account.claim().set(bytes.length * PLAN_EXPANSION);
    return deserialize(bytes) as QueryPlan;
  }

  /** Waits for the user's turn, and runs the job. */
  async *#answers(job: Job, account: Account): AsyncGenerator<Uint8Array> {
    const { user } = account.owner;
    const releaseThreadPermit = await this.#threadPermits.acquire(user, account);
    try {
      const releaseComputePermit = await this.#acquireCompute(account);
      // As many threads as can compute are always available. Further ones are for slow clients.
      const memory = this.#threadsInUse++ < MAX_COMPUTING ? account.forcedClaim() : account.claim();
      try {
        memory.set(THREAD_BYTES);
        for await (const bytes of this.#runOnThread(job, account)) {
          releaseComputePermit();
          yield bytes;
        }
      } finally {
        this.#threadsInUse--;
        memory.set(0);
        releaseComputePermit();
      }
    } finally {
      releaseThreadPermit();
    }
  }

  /** Waits for the permits to compute, and returns the function that releases them. */
  async #acquireCompute(account: Account): Promise<() => void> {
    const { user } = account.owner;
    if (!this.#memory.isTight) return this.#computePermits.acquire(user, account);
    if (!this.#tightPermits.has(user)) this.#tightPermits.set(user, new FairSemaphore(1));
    const releaseTight = await this.#tightPermits.get(user)!.acquire(user, account);
    try {
      const release = await this.#computePermits.acquire(user, account);
      return () => {
        release();
        releaseTight();
      };
    } catch (error) {
      releaseTight();
      throw error;
    }
  }

  /** Ends the idle threads. */
  close(): void {
    for (const { port, idleTimer } of this.#idle.splice(0)) {
      clearTimeout(idleTimer);
      port.terminate();
    }
  }

  /** Runs the job on an idle or new thread, and yields the encoded result. */
  async *#runOnThread(job: Job, account: Account): AsyncGenerator<Uint8Array> {
    const thread = this.#idle.pop() ?? this.#startThread();
    clearTimeout(thread.idleTimer);
    const { port } = thread;
    const taken = (count: number): void => port.post({ kind: 'credit', count }, []);
    const output = new BatchQueue({ taken }, CREDIT_STEP);
    const forwarder = 'plan' in job ? new InputForwarder(port, job.plan, job.inputs) : undefined;
    let isDone = false;
    thread.receive = (message) => {
      if (message.kind !== 'answer') return forwarder?.receive(message);
      output.push(message.batches);
      if (!message.isLast) return undefined;
      isDone = true;
      return output.end(message.failure === undefined ? undefined : errorOf(message.failure));
    };
    thread.onExit = (error) => output.end(this.#exitError(error));
    const onAbort = (): void => output.end(account.reason);
    account.addEventListener('abort', onAbort);
    try {
      account.throwIfAborted();
      const { owner } = account;
      port.post(
        'plan' in job
          ? { kind: 'run', plan: job.plan, owner }
          : { kind: 'plan', request: job, owner },
        [],
      );
      yield* output;
    } finally {
      account.removeEventListener('abort', onAbort);
      forwarder?.end();
      this.#release(thread, isDone && (forwarder?.sentBytes ?? 0) <= MAX_REUSE_BYTES);
    }
  }

  #startThread(): Thread {
    const port = this.#start();
    const nothing = (): void => undefined;
    const thread: Thread = { port, receive: nothing, onExit: nothing };
    port.listen((message) => thread.receive(message));
    port.onExit((error) => thread.onExit(error));
    return thread;
  }

  #release(thread: Thread, isKept: boolean): void {
    const forget = (): void => {
      const at = this.#idle.indexOf(thread);
      if (at >= 0) this.#idle.splice(at, 1);
    };
    thread.onExit = forget;
    if (!isKept || (this.#memory.isTight && this.#idle.length > 0)) {
      thread.port.terminate();
      return;
    }
    this.#idle.push(thread);
    thread.idleTimer = setTimeout(() => {
      forget();
      thread.port.terminate();
    }, IDLE_MS).unref();
  }

  #exitError(cause: Error): TaosError {
    const isFull = 'code' in cause && cause.code === 'ERR_WORKER_OUT_OF_MEMORY';
    this.#logger.error('QRY', `the merge thread of a query exited: ${cause.message}`);
    const code = isFull ? ErrorCode.QRY_NOT_ENOUGH_BUFFER : ErrorCode.QRY_APP_ERROR;
    return new TaosError(code, undefined, {
      detail: `the merge thread of this query exited: ${cause.message}`,
      cause,
    });
  }
}
