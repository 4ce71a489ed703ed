import { decode, encode } from '@tdnode/codec';
import { ErrorCode, InFlightMap, TaosError } from '@tdnode/common';
import {
  BUILD_LEVEL,
  NetworkError,
  errorOf,
  failureOf,
  failureShape,
  type Call,
  type CallClient,
  type CallLimits,
  type CallServer,
  type HandlerContext,
  type ResponseStream,
  type StreamCall,
} from '@tdnode/contracts';
import { STREAM_CREDIT, ThreadStream, sendItems } from './thread-stream.ts';

/** One message between the threads. `id` is the caller's id for the call. */
export type Parcel =
  | {
      readonly kind: 'call' | 'open';
      readonly id: number;
      readonly name: string;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'cancel'; readonly id: number }
  /** The reader of a stream has consumed `count` items. */
  | { readonly kind: 'taken'; readonly id: number; readonly count: number }
  /** `bytes` is empty for `end`, and an encoded failure for `failure`. */
  | {
      readonly kind: 'answer' | 'failure' | 'item' | 'end';
      readonly id: number;
      readonly bytes: Uint8Array;
    };

/** The channel to the other thread. */
export interface ThreadPort {
  post(parcels: readonly Parcel[], transfer: readonly ArrayBuffer[]): void;
  /** Runs `task` after the pending I/O events. */
  soon(task: () => void): void;
}

interface Waiting {
  readonly call: Call<never, unknown>;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

type Handler = (request: unknown, context: HandlerContext) => unknown;
type StreamHandler = (request: unknown, context: HandlerContext) => ResponseStream;

/** A call from the other thread that is running here. Its abort signal is created lazily. */
class Asked implements HandlerContext {
  #controller: AbortController | undefined;
  #isGone = false;
  /** For a stream, how many more items may be sent. */
  credit = STREAM_CREDIT;
  /** Called when credit is added or the call is cancelled. */
  wake: () => void = () => undefined;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#isGone) this.#controller.abort();
    return this.#controller.signal;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  leave(): void {
    this.#isGone = true;
    this.#controller?.abort();
    this.wake();
  }
}

const NOTHING = new Uint8Array(0);

/**
 * Carries the same calls as RPC between two threads of one process. Both ends are client and
 * server, and the messages of one event loop iteration are posted together.
 *
 * There are no deadlines: a thread either responds or has exited. In the latter case the call fails
 * with a NetworkError that says it may have been executed. At most `STREAM_CREDIT` items of a
 * stream are in flight.
 */
export class ThreadCalls implements CallClient, CallServer {
  readonly #port: ThreadPort;
  #parcels: Parcel[] = [];
  #lastId = 0;
  readonly #waiting = new InFlightMap<Waiting>();
  readonly #streams = new InFlightMap<ThreadStream>();
  readonly #handlers = new Map<string, { readonly call: Call<unknown, unknown>; run: Handler }>();
  readonly #sources = new Map<string, { readonly call: StreamCall<unknown>; run: StreamHandler }>();
  readonly #asked = new InFlightMap<Asked>();
  /** The error for all calls once the other thread has exited. */
  #ended: NetworkError | undefined;

  constructor(port: ThreadPort) {
    this.#port = port;
  }

