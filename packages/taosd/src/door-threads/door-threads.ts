import type { Socket } from 'node:net';
import { Worker, type MessagePort } from 'node:worker_threads';
import { relayLogEntry, sentenceOf, threadEntry, type Config } from '@tdnode/common';
import {
  clientOf,
  operationCalls,
  serve,
  serveVnodes,
  type ResponseStream,
  type Service,
} from '@tdnode/contracts';
import { serveMnode, type Dnode } from '@tdnode/dnode';
import type { MetricsSource, ReadyProbe } from '@tdnode/http';
import type { Monitor } from '@tdnode/monitor';
import type { ProtocolCounts } from '@tdnode/protocols';
import { ThreadCalls, type CertificateFiles, type Parcel, type TlsPem } from '@tdnode/rpc';
import type { QueryRoom, RoomShare, UseChoice, UseMemory } from '@tdnode/taosc';
import type { MemoryGovernor } from '../memory-governor.ts';
import type { AllWork } from './all-work.ts';
import { mainCalls, workerCalls } from './calls.ts';
import { ConnectionCounts } from './connections.ts';
import { descriptorCopier, type CopyDescriptor } from './descriptors.ts';

/** The services and settings that HTTP workers depend on. */
export interface DoorThreadsOptions {
  readonly config: Config;
  /** The number of HTTP threads, including the main thread. */
  readonly doors: number;
  readonly certificates: CertificateFiles;
  readonly dnode: Dnode;
  readonly monitor: Monitor;
  readonly work: AllWork;
  readonly use: UseMemory;
  readonly room: QueryRoom;
  readonly memory: MemoryGovernor;
  readonly setVariable: (name: string, value: string | undefined) => void;
  readonly isReady: ReadyProbe;
  readonly metrics: () => MetricsSource;
  /** Streams a user's console events. */
  readonly follow: (user: string, signal: AbortSignal) => AsyncIterable<string>;
}

/** The `workerData` of an HTTP worker. */
export interface DoorData {
  readonly config: Config;
  readonly index: number;
  readonly doors: number;
  /**
   * The certificate as validated by the main thread. The files may be in the middle of a renewal.
   */
  readonly pem: TlsPem | undefined;
  readonly room: RoomShare;
  /** The buffer of the `MemoryLedger`. */
  readonly ledger: SharedArrayBuffer;
  readonly connections: SharedArrayBuffer;
  /** One byte, which is 1 while this dnode is the only one in its cluster. */
  readonly solitude: SharedArrayBuffer;
  /** The feature level, read through `sharedLevel`. */
  readonly featureLevel: SharedArrayBuffer;
}

/** A message from the main thread to a worker. */
export type ToDoor =
  | { readonly kind: 'parcels'; readonly parcels: readonly Parcel[] }
  | { readonly kind: 'certificate'; readonly pem: TlsPem }
  /** Transfers ownership of a connection's descriptor to the worker. */
  | { readonly kind: 'connection'; readonly descriptor: number }
  /** A direct channel to engine thread `engine` of `engines`. */
  | {
      readonly kind: 'engine';
      readonly engine: number;
      readonly engines: number;
      readonly port: MessagePort;
    };

interface Door {
  readonly worker: Worker;
  readonly calls: Service<typeof workerCalls>;
  /** Whether the worker accepts connections. */
  isOpen: boolean;
}

/** Delay before a worker is restarted, to avoid a tight crash loop. */
const RESTART_MS = 1000;
/** How long a worker may take to drain at shutdown. */
const CLOSE_MS = 15_000;

/**
 * Starts the workers. Returns undefined if only one HTTP thread is configured, or if the platform
 * cannot hand connections to another thread.
 */
export async function startDoors(options: DoorThreadsOptions): Promise<DoorThreads | undefined> {
  if (options.doors < 2) return undefined;
  try {
    return new DoorThreads(options, await descriptorCopier());
  } catch (error) {
    options.monitor.logger.warn(
      'HTP',
      `one thread serves REST instead of ${options.doors} (httpWorkers): ${sentenceOf(error)}`,
    );
    return undefined;
  }
}

