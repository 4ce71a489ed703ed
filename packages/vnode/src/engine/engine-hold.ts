import type { MessagePort } from 'node:worker_threads';
import { ErrorCode, type Clock, type Logger } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { Asked, endedUnder } from './asked.ts';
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
import { RestartPause } from './restart-pause.ts';

/**
 * An engine's messages other than responses to calls and queries. `ready` is passed on only for the
 * first start, after which the vnodes are known.
 */
export type EngineNews = Exclude<FromEngine, { kind: 'rows' | 'reply' }>;

/** Dependencies and callbacks of an `EngineSupervisor`. */
export interface EngineHoldServices {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** See `Outbox`. */
  readonly queueBytes?: number | undefined;
  readonly receive: (message: EngineNews, outbox: Outbox) => void;
  /** Called after every start of the engine, once its vnodes are open. */
  readonly onOpen?: (index: number) => void;
  /**
   * Called if the engine exits before it has opened its vnodes. A restart would fail the same way.
   */
  readonly onLost: (error: Error) => void;
}

/**
 * Supervises one engine from the main thread: owns its port and pending requests, and restarts it.
 *
 * An engine that exits unexpectedly (out of memory, a bug) is restarted at once and opens its
 * vnodes from disk, as after a process restart; acknowledged writes are in their WALs. Requests in
 * progress fail. Unsent and new requests go to the new engine.
 *
 * An engine that keeps crashing is restarted with a growing backoff, during which all requests are
 * rejected. Otherwise reopening its vnodes would starve the other threads of CPU.
 */
export class EngineHold implements EngineChannel {
  readonly #index: number;
  readonly #start: StartEngine;
  readonly #services: EngineHoldServices;
  readonly #asked = new Asked(0);
  readonly outbox: Outbox;
  #port: EnginePort;
  #dnodeId: number | undefined;
  #startedAt = 0;
  /** Whether the current thread has opened its vnodes. */
  #isOpen = false;
  #lives = 0;
  #isEnding = false;
  readonly #pause = new RestartPause();
  #cancelStart: (() => void) | undefined;
  /** Set while there is no engine, during a backoff or permanently. */
  #absence: Error | undefined;

  constructor(index: number, start: StartEngine, services: EngineHoldServices) {
    this.#index = index;
    this.#start = start;
    this.#services = services;
    this.#port = this.#begin();
    this.outbox = new Outbox(this.#port, 0, services.queueBytes);
  }

  /** False during a backoff and after a permanent failure. */
  get isThere(): boolean {
    return this.#absence === undefined;
  }

  /** Whether the engine is running and has opened its vnodes. */
  get isOpen(): boolean {
    return this.isThere && this.#isOpen;
  }

  /** Sends the dnode id to the engine, and remembers it for restarts. */
  identify(dnodeId: number): void {
    this.#dnodeId = dnodeId;
    this.#port.post({ kind: 'identify', dnodeId }, []);
  }

  /** Gives another thread a direct connection to the engine, valid until the engine exits. */
  admit(asker: number, port: MessagePort): void {
    this.#port.post({ kind: 'visitor', asker, port }, [port]);
  }

  /** Sends a control message, after the pending writes and frames. */
  post(message: Exclude<ToEngine, { kind: 'work' }>): void {
    this.outbox.flush();
    this.#port.post(message, []);
  }

  call<K extends EngineMethod>(method: K, request: EngineRequest<K>): Promise<EngineResponse<K>> {
    if (this.#absence !== undefined) return Promise.reject(this.#absence);
    const { question, answer } = this.#asked.call(method, request);
    this.post(question);
    return answer;
  }

  read(read: EngineRead): FragmentReader {
    const { question, reader } = this.#asked.read(this.#port, read);
    if (this.#absence === undefined) this.post(question);
    else reader.fail(this.#absence);
    return reader;
  }

  /** Terminates the engine, which must have been closed. */
  async terminate(): Promise<void> {
    this.#isEnding = true;
    this.#cancelStart?.();
    await this.#port.terminate();
  }

  #begin(): EnginePort {
    const port = this.#start(this.#dnodeId);
    this.#isOpen = false;
    this.#startedAt = this.#services.clock.monotonic();
    port.listen((message) => this.#receive(message));
    port.onGone((error) => this.#ended(error));
    return port;
  }

  #receive(message: FromEngine): void {
    switch (message.kind) {
      case 'rows':
      case 'reply':
        this.#asked.receive(message);
        return;
      case 'ready':
        this.#isOpen = true;
        this.#services.onOpen?.(this.#index);
        if (this.#lives++ === 0) this.#services.receive(message, this.outbox);
        else this.#servesAgain(message.vnodes.length);
        return;
      case 'held':
      case 'turn':
      case 'log':
        this.#services.receive(message, this.outbox);
    }
  }

  #servesAgain(vnodes: number): void {
    const { clock, logger } = this.#services;
    const tookMs = Math.round(clock.monotonic() - this.#startedAt);
    logger.warn('VND', `engine ${this.#index} recovered, ${vnodes} vnodes after ${tookMs} ms`);
  }

  /** Handles an unexpected exit of the engine. */
  #ended(cause: Error): void {
    if (this.#isEnding) return;
    const { clock, logger, onLost } = this.#services;
    const what = `engine ${this.#index} exited: ${cause.message}`;
    const isHopeless = !this.#isOpen;
    const pauseMs = isHopeless ? Infinity : this.#pause.next(clock.monotonic() - this.#startedAt);
    logger.error(
      'VND',
      `${what}; ${intention(pauseMs)}, ${this.#asked.streams} queries and ${this.#asked.calls} calls in progress failed`,
    );
    const unanswered = new NetworkError(ErrorCode.VND_APP_ERROR, true, what, cause);
    if (pauseMs === 0) this.#startAnew(unanswered);
    else this.#goWithout(unanswered, pauseMs);
    this.#asked.fail(unanswered, endedUnder(what, cause));
    if (isHopeless) onLost(unanswered);
  }

  #startAnew(unanswered: Error): void {
    this.#absence = undefined;
    this.#port = this.#begin();
    this.outbox.startAnew(this.#port, unanswered);
  }

  /**
   * Rejects all requests for `pauseMs` and then restarts the engine, or never if it is Infinity.
   */
  #goWithout(unanswered: NetworkError, pauseMs: number): void {
    this.#absence = new NetworkError(
      ErrorCode.VND_APP_ERROR,
      false,
      unanswered.message,
      unanswered,
    );
    this.outbox.fail(unanswered, this.#absence);
    if (pauseMs === Infinity) return;
    const { scheduler } = this.#services;
    this.#cancelStart = scheduler.later(pauseMs, () => this.#startAnew(unanswered));
  }
}

/** Describes the restart decision, for the log. */
function intention(pauseMs: number): string {
  if (pauseMs === Infinity) return 'its vnodes were not open yet';
  return pauseMs === 0 ? 'restarting it' : `restarting it in ${pauseMs / 1000} s`;
}
