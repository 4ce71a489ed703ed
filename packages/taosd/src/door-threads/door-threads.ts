/**
 * The doors of a dnode beside its main thread (`httpWorkers`): each reads requests, parses, merges and writes answers in a thread of
 * its own, with a coordinator of its own. The main thread accepts connections and gives each to the door with the fewest; it keeps
 * what a dnode has once, and passes on what doors ask of the metadata and the vnodes, as bytes.
 *
 * A door that ends takes its connections with it, and a new one takes its place.
 */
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

/** What doors stand on. */
export interface DoorThreadsOptions {
  readonly config: Config;
  /** Doors, the main thread's counted. */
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
  /** The lines of a user's console. */
  readonly follow: (user: string, signal: AbortSignal) => AsyncIterable<string>;
}

/** What a door is told at its start. */
export interface DoorData {
  readonly config: Config;
  readonly index: number;
  readonly doors: number;
  /** As the main thread has validated it; the files may be in the middle of a renewal. */
  readonly pem: TlsPem | undefined;
  readonly room: RoomShare;
  /** Of the `MemoryLedger`. */
  readonly ledger: SharedArrayBuffer;
  readonly connections: SharedArrayBuffer;
  /** See `EngineVisits`. */
  readonly solitude: SharedArrayBuffer;
  /** See `sharedLevel`. */
  readonly featureLevel: SharedArrayBuffer;
}

/** Main thread → door. */
export type ToDoor =
  | { readonly kind: 'parcels'; readonly parcels: readonly Parcel[] }
  | { readonly kind: 'certificate'; readonly pem: TlsPem }
  /** A descriptor that is the door's from now on. */
  | { readonly kind: 'connection'; readonly descriptor: number }
  /** A way to an engine, one of so many. */
  | {
      readonly kind: 'engine';
      readonly engine: number;
      readonly engines: number;
      readonly port: MessagePort;
    };

interface Door {
  readonly worker: Worker;
  readonly calls: Service<typeof workerCalls>;
  /** Whether it takes connections. */
  isOpen: boolean;
}

/** A door that has ended is not started anew at once: it may end again. */
const RESTART_MS = 1000;
/** How long a door may take to end. */
const CLOSE_MS = 15_000;

/** Starts them, where there is to be more than the main thread, and the system lets connections be passed on. */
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

/** See the head of this file. */
export class DoorThreads {
  readonly #options: DoorThreadsOptions;
  readonly #copy: CopyDescriptor;
  readonly #connections: ConnectionCounts;
  /** By number, from 1 on. */
  readonly #doors = new Map<number, Door>();
  #counts = { points: 0, refusedPoints: 0, refusedSeries: 0, unstoredItems: 0, refusedLogins: 0 };
  #isClosing = false;

  /** Starts the threads; connections go to each as soon as it serves. */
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

  /** What came by these doors, and who was not let in, since the start. */
  get counts(): ProtocolCounts & { readonly refusedLogins: number } {
    return this.#counts;
  }

  /** Resolves when what the doors have counted is in `counts`, and in the monitor. */
  async reported(): Promise<void> {
    const doors = Array.from(this.#doors.values()).filter(({ isOpen }) => isOpen);
    // A door that ends meanwhile has nothing more to say.
    await Promise.all(doors.map(({ calls }) => calls.reportNow().catch(() => undefined)));
  }

  /** Open connections of each door. */
  get connections(): readonly number[] {
    return Array.from({ length: this.#options.doors }, (_, door) => this.#connections.of(door));
  }

  /** Gives a new connection to the door that has fewest; false: that is the main thread's. */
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
    socket.destroy(); // closes this thread's descriptor; the connection goes on by the other one
    return true;
  }

  /** Lets the doors answer what they are at, and ends them. */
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
      () => undefined, // it has ended, and says so there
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

  /** Answers what the door asks; returns the way to stop that. */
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

  /** Tells all doors but the one where it was made; resolves when those know it that have clients. */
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

/** Lines as a stream of bytes, which ends when its reader goes. */
function linesOf(lines: (signal: AbortSignal) => AsyncIterable<string>): ResponseStream {
  const controller = new AbortController();
  return {
    cancel: () => controller.abort(),
    async *[Symbol.asyncIterator]() {
      for await (const line of lines(controller.signal)) yield Buffer.from(line);
    },
  };
}
