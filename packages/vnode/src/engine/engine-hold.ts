/**
 * One engine as the main thread holds it: the way to it, what waits for its answers, and its next life.
 *
 * An engine that ends by itself (out of memory, a bug) is started anew at once and opens its vnodes from disk, as after a
 * restart of the program: what was acknowledged is in their logs. Whatever it was busy with is answered with an error;
 * what had not left for it yet, and what comes meanwhile, waits for the new one. One that keeps ending soon is started after
 * a growing pause, in which everything is refused: opening vnodes over and over would take the CPU from all others.
 */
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

/** What an engine says besides its answers to calls and queries; `ready` only in its first life: its vnodes are known then. */
export type EngineNews = Exclude<FromEngine, { kind: 'rows' | 'reply' }>;

/** What a hold tells, and where. */
export interface EngineHoldServices {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** See `Outbox`. */
  readonly queueBytes?: number | undefined;
  readonly receive: (message: EngineNews, outbox: Outbox) => void;
  /** Told in each life of the engine when its vnodes are open. */
  readonly onOpen?: (index: number) => void;
  /** The engine ended before it had opened its vnodes: starting it again would bring nothing. */
  readonly onLost: (error: Error) => void;
}

/** See the head of this file. */
export class EngineHold implements EngineChannel {
  readonly #index: number;
  readonly #start: StartEngine;
  readonly #services: EngineHoldServices;
  readonly #asked = new Asked(0);
  readonly outbox: Outbox;
  #port: EnginePort;
  #dnodeId: number | undefined;
  #startedAt = 0;
  /** Whether the vnodes of this life are open. */
  #isOpen = false;
  #lives = 0;
  #isEnding = false;
  readonly #pause = new RestartPause();
  #cancelStart: (() => void) | undefined;
  /** Why there is no engine, for a while or for good. */
  #absence: Error | undefined;

  constructor(index: number, start: StartEngine, services: EngineHoldServices) {
    this.#index = index;
    this.#start = start;
    this.#services = services;
    this.#port = this.#begin();
    this.outbox = new Outbox(this.#port, 0, services.queueBytes);
  }

  /** Whether there is an engine to ask; without one its vnodes are closed. */
  get isThere(): boolean {
    return this.#absence === undefined;
  }

  /** Whether the vnodes of this life are open. */
  get isOpen(): boolean {
    return this.isThere && this.#isOpen;
  }

  /** Says which dnode this is, to this life of the engine and to later ones. */
  identify(dnodeId: number): void {
    this.#dnodeId = dnodeId;
    this.#port.post({ kind: 'identify', dnodeId }, []);
  }

  /** Lets another thread ask this life of the engine by itself. */
  admit(asker: number, port: MessagePort): void {
    this.#port.post({ kind: 'visitor', asker, port }, [port]);
  }

  /** Sends what is neither a write nor a frame, after those that came before it. */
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

  /** Ends the engine, which has been closed before. */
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

  /** The engine ended by itself. */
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

  /** Everything is refused for that long; Infinity: for good. */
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

/** What becomes of an engine that ended, for its line in the log. */
function intention(pauseMs: number): string {
  if (pauseMs === Infinity) return 'its vnodes were not open yet';
  return pauseMs === 0 ? 'restarting it' : `restarting it in ${pauseMs / 1000} s`;
}
