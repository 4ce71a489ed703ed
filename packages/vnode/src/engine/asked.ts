/** What one thread has asked an engine and has no whole answer to yet: calls, and the rows of queries. */
import { ErrorCode, InFlightMap, TaosError, type VgId } from '@tdnode/common';
import { packFragment } from '../packed-fragment.ts';
import { FragmentReader } from './fragment-reader.ts';
import type { EnginePort } from './port.ts';
import { ASKERS, fromWire, type FromEngine, type ToEngine } from './protocol.ts';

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

  /** A call to be sent, and its answer. */
  call(message: Omit<Extract<ToEngine, { kind: 'call' }>, 'kind' | 'call'>): {
    readonly question: Extract<ToEngine, { kind: 'call' }>;
    readonly answer: Promise<unknown>;
  } {
    const call = (this.#lastId += ASKERS);
    const answer = new Promise((resolve, reject) => this.#calls.set(call, { resolve, reject }));
    return { question: { kind: 'call', call, ...message }, answer };
  }

  /** A query to be sent by `port`, and the reader of its rows. `name`: of the statement that it is part of. */
  query(
    port: EnginePort,
    what: { readonly vgId: VgId; readonly fragment: object; readonly atLeast: number | undefined },
    name: string,
  ): { readonly question: Extract<ToEngine, { kind: 'query' }>; readonly reader: FragmentReader } {
    const stream = (this.#lastId += ASKERS);
    const reader = new FragmentReader(stream, port, () => void this.#streams.take(stream));
    this.#streams.set(stream, reader);
    const { vgId, atLeast } = what;
    const fragment = packFragment(what.fragment);
    return { question: { kind: 'query', stream, vgId, fragment, atLeast, name }, reader };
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
