/** The entry point of a merge thread: connects a `MergeService` to the parent port. */
import { setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { assert, nodeFileSystem } from '@tdnode/common';
import { MergeService } from './merge-service.ts';
import type { ToMerge } from './protocol.ts';
import { QueryResources, type QueryResourcesShare } from './query-resources.ts';

/**
 * Gives the merge thread a lower priority than the latency-sensitive threads. It is set only on
 * Linux, where priority is per thread instead of per process.
 */
const NICENESS = 5;

const port = parentPort;
assert(port !== null, 'merge-thread is the entry of a worker thread');
if (process.platform === 'linux') setPriority(0, NICENESS);
const resources = QueryResources.shared(workerData as QueryResourcesShare);
const disk = resources.disk(nodeFileSystem);
const service = new MergeService({
  post: (message, transfer) => port.postMessage(message, transfer as ArrayBuffer[]),
  pool: resources.memory,
  ...(disk === undefined ? {} : { newFile: () => disk.newFile() }),
  pause: () => new Promise((resolve) => setImmediate(resolve)),
});
port.on('message', (message: ToMerge) => service.receive(message));
