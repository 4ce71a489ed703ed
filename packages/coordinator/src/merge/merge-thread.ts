/** The entry point of a merge thread: connects a `MergeService` to the parent port. */
import { setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import {
  ResourcePool,
  assert,
  collectKeepingCode,
  collectWhenTight,
  nodeFileSystem,
  spillDisk,
} from '@tdnode/common';
import type { MergeThreadData } from './merge-port.ts';
import { MergeService } from './merge-service.ts';
import type { ToMerge } from './protocol.ts';

/**
 * Gives the merge thread a lower priority than the latency-sensitive threads. It is set only on
 * Linux, where priority is per thread instead of per process.
 */
const NICENESS = 5;
/** How long after its last query the thread frees that query's memory. */
const COLLECT_AFTER_MS = 1000;

const port = parentPort;
assert(port !== null, 'merge-thread is the entry of a worker thread');
if (process.platform === 'linux') setPriority(0, NICENESS);
const { handle, spill } = workerData as MergeThreadData;
const pool = new ResourcePool(handle);
const disk = spillDisk(pool, spill, nodeFileSystem);
let collection: NodeJS.Timeout | undefined;
const service = new MergeService({
  post: (message, transfer) => {
    port.postMessage(message, transfer as ArrayBuffer[]);
    clearTimeout(collection);
    if (message.kind === 'answer' && message.isLast)
      collection = setTimeout(collectKeepingCode, COLLECT_AFTER_MS);
  },
  pool,
  ...(disk === undefined ? {} : { newFile: (account) => disk.newFile(account) }),
});
port.on('message', (message: ToMerge) => service.receive(message));
collectWhenTight(pool);