/**
 * The pool of HTTP workers (`httpWorkers`). Each worker has its own coordinator, and reads
 * requests, parses them, merges results and writes responses in its own thread.
 *
 * The main thread accepts connections and assigns each to the thread that has the fewest. It also
 * owns the dnode-wide state and forwards the workers' mnode and vnode calls as bytes. A worker that
 * exits loses its connections and is replaced.
 */
export class DoorThreads {
  readonly #options: DoorThreadsOptions;
  readonly #copy: CopyDescriptor;
  readonly #connections: ConnectionCounts;
  /** Keyed by thread index, starting at 1. */
  readonly #doors = new Map<number, Door>();
  #counts = { points: 0, refusedPoints: 0, refusedSeries: 0, unstoredItems: 0, refusedLogins: 0 };
  #isClosing = false;

  /** Starts the threads. Each receives connections as soon as it is ready. */
  constructor(options: DoorThreadsOptions, copy: CopyDescriptor) {
    this.#options = options;
    this.#copy = copy;
    this.#connections = new ConnectionCounts(options.doors);
    options.use.share((choice) => this.#tellChoice(choice, undefined));
    const { tls } = options.certificates;
    tls?.onChange(() => {
      const message: ToDoor = { kind: 'certificate', pem: tls.pem };
      for (const { worker } of this.#doors.values()) worker.postMessage(message);
    });
    for (let index = 1; index < options.doors; index++) this.#start(index);
  }

  /** The workers' protocol counters and refused logins since startup. */
  get counts(): ProtocolCounts & { readonly refusedLogins: number } {
    return this.#counts;
  }

  /** Resolves once the workers' pending counts are included in `counts` and in the monitor. */
  async reported(): Promise<void> {
    const doors = Array.from(this.#doors.values()).filter(({ isOpen }) => isOpen);
    // A worker that exits meanwhile has nothing left to report.
    await Promise.all(doors.map(({ calls }) => calls.reportNow().catch(() => undefined)));
  }

  /** The number of open connections per thread. */
  get connections(): readonly number[] {
    return Array.from({ length: this.#options.doors }, (_, door) => this.#connections.of(door));
  }

  /**
   * Assigns a new connection to the least loaded thread. Returns false if the main thread must
   * serve it.
   */
  passOn(socket: Socket): boolean {
    const connections = this.#connections;
    const open = Array.from(this.#doors.keys()).filter((index) => this.#doors.get(index)!.isOpen);
    const index = connections.fewest([0, ...open]);
    const worker = this.#doors.get(index)?.worker;
    const descriptor = worker === undefined ? undefined : this.#copy(socket);
    if (descriptor === undefined) {
      connections.enter(0);
      socket.once('close', () => connections.leave(0));
      return false;
    }
    connections.enter(index);
    const message: ToDoor = { kind: 'connection', descriptor };
    worker!.postMessage(message);
    socket.destroy(); // closes only this thread's descriptor; the duplicate keeps the connection open
    return true;
  }

  /** Lets the workers finish their current requests, then terminates them. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await Promise.all(
      Array.from(this.#doors.values(), async ({ worker, calls, isOpen }) => {
        const late = new Promise<void>((resolve) => setTimeout(resolve, CLOSE_MS).unref());
        if (isOpen) await Promise.race([calls.close().catch(() => undefined), late]);
        await worker.terminate();
      }),
    );
  }

  #start(index: number): void {
    const { config, doors, room, dnode } = this.#options;
    const share = room.newShare();
    const connections = this.#connections.cells;
    const { solitude } = dnode.visits;
    const ledger = this.#options.memory.ledger.buffer;
    const pem = this.#options.certificates.tls?.pem;
    const workerData: DoorData = {
      config,
      index,
      doors,
      pem,
      room: share,
      ledger,
      connections,
      solitude,
      featureLevel: dnode.features.shared,
    };
    const worker = new Worker(threadEntry(new URL('./door-thread.js', import.meta.url)), {
      workerData,
      execArgv: [],
    });
    const channel = new ThreadCalls({
      post: (parcels, transfer) => {
        const message: ToDoor = { kind: 'parcels', parcels };
        worker.postMessage(message, transfer as ArrayBuffer[]);
      },
      soon: (task) => void setImmediate(task),
    });
    const door: Door = { worker, calls: clientOf(workerCalls, channel), isOpen: false };
    this.#doors.set(index, door);
    worker.on('message', (parcels: readonly Parcel[]) => channel.receive(parcels));
    const stopServing = this.#serve(index, door, channel);
    const stopVisits = dnode.visits.admit(index, (engine, engines, port) => {
      const message: ToDoor = { kind: 'engine', engine, engines, port };
      worker.postMessage(message, [port]);
    });
    const leaveList = this.#options.work.add(clientOf(operationCalls, channel));
    let cause: unknown;
    worker.on('error', (error) => (cause = error));
    worker.on('exit', () => {
      this.#doors.delete(index);
      this.#connections.forget(index);
      room.forget(share);
      stopServing();
      stopVisits();
      leaveList();
      channel.end('the HTTP worker has exited');
      if (!this.#isClosing) this.#startAnew(index, cause);
    });
    for (const choice of this.#options.use.choices()) void applied(door, door.calls.use(choice));
    door.calls.open().then(
      () => (door.isOpen = true),
      () => undefined, // the exit handler reports the failure
    );
  }

  #startAnew(index: number, cause: unknown): void {
    const why = cause === undefined ? 'no reason given' : sentenceOf(cause);
    this.#options.monitor.logger.error(
      'HTP',
      `HTTP worker ${index} exited, its clients must reconnect: ${why}`,
    );
    setTimeout(() => {
      if (!this.#isClosing) this.#start(index);
    }, RESTART_MS).unref();
  }

  /** Serves a worker's calls. The returned function stops forwarding mnode changes to it. */
  #serve(index: number, door: Door, channel: ThreadCalls): () => void {
    const { dnode, monitor, work, use, setVariable, isReady, metrics, follow } = this.#options;
    serveVnodes(channel, dnode.vnodes);
    serve(channel, operationCalls, work.operations(setVariable));
    serve(channel, mainCalls, {
      report: ({ statements, ...counts }) => {
        monitor.meter.add(statements);
        this.#count(counts);
      },
      slowStatement: (event) => monitor.noteSlow(event),
      heldThread: (piece) => monitor.held.note(piece),
      log: (entry) => relayLogEntry(monitor.logger, entry),
      use: async (choice) => {
        use.learn(choice);
        await this.#tellChoice(choice, index);
      },
      ready: () => isReady(),
      metrics: ({ user }) => metrics()(user),
      follow: ({ user }) => linesOf((signal) => follow(user, signal)),
    });
    return serveMnode(channel, {
      current: () => dnode.mnode,
      onChange: (listener) => dnode.mnode.onChange(listener),
      push: (news) => dnode.mnode.trackDelivery(applied(door, door.calls.news(news))),
    });
  }

  #count(counts: ProtocolCounts & { readonly refusedLogins: number }): void {
    const before = this.#counts;
    this.#counts = {
      points: before.points + counts.points,
      refusedPoints: before.refusedPoints + counts.refusedPoints,
      refusedSeries: before.refusedSeries + counts.refusedSeries,
      unstoredItems: before.unstoredItems + counts.unstoredItems,
      refusedLogins: before.refusedLogins + counts.refusedLogins,
    };
  }

  /**
   * Sends a database selection to all workers except its origin. Resolves once those that have
   * clients have applied it.
   */
  async #tellChoice(choice: UseChoice, maker: number | undefined): Promise<void> {
    const others = [...this.#doors].filter(([index]) => index !== maker);
    await Promise.all(others.map(([, door]) => applied(door, door.calls.use(choice))));
  }
}

/**
 * Resolves when none of a worker's clients can see the state before a change: once it has applied the change, or has
 * exited. A worker that is still starting has no clients.
 */
function applied({ isOpen }: Door, change: Promise<void>): Promise<void> {
  const settled = change.catch(() => undefined);
  return isOpen ? settled : Promise.resolve();
}

/** Converts lines to a byte stream that stops when its reader cancels. */
function linesOf(lines: (signal: AbortSignal) => AsyncIterable<string>): ResponseStream {
  const controller = new AbortController();
  return {
    cancel: () => controller.abort(),
    async *[Symbol.asyncIterator]() {
      for await (const line of lines(controller.signal)) yield Buffer.from(line);
    },
  };
}