  call<Q, R>(
    _endPoint: string,
    call: Call<Q, R>,
    request: Q,
    { signal }: CallLimits = {},
  ): Promise<R> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    const id = ++this.#lastId;
    this.#say({
      kind: 'call',
      id,
      name: call.name,
      bytes: encode(call.request, request, BUILD_LEVEL),
    });
    const answer = new Promise<R>((resolve, reject) => {
      this.#waiting.set(id, { call, resolve, reject } as unknown as Waiting);
    });
    return signal === undefined ? answer : this.#unlessAborted(id, signal, answer);
  }

  async #unlessAborted<R>(id: number, signal: AbortSignal, answer: Promise<R>): Promise<R> {
    const giveUp = (): void => {
      this.#waiting
        .take(id)
        ?.reject(new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, 'the call was cancelled'));
      this.#say({ kind: 'cancel', id });
    };
    signal.addEventListener('abort', giveUp);
    if (signal.aborted) giveUp();
    try {
      return await answer;
    } finally {
      signal.removeEventListener('abort', giveUp);
    }
  }

  stream<Q>(_endPoint: string, call: StreamCall<Q>, request: Q): ResponseStream {
    const id = ++this.#lastId;
    const stream = new ThreadStream({
      taken: (count) => this.#say({ kind: 'taken', id, count }),
      left: () => {
        if (this.#streams.take(id) !== undefined) this.#say({ kind: 'cancel', id });
      },
    });
    if (this.#ended === undefined) {
      this.#streams.set(id, stream);
      this.#say({
        kind: 'open',
        id,
        name: call.name,
        bytes: encode(call.request, request, BUILD_LEVEL),
      });
    } else {
      stream.end(this.#ended);
    }
    return stream;
  }

  handle<Q, R>(
    call: Call<Q, R>,
    handler: (request: Q, context: HandlerContext) => R | Promise<R>,
  ): void {
    this.#handlers.set(call.name, {
      call: call as Call<unknown, unknown>,
      run: handler as Handler,
    });
  }

  handleStream<Q>(
    call: StreamCall<Q>,
    handler: (request: Q, context: HandlerContext) => ResponseStream,
  ): void {
    this.#sources.set(call.name, {
      call: call as StreamCall<unknown>,
      run: handler as StreamHandler,
    });
  }

  /** Handles messages from the other thread. */
  receive(parcels: readonly Parcel[]): void {
    for (const parcel of parcels) this.#take(parcel);
  }

  /**
   * Called when the other thread has exited. Fails all pending and future calls, and cancels the
   * running handlers.
   */
  end(why: string): void {
    const error = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, why);
    this.#ended = error;
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    for (const stream of this.#streams.values()) stream.end(error);
    this.#streams.clear();
    for (const asked of this.#asked.values()) asked.leave();
  }

  #take(parcel: Parcel): void {
    const { id } = parcel;
    switch (parcel.kind) {
      case 'call':
        void this.#answer(id, parcel.name, parcel.bytes);
        return;
      case 'open':
        void this.#send(id, parcel.name, parcel.bytes);
        return;
      case 'cancel':
        this.#asked.get(id)?.leave();
        return;
      case 'taken': {
        const asked = this.#asked.get(id);
        if (asked === undefined) return;
        asked.credit += parcel.count;
        asked.wake();
        return;
      }
      case 'item':
        this.#streams.get(id)?.push(parcel.bytes);
        return;
      case 'end':
        this.#closeStream(id, undefined);
        return;
      case 'answer':
      case 'failure':
        this.#settle(id, parcel.kind, parcel.bytes);
    }
  }

  #settle(id: number, kind: 'answer' | 'failure', bytes: Uint8Array): void {
    const waiting = this.#waiting.take(id);
    if (kind === 'failure') {
      const error = errorOf(decode(failureShape, bytes));
      if (waiting === undefined) this.#closeStream(id, error);
      else waiting.reject(error);
    } else {
      waiting?.resolve(decode(waiting.call.response, bytes, BUILD_LEVEL));
    }
  }

  #closeStream(id: number, error: Error | undefined): void {
    this.#streams.take(id)?.end(error);
  }

  async #answer(id: number, name: string, bytes: Uint8Array): Promise<void> {
    const asked = new Asked();
    this.#asked.set(id, asked);
    try {
      const handler = this.#handlers.get(name);
      if (handler === undefined) throw unknownCall(name);
      const { call, run } = handler;
      const value = await run(decode(call.request, bytes, BUILD_LEVEL), asked);
      this.#say({ kind: 'answer', id, bytes: encode(call.response, value, BUILD_LEVEL) });
    } catch (error) {
      this.#say({ kind: 'failure', id, bytes: encode(failureShape, failureOf(error)) });
    } finally {
      this.#asked.take(id);
    }
  }

  async #send(id: number, name: string, bytes: Uint8Array): Promise<void> {
    const asked = new Asked();
    this.#asked.set(id, asked);
    try {
      const source = this.#sources.get(name);
      if (source === undefined) throw unknownCall(name);
      const items = source.run(decode(source.call.request, bytes, BUILD_LEVEL), asked);
      await sendItems(items, asked, (item) => this.#say({ kind: 'item', id, bytes: item }));
      this.#say({ kind: 'end', id, bytes: NOTHING });
    } catch (error) {
      this.#say({ kind: 'failure', id, bytes: encode(failureShape, failureOf(error)) });
    } finally {
      this.#asked.take(id);
    }
  }

  #say(parcel: Parcel): void {
    if (this.#ended !== undefined) return;
    if (this.#parcels.push(parcel) === 1) this.#port.soon(() => this.#flush());
  }

  /**
   * Posts the queued messages. Their buffers are transferred, so each `bytes` must own its whole
   * buffer.
   */
  #flush(): void {
    const parcels = this.#parcels;
    this.#parcels = [];
    const transfer = new Set<ArrayBuffer>();
    for (const parcel of parcels) {
      if (!('bytes' in parcel) || parcel.bytes.length === 0) continue;
      transfer.add(parcel.bytes.buffer as ArrayBuffer);
    }
    this.#port.post(parcels, [...transfer]);
  }
}

function unknownCall(name: string): TaosError {
  return new TaosError(ErrorCode.RPC_INVALID_MSG_TYPE, undefined, {
    detail: `there is no call ${name}`,
  });
}
