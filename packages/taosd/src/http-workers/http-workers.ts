import type { Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import {
  errorMessageOf,
  relayLogEntry,
  threadEntry,
  type Config,
  type RemoteConfig,
  type PoolHandle,
} from '@tdnode/common';
import {
  cacheCalls,
  clientOf,
  operationCalls,
  serve,
  type ResponseStream,
  type Service,
} from '@tdnode/contracts';
import { serveMnode, type DnodeMessage } from '@tdnode/dnode';
import type { ProtocolCounts } from '@tdnode/protocols';
import { ThreadCalls, type ThreadMessage, type TlsPem } from '@tdnode/rpc';
import type { DatabaseChoice } from '@tdnode/coordinator';
import type { HttpWorkerPool, HttpWorkersOptions } from '@tdnode/server';
import { mainCalls, workerCalls } from './calls.ts';
import { ConnectionCounts } from './connections.ts';
import { socketDetacher, type DetachSocket } from './descriptors.ts';
import { serveSessionTable } from './postgres-sessions.ts';

/** The ports whose clients the workers serve. */
export type ClientPort = 'rest' | 'postgres';

/** The `workerData` of an HTTP worker. */
export interface HttpWorkerData {
  readonly config: Config;
  readonly index: number;
  readonly httpThreads: number;
  /**
   * The certificate as validated by the main thread. The files may be in the middle of a renewal.
   */
  readonly pem: TlsPem | undefined;
  readonly remotes: RemoteConfig;
  readonly pool: PoolHandle;
  /** The cells of the `ConnectionCounts` of each port. */
  readonly connections: Readonly<Record<ClientPort, SharedArrayBuffer>>;
  /** The buffer of the dnode's `TransportCounts`. */
  readonly transports: SharedArrayBuffer;
  /** The feature level, read through `sharedLevel`. */
  readonly featureLevel: SharedArrayBuffer;
  /** The buffer of the cluster's `SharedSettings`. */
  readonly settings: SharedArrayBuffer;
}

/** A message from the main thread to a worker. */
export type WorkerMessage =
  | { readonly kind: 'parcels'; readonly parcels: readonly ThreadMessage[] }
  | { readonly kind: 'certificate'; readonly pem: TlsPem }
  | { readonly kind: 'remotes'; readonly remotes: RemoteConfig }
  /** Transfers ownership of a connection's descriptor to the worker. */
  | { readonly kind: 'connection'; readonly port: ClientPort; readonly descriptor: number }
  | DnodeMessage;

interface WorkerHandle {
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
export async function startHttpWorkers(
  options: HttpWorkersOptions,
): Promise<HttpWorkers | undefined> {
  if (options.httpThreads < 2) {
    shareWithEngines(options);
    return undefined;
  }
  try {
    return new HttpWorkers(options, socketDetacher());
  } catch (error) {
    options.monitor.logger.warn(
      'HTP',
      `one thread serves REST instead of ${options.httpThreads} (httpWorkers): ${errorMessageOf(error)}`,
    );
    return undefined;
  }
}

/**
 * Gives the engines their own connections to other dnodes, as a pool of workers would. The FFI
 * library is loaded for the first connection, so a lone dnode does without it.
 */
function shareWithEngines({ dnode, monitor }: HttpWorkersOptions): void {
  if (process.platform !== 'linux') return; // `socketDetacher` uses a command of Linux
  let detach: DetachSocket | undefined;
  const load = (): DetachSocket => {
    try {
      return socketDetacher();
    } catch (error) {
      // Each connection is then closed, and its dialler uses the main one instead.
      monitor.logger.warn('SYN', `engines cannot accept connections: ${errorMessageOf(error)}`);
      return () => undefined;
    }
  };
  dnode.workers.shareConnections(0, (socket) => (detach ??= load())(socket));
}

/**
 * The pool of HTTP workers (`httpWorkers`). Each worker has its own coordinator, and reads
 * requests, parses them, merges results and writes responses in its own thread.
 *
 * The main thread accepts connections and assigns each to the thread that has the fewest; those of
 * PostgreSQL only to workers. It also owns the dnode-wide state and forwards the workers' mnode
 * calls as bytes. A worker that exits loses its connections and is replaced.
 */
export class HttpWorkers implements HttpWorkerPool {
  readonly #options: HttpWorkersOptions;
  readonly #detach: DetachSocket;
  /** Each port is balanced by itself, because each thread has an equal share of its limits. */
  readonly #connections: Readonly<Record<ClientPort, ConnectionCounts>>;
  /** Keyed by thread index, starting at 1. */
  readonly #workers = new Map<number, WorkerHandle>();
  #counts = { points: 0, refusedPoints: 0, refusedSeries: 0, unstoredItems: 0, refusedLogins: 0 };
  /** Asks other dnodes to stop sending their requests to these workers. */
  readonly #withdraw: () => void;
  #isClosing = false;

  /** Starts the threads. Each receives connections as soon as it is ready. */
  constructor(options: HttpWorkersOptions, detach: DetachSocket) {
    this.#options = options;
    this.#detach = detach;
    this.#connections = {
      rest: new ConnectionCounts(options.httpThreads),
      postgres: new ConnectionCounts(options.httpThreads),
    };
    options.postgres?.share((socket) => this.#handOff('postgres', socket, this.#openWorkers()));
    this.#withdraw = options.dnode.workers.shareConnections(options.httpThreads - 1, detach);
    options.use.share((choice) => this.#broadcastUse(choice, undefined));
    const { tls } = options.certificates;
    tls?.onChange(() => this.#broadcast({ kind: 'certificate', pem: tls.pem }));
    const { remotes } = options;
    remotes.onChange(() => this.#broadcast({ kind: 'remotes', remotes: remotes.config }));
    for (let index = 1; index < options.httpThreads; index++) this.#start(index);
  }

  get counts(): ProtocolCounts & { readonly refusedLogins: number } {
    return this.#counts;
  }

  async collectCounts(): Promise<void> {
    const workers = Array.from(this.#workers.values()).filter(({ isOpen }) => isOpen);
    // A worker that exits meanwhile has nothing left to report.
    await Promise.all(workers.map(({ calls }) => calls.reportNow().catch(() => undefined)));
  }

  get connections(): readonly number[] {
    return Array.from({ length: this.#options.httpThreads }, (_, thread) =>
      this.#connections.rest.of(thread),
    );
  }

  dispatch(socket: Socket): boolean {
    if (this.#handOff('rest', socket, [0, ...this.#openWorkers()])) return true;
    const { rest } = this.#connections;
    rest.increment(0);
    socket.once('close', () => rest.decrement(0));
    return false;
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#withdraw();
    await Promise.all(
      Array.from(this.#workers.values(), async ({ worker, calls, isOpen }) => {
        const late = new Promise<void>((resolve) => setTimeout(resolve, CLOSE_MS).unref());
        if (isOpen) await Promise.race([calls.close().catch(() => undefined), late]);
        await worker.terminate();
      }),
    );
  }

  /** The indexes of the workers that take connections. */
  #openWorkers(): number[] {
    if (this.#isClosing) return [];
    return Array.from(this.#workers.keys()).filter((index) => this.#workers.get(index)!.isOpen);
  }

  /** Gives a connection to the least loaded of `threads`. Returns false if no worker has got it. */
  #handOff(port: ClientPort, socket: Socket, threads: readonly number[]): boolean {
    if (threads.length === 0) return false;
    const index = this.#connections[port].leastLoaded(threads);
    const worker = this.#workers.get(index)?.worker;
    const descriptor = worker === undefined ? undefined : this.#detach(socket);
    if (descriptor === undefined) return false;
    this.#connections[port].increment(index);
    const message: WorkerMessage = { kind: 'connection', port, descriptor };
    worker!.postMessage(message);
    return true;
  }

  #broadcast(message: WorkerMessage): void {
    for (const { worker } of this.#workers.values()) worker.postMessage(message);
  }

  #start(index: number): void {
    const { config, httpThreads, pool, dnode } = this.#options;
    const share = pool.newThread();
    const { rest, postgres } = this.#connections;
    const pem = this.#options.certificates.tls?.pem;
    const workerData: HttpWorkerData = {
      config,
      index,
      httpThreads,
      pem,
      remotes: this.#options.remotes.config,
      pool: share,
      connections: { rest: rest.cells, postgres: postgres.cells },
      transports: dnode.transports.shared,
      featureLevel: dnode.features.shared,
      settings: dnode.settings.shared.buffer,
    };
    const worker = new Worker(threadEntry(new URL('./worker-thread.js', import.meta.url)), {
      workerData,
      execArgv: [],
    });
    const channel = new ThreadCalls({
      post: (parcels, transfer) => {
        const message: WorkerMessage = { kind: 'parcels', parcels };
        worker.postMessage(message, transfer as ArrayBuffer[]);
      },
      soon: (task) => void setImmediate(task),
    });
    const handle: WorkerHandle = { worker, calls: clientOf(workerCalls, channel), isOpen: false };
    this.#workers.set(index, handle);
    worker.on('message', (parcels: readonly ThreadMessage[]) => channel.receive(parcels));
    const stopServing = this.#serve(index, handle, channel);
    const disconnect = dnode.workers.connect(index, channel, (message, transfer) =>
      worker.postMessage(message, transfer),
    );
    const unregister = this.#options.work.add(clientOf(operationCalls, channel));
    let cause: unknown;
    worker.on('error', (error) => (cause = error));
    worker.on('exit', () => {
      this.#workers.delete(index);
      rest.reset(index);
      postgres.reset(index);
      pool.releaseThread(share);
      stopServing();
      disconnect();
      unregister();
      channel.end('the HTTP worker has exited');
      if (!this.#isClosing) this.#restart(index, cause);
    });
    for (const choice of this.#options.use.choices())
      void applied(handle, handle.calls.use(choice));
    handle.calls.open().then(
      () => (handle.isOpen = true),
      () => undefined, // the exit handler reports the failure
    );
  }

  #restart(index: number, cause: unknown): void {
    const why = cause === undefined ? 'no reason given' : errorMessageOf(cause);
    this.#options.monitor.logger.error(
      'HTP',
      `HTTP worker ${index} exited, its clients must reconnect: ${why}`,
    );
    setTimeout(() => {
      if (!this.#isClosing) this.#start(index);
    }, RESTART_MS).unref();
  }

  /** Serves a worker's calls. The returned function is for when it has exited. */
  #serve(index: number, handle: WorkerHandle, channel: ThreadCalls): () => void {
    const { dnode, monitor, work, use, setVariable, isReady, metrics, follow } = this.#options;
    serve(channel, operationCalls, work.operations(setVariable));
    serve(channel, mainCalls, {
      report: ({ statements, ...counts }) => {
        monitor.meter.add(statements);
        this.#count(counts);
      },
      slowStatement: (event) => monitor.noteSlow(event),
      heldThread: (piece) => monitor.stalls.note(piece),
      log: (entry) => relayLogEntry(monitor.logger, entry),
      use: async (choice) => {
        use.learn(choice);
        await this.#broadcastUse(choice, index);
      },
      ready: () => isReady(),
      healthy: () => this.#options.isHealthy(),
      metrics: ({ user }) => metrics()(user),
      checkStatusLogin: ({ login, address }, { signal }) =>
        this.#options.logins.check(login, { address, isGone: () => signal.aborted }),
      follow: ({ user }) => linesOf((signal) => follow(user, signal)),
    });
    const { postgres } = this.#options;
    const forgetSessions = postgres && serveSessionTable(channel, postgres.table);
    const stopChanges = serveMnode(channel, {
      current: () => dnode.mnode,
      onChange: (listener) => dnode.mnode.onChange(listener),
      freshness: dnode.mnode.freshness,
      worker: clientOf(cacheCalls, channel),
      grantLease: () => dnode.mnode.grantLease(dnode.dnodeId),
      push: (news) => dnode.mnode.trackDelivery(applied(handle, handle.calls.news(news))),
    });
    return () => {
      stopChanges();
      forgetSessions?.();
    };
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
  async #broadcastUse(choice: DatabaseChoice, origin: number | undefined): Promise<void> {
    const others = [...this.#workers].filter(([index]) => index !== origin);
    await Promise.all(others.map(([, handle]) => applied(handle, handle.calls.use(choice))));
  }
}

/**
 * Resolves when none of a worker's clients can see the state before a change: once it has applied the change, or has
 * exited. A worker that is still starting has no clients.
 */
function applied({ isOpen }: WorkerHandle, change: Promise<void>): Promise<void> {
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
