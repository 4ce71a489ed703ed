import type { MessagePort } from 'node:worker_threads';
import { ErrorCode, type Clock, type Logger } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { PendingRequests, engineExitError } from './pending-requests.ts';
import type {
  EngineChannel,
  EngineMethod,
  EngineRead,
  EngineRequest,
  EngineResponse,
} from './engine-calls.ts';
import type { FragmentReader } from './fragment-reader.ts';
import { Outbox } from './outbox.ts';
import type { EnginePort, Scheduler, StartEngine } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';
import { RestartBackoff } from './restart-backoff.ts';

/**
 * An engine's messages other than responses to calls and queries. `ready` is passed on only for the
 * first start; after a restart, the client already knows the vnodes.
 */
export type EngineEvent = Exclude<FromEngine, { kind: 'rows' | 'reply' }>;

/** Starts an engine. If `isOnDemand`, it has nothing on disk, and need not run before it has work. */
export type EngineStarter = StartEngine & { readonly isOnDemand?: boolean };

/** The calls that have no effect and no result in an engine without vnodes. */
const EMPTY_CALLS: ReadonlySet<EngineMethod> = new Set(['ping', 'handOver', 'close']);

/** Dependencies and callbacks of an `EngineSupervisor`. */
export interface EngineSupervisorServices {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** Limits the bytes of writes queued for the engine; beyond it, writes are rejected. */
  readonly queueBytes?: number | undefined;
  readonly receive: (message: EngineEvent, outbox: Outbox) => void;
  /** Called after every start of the engine, once its vnodes are open. */
  readonly onOpen?: (index: number) => void;
  /**
   * Called if the engine exits before it has opened its vnodes. It is then not restarted, since
   * that would fail the same way.
   */
  readonly onLost: (error: Error) => void;
}

/**
 * Supervises one engine from the main thread: owns its port and pending requests, and restarts it.
 * An engine that starts on demand counts as ready at once, and gets its thread with its first work.
 *
 * An engine that exits unexpectedly (out of memory, a bug) is restarted at once and opens its
 * vnodes from disk, as after a process restart; acknowledged writes are in their WALs. Requests in
 * progress fail. Unsent and new requests go to the new engine.
 *
 * An engine that keeps crashing is restarted with a growing backoff, during which all requests are
 * rejected. Otherwise reopening its vnodes would starve the other threads of CPU.
 */
export class EngineSupervisor implements EngineChannel {
  readonly #index: number;
  readonly #start: EngineStarter;
  readonly #services: EngineSupervisorServices;
  readonly #pending = new PendingRequests(0);
  readonly outbox: Outbox;
  /** Undefined until the first start. */
  #thread: EnginePort | undefined;
  /** Forwards to the current thread, which it starts if there has been none. */
  readonly #port: EnginePort = {
    post: (message, transfer) => {
      if (!this.#isTerminating) this.#started().post(message, transfer);
    },
    listen: (receive) => this.#started().listen(receive),
    onExit: (callback) => this.#started().onExit(callback),
    terminate: async () => this.#thread?.terminate(),
  };
  #dnodeId: number | undefined;
  #startedAt = 0;
  /** Whether the current thread has opened its vnodes. */
  #isOpen = false;
  #startCount = 0;
  #isTerminating = false;
  readonly #backoff = new RestartBackoff();
  #cancelStart: (() => void) | undefined;
  /** Set while there is no engine, during a backoff or permanently. */
  #unavailableError: Error | undefined;

