/**
 * The main thread's side of a merge thread. The thread runs the built code, because a worker cannot
 * load TypeScript.
 */
import { Worker } from 'node:worker_threads';
import {
  reportIfBug,
  threadEntry,
  type PoolHandle,
  type ResourcePool,
  type SpillFolder,
} from '@tdnode/common';
import type { FromMerge, ToMerge } from './protocol.ts';

/** The `workerData` of a merge thread. */
export interface MergeThreadData {
  readonly handle: PoolHandle;
  readonly spill: SpillFolder;
}

/** A handle to a merge thread. */
export interface MergePort {
  post(message: ToMerge, transfer: readonly ArrayBuffer[]): void;
  listen(receive: (message: FromMerge) => void): void;
  /** Calls `listener` if the thread exits without `terminate`. */
  onExit(listener: (error: Error) => void): void;
  terminate(): void;
}

/**
 * The size of a merge thread's young generation. It can be small, because batches are off-heap and
 * the objects made from them are short-lived. V8's default of 48 MiB costs 100 MiB for eight busy
 * threads.
 */
const YOUNG_GENERATION_MIB = 4;

/** Starts a merge thread that draws its memory and spill space from `pool`. */
export function startMergeThread(pool: ResourcePool, spill: SpillFolder): MergePort {
  const handle = pool.newThread();
  const worker = new Worker(threadEntry(new URL('./merge-thread.js', import.meta.url)), {
    workerData: { handle, spill } satisfies MergeThreadData,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  worker.once('exit', () => pool.releaseThread(handle));
  worker.unref();
  let isEnding = false;
  return {
    post: (message, transfer) => worker.postMessage(message, transfer as ArrayBuffer[]),
    listen: (receive) => void worker.on('message', (message: FromMerge) => receive(message)),
    onExit: (listener) => {
      let cause: Error | undefined;
      worker.on('error', (error: Error) => (cause = error));
      worker.on('exit', (code) => {
        reportIfBug(cause);
        if (!isEnding) listener(cause ?? new Error(`exit code ${code}`));
      });
    },
    terminate: () => {
      isEnding = true;
      void worker.terminate();
    },
  };
}
