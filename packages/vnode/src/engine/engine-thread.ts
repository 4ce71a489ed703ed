/**
 * Entry point of an engine thread: runs an `Engine` on the real disk, clock and event loop, behind
 * a MessagePort.
 */
import {
  parentPort,
  receiveMessageOnPort,
  workerData,
  type MessagePort,
} from 'node:worker_threads';
import {
  DiskHealth,
  MAIN_DISK_THREAD,
  MemoryLedger,
  ResourcePool,
  assert,
  collectWhenIdle,
  collectWhenTight,
  nodeFileSystem,
  systemClock,
  threadLogger,
  threadWatch,
  offCpuTimer,
  watchedFileSystem,
} from '@tdnode/common';
import { sharedLevel } from '@tdnode/contracts';
import { runFragment } from '@tdnode/query';
import { CLUSTER_STATE_BYTES, ClusterStateCell } from './cluster-state.ts';
import { ResponseRouter } from './response-router.ts';
import { Engine } from './engine.ts';
import { flattenResponse, restoreRequest, type PostedToEngine } from './flat-messages.ts';
import { nodeScheduler, type PostFromEngine, type Scheduler } from './port.ts';
import type { ToEngine } from './protocol.ts';
import type { ThreadData } from './start-threads.ts';
import { droppedVnodes } from './vnode-folder.ts';

/**
 * Maximum number of queued messages that one `drain` passes to the engine. More would delay the
 * response to the first of them.
 */
const DRAIN_MESSAGES_MAX = 256;

/** How often vnode_bak/, which keeps dropped vnodes, is checked for those that have expired. */
const DROPPED_PURGE_INTERVAL_MS = 60_000;

const port = parentPort;
assert(port !== null, 'engine-thread must run in a worker thread');
const { dataDir, keepDropped, reserveBytes, index, count } = workerData as ThreadData;
const { dnodeId, electionTimeoutMs, memory, scrubRate } = workerData as ThreadData;
const pool = memory === undefined ? undefined : new ResourcePool(memory);
const { ledger: cells } = workerData as ThreadData;
const { secondaryDirs, placementLock, featureLevel } = workerData as ThreadData;
const ledger = cells === undefined ? MemoryLedger.of(count) : new MemoryLedger(cells);
const { clusterState } = workerData as ThreadData;
const state = new Int32Array(clusterState ?? new SharedArrayBuffer(CLUSTER_STATE_BYTES));

function postOver(to: MessagePort): PostFromEngine {
  return (message, transfer) => to.postMessage(flattenResponse(message), transfer as ArrayBuffer[]);
}

const post = postOver(port);

const logger = threadLogger(`engine-${index}`, (entry) => post({ kind: 'log', ...entry }, []));

threadWatch.listen((stall) => post({ kind: 'stall', stall }, []), offCpuTimer());

/**
 * Runs a task under the thread's watchdog, which reports it under the label `work` if it blocks for
 * too long.
 */
function watched(work: string, task: () => void): void {
  threadWatch.begin(work, systemClock.monotonic());
  task();
  threadWatch.idle(systemClock.monotonic());
}

const scheduler: Scheduler = {
  soon: (task) => nodeScheduler.soon(() => watched('(background work)', task)),
  later: (ms, task) => nodeScheduler.later(ms, () => watched('(timers)', task)),
};

const disks = (workerData as ThreadData).disks.map((shared) => new DiskHealth(shared));
const fs = watchedFileSystem(nodeFileSystem, disks, MAIN_DISK_THREAD + 1 + index);
const place = { fs, dataDir, keepDropped, reserveBytes };
const router = new ResponseRouter(post);
const engine = new Engine({
  place,
  secondaryDirs,
  placementLock,
  clocksAgree: () => Atomics.load(state, ClusterStateCell.isOnline) === 1,
  ...(clusterState === undefined
    ? {}
    : { optionConfirmations: () => Atomics.load(state, ClusterStateCell.confirmations) }),
  ...(featureLevel === undefined ? {} : { featureLevel: sharedLevel(featureLevel) }),
  clock: systemClock,
  logger,
  scheduler,
  post: router.post,
  runFragment,
  pool,
  index,
  count,
  ledger,
  scrubRate,
  archiveBytes: () => Atomics.load(state, ClusterStateCell.archiveMiB) * 1024 ** 2,
  hasArbitrator: () => Atomics.load(state, ClusterStateCell.hasArbitrator) === 1,
  electionTimeoutMs,
  ...(dnodeId === undefined ? {} : { dnodeId }),
});

/** Passes `first` and the messages queued behind it on the port to the engine. */
function drain(from: MessagePort, first: PostedToEngine): void {
  const messages = [restoreRequest(first)];
  while (messages.length < DRAIN_MESSAGES_MAX) {
    const next = receiveMessageOnPort(from) as { message: PostedToEngine } | undefined;
    if (next === undefined) break;
    messages.push(restoreRequest(next.message));
  }
  for (const message of messages) if (message.kind === 'attach') attach(message);
  watched('(writes and calls)', () => engine.drain(messages));
}

/** Serves another thread on its own port, until that port closes. */
function attach({ requester, port: own }: Extract<ToEngine, { kind: 'attach' }>): void {
  const detach = router.add(requester, postOver(own));
  own.on('message', (message: PostedToEngine) => drain(own, message));
  own.on('close', () => {
    detach();
    engine.drain([{ kind: 'detach', requester }]);
  });
}

port.on('message', (message: PostedToEngine) => drain(port, message));
engine.start();
collectWhenIdle();
if (pool !== undefined) collectWhenTight(pool);
if ((workerData as ThreadData).purgesDropped) {
  const dropGraceMs = (): number => Atomics.load(state, ClusterStateCell.dropGraceSeconds) * 1000;
  for (const folder of [dataDir, ...secondaryDirs]) {
    const disk = { ...place, dataDir: folder };
    const dropped = droppedVnodes(disk, { clock: systemClock, logger }, dropGraceMs);
    dropped.tick();
    setInterval(() => dropped.tick(), DROPPED_PURGE_INTERVAL_MS).unref();
  }
}