  constructor(index: number, start: EngineStarter, services: EngineSupervisorServices) {
    this.#index = index;
    this.#start = start;
    this.#services = services;
    const { clock, scheduler, queueBytes } = services;
    this.outbox = new Outbox(this.#port, { clock, scheduler, requester: 0, queueBytes });
    if (start.isOnDemand === true)
      queueMicrotask(() => services.receive({ kind: 'ready', vnodes: [] }, this.outbox));
    else this.#started();
  }

  /** False during a backoff and after a permanent failure. */
  get isRunning(): boolean {
    return this.#unavailableError === undefined;
  }

  /** Whether the engine is running and has opened its vnodes. */
  get isOpen(): boolean {
    return this.isRunning && this.#isOpen;
  }

  /** Sends the dnode id to the engine, and remembers it for restarts. */
  identify(dnodeId: number): void {
    this.#dnodeId = dnodeId;
    this.#thread?.post({ kind: 'identify', dnodeId }, []);
  }

  /** Gives another thread a direct connection to the engine, valid until the engine exits. */
  attach(requester: number, port: MessagePort): void {
    this.#port.post({ kind: 'attach', requester, port }, [port]);
  }

  /** Sends a control message, after the pending writes and frames. */
  post(message: Exclude<ToEngine, { kind: 'work' }>): void {
    this.outbox.send();
    if (this.#thread !== undefined || message.kind !== 'peerLost') this.#port.post(message, []);
  }

  call<K extends EngineMethod>(method: K, request: EngineRequest<K>): Promise<EngineResponse<K>> {
    if (this.#unavailableError !== undefined) return Promise.reject(this.#unavailableError);
    if (this.#thread === undefined && EMPTY_CALLS.has(method))
      return Promise.resolve(undefined as EngineResponse<K>);
    const { message, response } = this.#pending.call(method, request);
    this.post(message);
    return response;
  }

  read(read: EngineRead): FragmentReader {
    const { message, reader } = this.#pending.read(this.#port, read);
    if (this.#unavailableError === undefined) this.post(message);
    else reader.fail(this.#unavailableError);
    return reader;
  }

  /** Terminates the engine, which must have been closed. */
  async terminate(): Promise<void> {
    this.#isTerminating = true;
    this.#cancelStart?.();
    await this.#port.terminate();
  }

  #started(): EnginePort {
    return (this.#thread ??= this.#spawn());
  }

  #spawn(): EnginePort {
    const port = this.#start(this.#dnodeId);
    this.#isOpen = false;
    this.#startedAt = this.#services.clock.monotonic();
    port.listen((message) => this.#receive(message));
    port.onExit((error) => this.#handleExit(error));
    return port;
  }

  #receive(message: FromEngine): void {
    switch (message.kind) {
      case 'rows':
      case 'reply':
        this.#pending.receive(message);
        return;
      case 'ready':
        this.#isOpen = true;
        this.#services.onOpen?.(this.#index);
        if (this.#startCount++ > 0) this.#logRecovery(message.vnodes.length);
        else if (this.#start.isOnDemand !== true) this.#services.receive(message, this.outbox);
        return;
      case 'stall':
      case 'output':
      case 'log':
        this.#services.receive(message, this.outbox);
    }
  }

  #logRecovery(vnodes: number): void {
    const { clock, logger } = this.#services;
    const tookMs = Math.round(clock.monotonic() - this.#startedAt);
    logger.warn('VND', `engine ${this.#index} recovered, ${vnodes} vnodes after ${tookMs} ms`);
  }

  /** Handles an unexpected exit of the engine. */
  #handleExit(cause: Error): void {
    if (this.#isTerminating) return;
    const { clock, logger, onLost } = this.#services;
    const what = `engine ${this.#index} exited: ${cause.message}`;
    // A first start on demand opens no vnode, so it fails only for lack of resources, which passes.
    const isFatal = !this.#isOpen && (this.#startCount > 0 || this.#start.isOnDemand !== true);
    const pauseMs = isFatal ? Infinity : this.#backoff.next(clock.monotonic() - this.#startedAt);
    logger.error(
      'VND',
      `${what}; ${describeRestart(pauseMs)}, ${this.#pending.streams} queries and ${this.#pending.calls} calls in progress failed`,
    );
    const inFlightError = new NetworkError(ErrorCode.VND_APP_ERROR, true, what, cause);
    if (pauseMs === 0) this.#restart(inFlightError);
    else this.#backOff(inFlightError, pauseMs);
    this.#pending.fail(inFlightError, engineExitError(what, cause));
    if (isFatal) onLost(inFlightError);
  }

  #restart(inFlightError: Error): void {
    this.#unavailableError = undefined;
    this.#thread = this.#spawn();
    this.outbox.reconnect(this.#port, inFlightError);
  }

  /**
   * Rejects all requests for `pauseMs` and then restarts the engine, or never if it is Infinity.
   */
  #backOff(inFlightError: NetworkError, pauseMs: number): void {
    this.#unavailableError = new NetworkError(
      ErrorCode.VND_APP_ERROR,
      false,
      inFlightError.message,
      inFlightError,
    );
    this.outbox.fail(inFlightError, this.#unavailableError);
    if (pauseMs === Infinity) return;
    const { scheduler } = this.#services;
    this.#cancelStart = scheduler.later(pauseMs, () => this.#restart(inFlightError));
  }
}

/** Describes the restart decision, for the log. */
function describeRestart(pauseMs: number): string {
  if (pauseMs === Infinity) return 'its vnodes were not open yet';
  return pauseMs === 0 ? 'restarting it' : `restarting it in ${pauseMs / 1000} s`;
}
