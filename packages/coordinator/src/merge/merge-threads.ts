import { deserialize } from 'node:v8';
import {
  ErrorCode,
  PAGE_BYTES,
  TaosError,
  decodeOwnBatch,
  nodeFileSystem,
  spillDisk,
  type Account,
  type Batch,
  type Logger,
  type ResourcePool,
  type ScratchDisk,
  type SpillFolder,
} from '@tdnode/common';
import { errorOf } from '@tdnode/contracts';
import type { PlanObserver, QueryPlan } from '@tdnode/query';
import { BatchQueue } from './batch-queue.ts';
import { InputForwarder } from './input-forwarder.ts';
import { startMergeThread, type MergePort } from './merge-port.ts';
import type { PlanInputs } from './plan-inputs.ts';
import type { PlanRequest } from './planning.ts';
import { CREDIT_STEP, type FromMerge } from './protocol.ts';

/** The memory that a thread takes. */
const THREAD_BYTES = 15 * 1024 * 1024;
/** How long an idle thread is kept, unless it is the last one and memory is plentiful. */
const IDLE_MS = 10_000;
/** While memory is short, a thread that received more input than this ends, which frees all of it at once. */
const MAX_REUSE_BYTES = 32 * 1024 * 1024;

/** The size of a plan in memory, as a multiple of its serialized form. */
const PLAN_EXPANSION = 3;

type MemoryState = Pick<ResourcePool, 'isNearlyFull' | 'pressure'>;

interface Thread {
  readonly port: MergePort;
  receive: (message: FromMerge) => void;
  onExit: (error: Error) => void;
  idleTimer?: NodeJS.Timeout;
}

interface PlanJob {
  readonly plan: QueryPlan;
  readonly inputs: PlanInputs;
  readonly observer: PlanObserver | undefined;
}

/** A select to plan, or a plan to run. */
type Job = PlanRequest | PlanJob;

/**
 * A pool of threads for large plans and merges, one query per thread. The main thread stays responsive,
 * terminating a thread frees all its memory, and a full heap fails only that query. One idle
 * thread is kept for its compiled code, since a new one is several times slower at first.
 *
 * Only a few threads compute at once, and other queries wait for the resource `threads`. A thread
 * gives that back with its first result batch, because it then runs at its client's pace. Slow
 * clients therefore do not block the computation of other queries.
 */
export class MergeThreads {
  /** The threads' temporary folder, for this thread. Undefined if nothing may go to disk. */
  readonly disk: ScratchDisk | undefined;
  readonly #logger: Logger;
  readonly #start: () => MergePort;
  readonly #idle: Thread[] = [];
  readonly #memory: MemoryState;

  constructor(
    logger: Logger,
    start: () => MergePort,
    memory: MemoryState = { isNearlyFull: false, pressure: 0 },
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
      spillDisk(pool, spill, nodeFileSystem),
    );
  }

  /**
   * Runs a plan on a merge thread, replaying its inputs from the first batch. Aborting the account
   * terminates the thread at once.
   */
  async *run(
    plan: QueryPlan,
    inputs: PlanInputs,
    account: Account,
    observer?: PlanObserver,
  ): AsyncGenerator<Batch> {
    for await (const bytes of this.#answers({ plan, inputs, observer }, account))
      yield decodeOwnBatch(bytes);
  }

  /** Plans a select on a merge thread, and charges the account for the plan. */
  async plan(request: PlanRequest, account: Account): Promise<QueryPlan> {
    let bytes!: Uint8Array;
    for await (bytes of this.#answers(request, account));
    await account.claim().wait(bytes.length * PLAN_EXPANSION);
    return deserialize(bytes) as QueryPlan;
  }

  /** Waits for the user's turn, and runs the job. */
  async *#answers(job: Job, account: Account): AsyncGenerator<Uint8Array> {
    const computing = account.claim('threads');
    const memory = account.claim();
    try {
      await awaitTurn(computing.wait(PAGE_BYTES), job, account);
      await awaitTurn(memory.wait(THREAD_BYTES), job, account);
      for await (const bytes of this.#runOnThread(job, account)) {
        computing.set(0);
        yield bytes;
      }
    } finally {
      memory.set(0);
      computing.set(0);
    }
  }

  /** Ends the idle threads. */
  close(): void {
    for (const { port, idleTimer } of this.#idle.splice(0)) {
      clearInterval(idleTimer);
      port.terminate();
    }
  }

  /** Runs the job on an idle or new thread, and yields the encoded result. */
  async *#runOnThread(job: Job, account: Account): AsyncGenerator<Uint8Array> {
    const thread = this.#idle.pop() ?? this.#startThread();
    clearInterval(thread.idleTimer);
    const { port } = thread;
    const taken = (count: number): void => port.post({ kind: 'credit', count }, []);
    const output = new BatchQueue({ taken }, CREDIT_STEP);
    const forwarder = 'plan' in job ? new InputForwarder(port, job.plan, job.inputs) : undefined;
    let isDone = false;
    thread.receive = (message) => {
      if (message.kind === 'measures')
        return 'plan' in job ? job.observer?.report(job.plan.root, message.measures) : undefined;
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
          ? { kind: 'run', plan: job.plan, owner, isMeasured: job.observer !== undefined }
          : { kind: 'plan', request: job, owner },
        [],
      );
      yield* output;
    } finally {
      account.removeEventListener('abort', onAbort);
      forwarder?.end();
      const isLarge = (forwarder?.sentBytes ?? 0) > MAX_REUSE_BYTES;
      this.#release(thread, isDone && !(isLarge && this.#isMemoryShort));
    }
  }

  get #isMemoryShort(): boolean {
    return this.#memory.isNearlyFull || this.#memory.pressure > 0;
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
      clearInterval(thread.idleTimer);
      const at = this.#idle.indexOf(thread);
      if (at >= 0) this.#idle.splice(at, 1);
    };
    thread.onExit = forget;
    if (!isKept || (this.#memory.isNearlyFull && this.#idle.length > 0)) {
      thread.port.terminate();
      return;
    }
    this.#idle.push(thread);
    thread.idleTimer = setInterval(() => {
      if (this.#idle.length === 1 && !this.#isMemoryShort) return;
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

/**
 * Waits for `turn`. Meanwhile, a plan keeps its buffered inputs only if there is spare memory.
 * Otherwise they are discarded, and its fragments run again later.
 */
async function awaitTurn(
  turn: Promise<void> | undefined,
  job: Job,
  account: Account,
): Promise<void> {
  if (turn === undefined || !('plan' in job)) return turn;
  if (!account.hasSpareMemory) job.inputs.discard();
  const buffered = account.forcedClaim();
  buffered.set(job.inputs.bytes);
  return turn.finally(() => buffered.set(0));
}
