/**
 * Threads for the large merges of queries, one query each: whatever it sorts and holds, the main thread serves the others, its end
 * gives all memory back, and a heap that is full ends this query alone. Few work at a time, the others wait. One whose rows flow
 * waits for its client, and lets the next one work: clients that do not read hold up nobody.
 */
import {
  ErrorCode,
  TaosError,
  decodeOwnBatch,
  type Batch,
  type Logger,
  type SharedPool,
} from '@tdnode/common';
import { errorOf } from '@tdnode/contracts';
import type { QueryPlan } from '@tdnode/query';
import type { StopSignal } from '../stop-signal.ts';
import { BatchQueue } from './batch-queue.ts';
import { Feeds } from './feeds.ts';
import { startMergeThread, type MergePort } from './merge-port.ts';
import { Places } from './places.ts';
import type { PlanInputs } from './plan-inputs.ts';
import { CREDIT_STEP, type FromMerge } from './protocol.ts';
import type { QueryRoom } from './query-room.ts';

/** Threads at a time, some 15 MiB each. */
const MOST_THREADS = 32;
/** How many of them have not begun to answer: with eight, what nobody counts (copies while arrays grow, V8's own) was 300 MiB. */
const MOST_AT_WORK = 4;
/** How long an idle thread is kept. */
const IDLE_MS = 10_000;
/** One that was sent more holds memory that others may want: it is not kept. */
const KEPT_AFTER_BYTES = 32 * 1024 * 1024;

/** Whose query it is, and what ends it. */
export interface Asker {
  readonly user: string;
  readonly signal: StopSignal;
}

interface Thread {
  readonly port: MergePort;
  receive: (message: FromMerge) => void;
  gone: (error: Error) => void;
  idleTimer?: NodeJS.Timeout;
}

/** See the head of this file. */
export class MergeThreads {
  /** The memory that all queries of this dnode share. */
  readonly pool: SharedPool;
  readonly #logger: Logger;
  readonly #start: () => MergePort;
  readonly #idle: Thread[] = [];
  readonly #threads = new Places(MOST_THREADS);
  readonly #work = new Places(MOST_AT_WORK);

  constructor(logger: Logger, pool: SharedPool, start: () => MergePort) {
    this.#logger = logger;
    this.pool = pool;
    this.#start = start;
  }

  /** Real threads, whose queries share `room`. */
  static over(room: QueryRoom, logger: Logger): MergeThreads {
    return new MergeThreads(logger, room.memory, () => startMergeThread(room));
  }

  /** The answer of a plan over its inputs, from their first batch on. Aborting `signal` ends the thread at once. */
  async *run(plan: QueryPlan, inputs: PlanInputs, { user, signal }: Asker): AsyncGenerator<Batch> {
    const end = await this.#threads.take(user, signal);
    try {
      const endWork = await this.#work.take(user, signal);
      try {
        for await (const bytes of this.#answer(plan, inputs, signal)) {
          endWork();
          yield decodeOwnBatch(bytes);
        }
      } finally {
        endWork();
      }
    } finally {
      end();
    }
  }

  /** Ends the idle threads. */
  close(): void {
    for (const { port, idleTimer } of this.#idle.splice(0)) {
      clearTimeout(idleTimer);
      port.terminate();
    }
  }

  /** Has one thread run the plan. */
  async *#answer(
    plan: QueryPlan,
    inputs: PlanInputs,
    signal: StopSignal,
  ): AsyncGenerator<Uint8Array> {
    const thread = this.#idle.pop() ?? this.#begin();
    clearTimeout(thread.idleTimer);
    const { port } = thread;
    const taken = (count: number): void => port.post({ kind: 'credit', count }, []);
    const answer = new BatchQueue({ taken }, CREDIT_STEP);
    const feeds = new Feeds(port, plan, inputs);
    let isDone = false;
    thread.receive = (message) => {
      if (message.kind !== 'answer') return feeds.receive(message);
      answer.push(message.batches);
      if (!message.isLast) return undefined;
      isDone = true;
      return answer.end(message.failure === undefined ? undefined : errorOf(message.failure));
    };
    thread.gone = (error) => answer.end(this.#ended(error));
    const onAbort = (): void => answer.end(signal.reason);
    signal.addEventListener('abort', onAbort);
    try {
      signal.throwIfAborted();
      port.post({ kind: 'run', plan }, []);
      yield* answer;
    } finally {
      signal.removeEventListener('abort', onAbort);
      feeds.end();
      this.#release(thread, isDone && feeds.sentBytes <= KEPT_AFTER_BYTES);
    }
  }

  #begin(): Thread {
    const port = this.#start();
    const nothing = (): void => undefined;
    const thread: Thread = { port, receive: nothing, gone: nothing };
    port.listen((message) => thread.receive(message));
    port.onGone((error) => thread.gone(error));
    return thread;
  }

  #release(thread: Thread, isKept: boolean): void {
    const forget = (): void => {
      const at = this.#idle.indexOf(thread);
      if (at >= 0) this.#idle.splice(at, 1);
    };
    thread.gone = forget;
    if (!isKept) {
      thread.port.terminate();
      return;
    }
    this.#idle.push(thread);
    thread.idleTimer = setTimeout(() => {
      forget();
      thread.port.terminate();
    }, IDLE_MS).unref();
  }

  #ended(cause: Error): TaosError {
    const isFull = 'code' in cause && cause.code === 'ERR_WORKER_OUT_OF_MEMORY';
    this.#logger.error('QRY', `the merge thread of a query exited: ${cause.message}`);
    const code = isFull ? ErrorCode.QRY_NOT_ENOUGH_BUFFER : ErrorCode.QRY_APP_ERROR;
    return new TaosError(code, undefined, {
      detail: `the merge thread of this query exited: ${cause.message}`,
      cause,
    });
  }
}
