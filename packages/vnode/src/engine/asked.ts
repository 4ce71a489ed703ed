/** What one thread has asked an engine and has no whole answer to yet: calls, and the rows of queries. */
import { ErrorCode, InFlightMap, TaosError, nameOfWork } from '@tdnode/common';
import type { EngineMethod, EngineRead, EngineRequest, EngineResponse } from './engine-calls.ts';
import { FragmentReader } from './fragment-reader.ts';
import type { EnginePort } from './port.ts';
import {
  ASKERS,
  fromWire,
  type CallMessage,
  type FromEngine,
  type ReadMessage,
} from './protocol.ts';

interface PendingCall {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** See the head of this file. */
export class Asked {
  readonly #calls = new InFlightMap<PendingCall>();
  readonly #streams = new InFlightMap<FragmentReader>();
  #lastId: number;

  /** `asker`: the number of this thread, by which the engine tells whose a question is. */
  constructor(asker: number) {
    this.#lastId = asker;
  }

  /** Calls that have no answer. */
  get calls(): number {
    return this.#calls.size;
  }

  /** Queries whose last rows have not come. */
  get streams(): number {
    return this.#streams.size;
  }

  /** A call to be sent, and its response. */
  call<K extends EngineMethod>(
    method: K,
    request: EngineRequest<K>,
  ): { readonly question: CallMessage; readonly answer: Promise<EngineResponse<K>> } {
    const call = (this.#lastId += ASKERS);
    const answer = new Promise((resolve, reject) => this.#calls.set(call, { resolve, reject }));
    const question: CallMessage = { kind: 'call', call, method, request };
    return { question, answer: answer as Promise<EngineResponse<K>> };
  }

  /** A stream to be opened through `port`, and its reader. It is named after the statement that this thread is working on. */
  read(
    port: EnginePort,
    read: EngineRead,
  ): { readonly question: ReadMessage; readonly reader: FragmentReader } {
    const stream = (this.#lastId += ASKERS);
    const reader = new FragmentReader(stream, port, () => void this.#streams.take(stream));
    this.#streams.set(stream, reader);
    return { question: { kind: 'read', stream, name: nameOfWork(), ...read }, reader };
  }

  /** Rows, or the answer to a call. */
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

  /** The engine has ended: nothing more comes. */
  fail(ofCalls: Error, ofQueries: Error): void {
    const calls = this.#calls.values();
    this.#calls.clear();
    for (const call of calls) call.reject(ofCalls);
    for (const stream of this.#streams.values()) stream.fail(ofQueries);
  }
}

/** What a query gets whose engine ended: nobody may try it again elsewhere, since it may be the cause. */
export function endedUnder(what: string, cause: Error): TaosError {
  return new TaosError(ErrorCode.VND_MSG_NOT_PROCESSED, undefined, {
    detail: `${what}, while running this query`,
    cause,
  });
}
