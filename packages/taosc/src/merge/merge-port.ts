/** A merge thread as the main thread holds it. It runs the built code: a worker cannot load TypeScript. */
import { Worker } from 'node:worker_threads';
import { threadEntry } from '@tdnode/common';
import type { FromMerge, ToMerge } from './protocol.ts';
import type { QueryRoom } from './query-room.ts';

/** The way to a merge thread. */
export interface MergePort {
  post(message: ToMerge, transfer: readonly ArrayBuffer[]): void;
  listen(receive: (message: FromMerge) => void): void;
  /** Calls `gone` when the thread has ended by itself. */
  onGone(gone: (error: Error) => void): void;
  terminate(): void;
}

/**
 * A thread's short-lived memory: batches lie outside of V8's heap, and what is made of one dies with it. V8's default of 48 costs eight
 * threads at work 100 MiB.
 */
const YOUNG_GENERATION_MIB = 4;

/** Starts a thread, which takes what it needs from `room`. */
export function startMergeThread(room: QueryRoom): MergePort {
  const share = room.newShare();
  const worker = new Worker(threadEntry(new URL('./merge-thread.js', import.meta.url)), {
    workerData: share,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  worker.once('exit', () => room.forget(share));
  worker.unref();
  let isEnding = false;
  return {
    post: (message, transfer) => worker.postMessage(message, transfer as ArrayBuffer[]),
    listen: (receive) => void worker.on('message', (message: FromMerge) => receive(message)),
    onGone: (gone) => {
      let cause: Error | undefined;
      worker.on('error', (error: Error) => (cause = error));
      worker.on('exit', (code) => {
        if (!isEnding) gone(cause ?? new Error(`exit code ${code}`));
      });
    },
    terminate: () => {
      isEnding = true;
      void worker.terminate();
    },
  };
}
