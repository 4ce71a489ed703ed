/**
 * Entry point of an engine thread: runs an `Engine` on the real disk, clock and event loop, behind
 * a MessagePort.
 */
import { readdir, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import {
  parentPort,
  receiveMessageOnPort,
  workerData,
  type MessagePort,
} from 'node:worker_threads';
import {
  DiskHealth,
  LoadQueue,
  MAIN_DISK_THREAD,
  NodeFileCache,
  assert,
  collectWhenIdle,
  collectWhenTight,
  loadsPerEngine,
  youngCollector,
  nodeFileSystem,
  systemClock,
  threadLogger,
  threadWatch,
  offCpuTimer,
  watchedFileSystem,
} from '@tdnode/common';
import { Level, sharedLevel } from '@tdnode/contracts';
import { journaledFileSystem } from '@tdnode/wal';
import { EngineLinks } from './engine-links.ts';
import { engineServicesOf, startPurgingDropped } from './engine-services.ts';
import { ResponseRouter } from './response-router.ts';
import { Engine } from './engine.ts';
import { flattenResponse, restoreRequests, type PostedToEngine } from './flat-messages.ts';
import { nodeScheduler, type PostFromEngine, type Scheduler } from './port.ts';
import type { ToEngine } from './protocol.ts';
import type { EngineData } from './start-engines.ts';
import { loadVnodeFiles } from './startup-load.ts';

/**
 * Maximum number of queued messages that one `drain` passes to the engine. More would delay the
 * response to the first of them.
 */
const DRAIN_MESSAGES_MAX = 256;

const port = parentPort;
assert(port !== null, 'engine-thread must run in a worker thread');
const data = workerData as EngineData;

function postOver(to: MessagePort): PostFromEngine {
  return (message, transfer) => to.postMessage(flattenResponse(message), transfer as ArrayBuffer[]);
}

const post = postOver(port);

const logger = threadLogger(`engine-${data.index}`, (entry) => post({ kind: 'log', ...entry }, []));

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

const disks = data.disks.map((shared) => new DiskHealth(shared));
const thread = MAIN_DISK_THREAD + 1 + data.index;
const level = data.featureLevel && sharedLevel(data.featureLevel);
const files = journaledFileSystem(data.journals, {
  fs: watchedFileSystem(nodeFileSystem, disks, thread),
  clock: systemClock,
  logger,
  thread,
  mayStart: () => level !== undefined && level() >= Level.journals,
});
const loads = new LoadQueue({
  cache: new NodeFileCache(),
  clock: systemClock,
  soon: (task) => scheduler.soon(task),
  slots: loadsPerEngine(data.count),
  disks: { of: (path) => files.diskOf?.(path), thread },
});
const fs = { ...files, loads };
const services = engineServicesOf(data, { fs, clock: systemClock, scheduler }, logger);
const router = new ResponseRouter(post);
const links = new EngineLinks({
  index: data.index,
  logger,
  scheduler: nodeScheduler,
  onFrames: () => run([]),
});
const engine = new Engine({ ...services, post: router.post, shortcut: links });

/** A write's buffer is dead once the memtable has copied its rows. */
const noteDeadBuffers = youngCollector();

/** Passes `first` and the messages queued behind it on the port to the engine. */
function drain(from: MessagePort, first: PostedToEngine): void {
  const messages: ToEngine[] = [];
  restoreRequests(first, messages);
  while (messages.length < DRAIN_MESSAGES_MAX) {
    const next = receiveMessageOnPort(from) as { message: PostedToEngine } | undefined;
    if (next === undefined) break;
    restoreRequests(next.message, messages);
  }
  for (const message of messages) {
    if (message.kind === 'attach') attach(message);
    else if (message.kind === 'links') links.update(message.settings);
    else if (message.kind === 'adopt') void links.adopt(new Socket({ fd: message.descriptor }));
  }
  run(messages);
}

/** Runs an iteration of the engine, after the frames that its own connections have received. */
function run(messages: readonly ToEngine[]): void {
  const frames = links.take();
  const all = frames.length === 0 ? messages : [...frames, ...messages];
  if (all.length === 0) return;
  const bytes = writeBytesOf(all);
  watched('(writes and calls)', () => engine.drain(all));
  noteDeadBuffers(bytes);
}

function writeBytesOf(messages: readonly ToEngine[]): number {
  let bytes = 0;
  for (const message of messages) {
    if (message.kind === 'frames') for (const { byteLength } of message.runs) bytes += byteLength;
    if (message.kind !== 'work') continue;
    for (const { byteLength } of message.chunks) bytes += byteLength;
    for (const { byteLength } of message.frames ?? []) bytes += byteLength;
  }
  return bytes;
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

/** Until this is called, messages wait in the port. */
function start(parent: MessagePort): void {
  parent.on('message', (message: PostedToEngine) => drain(parent, message));
  engine.start();
  collectWhenIdle();
  if (services.pool !== undefined) collectWhenTight(services.pool);
  startPurgingDropped(data, services);
}

const loading = loadVnodeFiles({
  fs,
  folders: { list: (folder) => readdir(folder), sizeOf: async (path) => (await stat(path)).size },
  dataDirs: [data.dataDir, ...data.secondaryDirs],
  index: data.index,
  count: data.count,
});
if (loading === undefined) start(port);
else void loading.then(() => start(port));
