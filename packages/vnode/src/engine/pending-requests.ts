import { ErrorCode, InFlightMap, TaosError, nameOfWork } from '@tdnode/common';
import type { EngineMethod, EngineRead, EngineRequest, EngineResponse } from './engine-calls.ts';
import { FragmentReader } from './fragment-reader.ts';
import type { EnginePort } from './port.ts';
import {
  MAX_REQUESTERS,
  fromWire,
  type CallMessage,
  type FromEngine,
  type ReadMessage,
} from './protocol.ts';

interface PendingCall {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** The calls and streams that one thread has sent to an engine and that have not completed. */
export class PendingRequests {
  readonly #calls = new InFlightMap<PendingCall>();
  readonly #streams = new InFlightMap<FragmentReader>();
  #lastId: number;

  /**
   * `requester` identifies this thread and is encoded in every request id (see `MAX_REQUESTERS`).
   */
  constructor(requester: number) {
    this.#lastId = requester;
  }

  /** Number of pending calls. */
  get calls(): number {
    return this.#calls.size;
  }

  /** Number of open streams. */
  get streams(): number {
    return this.#streams.size;
  }

  /** Registers a call. Returns the message to send and the promise of its response. */
  call<K extends EngineMethod>(
    method: K,
    request: EngineRequest<K>,
  ): { readonly message: CallMessage; readonly response: Promise<EngineResponse<K>> } {
    const call = (this.#lastId += MAX_REQUESTERS);
    const response = new Promise((resolve, reject) => this.#calls.set(call, { resolve, reject }));
    const message: CallMessage = { kind: 'call', call, method, request };
    return { message, response: response as Promise<EngineResponse<K>> };
  }

  /**
   * Registers a stream. Returns the message that opens it and its reader, which sends its flow
   * control messages through `port`. The stream is named after the statement that this thread is
   * executing.
   */
  read(
    port: EnginePort,
    read: EngineRead,
  ): { readonly message: ReadMessage; readonly reader: FragmentReader } {
    const stream = (this.#lastId += MAX_REQUESTERS);
    const reader = new FragmentReader(stream, port, () => void this.#streams.take(stream));
    this.#streams.set(stream, reader);
    const { method, request } = read;
    const message = { kind: 'read', stream, name: nameOfWork(), method, request } as ReadMessage;
    return { message, reader };
  }

  /** Delivers batches to their stream, or a reply to its call. */
  receive(message: Extract<FromEngine, { kind: 'rows' | 'reply' }>): void {
    if (message.kind === 'rows') {
      this.#streams.get(message.stream)?.receive(message);
      return;
    }
    const { call, value, error } = message;
    const pending = this.#calls.take(call);
    if (error === undefined) pending?.resolve(value);
    else pending?.reject(fromWire(error));
  }

  /** Fails all pending requests after the engine has exited. */
  fail(callError: Error, queryError: Error): void {
    const calls = this.#calls.values();
    this.#calls.clear();
    for (const call of calls) call.reject(callError);
    for (const stream of this.#streams.values()) stream.fail(queryError);
  }
}

/**
 * The error for a query whose engine exited. It must not be retried on another replica, because the
 * query may have caused the exit.
 */
export function engineExitError(what: string, cause: Error): TaosError {
  return new TaosError(ErrorCode.VND_MSG_NOT_PROCESSED, undefined, {
    detail: `${what}, while running this query`,
    cause,
  });
}
