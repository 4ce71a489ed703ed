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

/**
 * One message between the threads. `call` starts a call and `open` a stream; `id` is the number
 * that the caller gave to either.
 */
export type ThreadMessage =
  | {
      readonly kind: 'call' | 'open';
      readonly id: number;
      readonly name: string;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'cancel'; readonly id: number }
  /** The reader of a stream has consumed `count` items. */
  | { readonly kind: 'taken'; readonly id: number; readonly count: number }
  | Response;

/** `bytes` is empty for `end`, and an encoded failure for `failure`. */
interface Response {
  readonly kind: 'answer' | 'failure' | 'item' | 'end';
  readonly id: number;
  readonly bytes: Uint8Array;
  /** Set if the failure is the NetworkError of a call that the handler has made. */
  readonly wasSent?: boolean;
}

/** The channel to the other thread. */
export interface ThreadPort {
  post(messages: readonly ThreadMessage[], transfer: readonly ArrayBuffer[]): void;
  /** Runs `task` after the pending I/O events. */
  soon(task: () => void): void;
}

interface PendingCall {
  readonly call: Call<never, unknown>;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

type Handler = (request: unknown, context: HandlerContext) => unknown;
type StreamHandler = (request: unknown, context: HandlerContext) => ResponseStream;

/** A call from the other thread that is running here. Its abort signal is created lazily. */
class IncomingCall implements HandlerContext {
  #controller: AbortController | undefined;
  #isCancelled = false;
  /** For a stream, how many more items may be sent. */
  credit = STREAM_CREDIT;
  /** Called when credit is added or the call is cancelled. */
  wake: () => void = () => undefined;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#isCancelled) this.#controller.abort();
    return this.#controller.signal;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#controller?.abort();
    this.wake();
  }
}

const NOTHING = new Uint8Array(0);

/**
 * Carries the same calls as RPC between two threads of one process. Each end is both client and
 * server, and the messages of one event loop iteration are posted together.
 *
 * There are no deadlines: a call waits until it is answered or aborted, or the other thread exits.
 * After an exit it fails with a NetworkError that says it may have been executed. At most
 * `STREAM_CREDIT` items of a stream are in flight.
 */
export class ThreadCalls implements CallClient, CallServer {
  readonly #port: ThreadPort;
  #outbox: ThreadMessage[] = [];
  #lastId = 0;
  readonly #waiting = new InFlightMap<PendingCall>();
  readonly #streams = new InFlightMap<ThreadStream>();
  readonly #handlers = new Map<string, { readonly call: Call<unknown, unknown>; run: Handler }>();
  readonly #streamHandlers = new Map<
    string,
    { readonly call: StreamCall<unknown>; run: StreamHandler }
  >();
  readonly #incoming = new InFlightMap<IncomingCall>();
  /** The error for all calls once the other thread has exited. */
  #exitError: NetworkError | undefined;

  constructor(port: ThreadPort) {
    this.#port = port;
  }

  /** Whether a call or stream of this end awaits its response. */
  get isWaiting(): boolean {
    return this.#waiting.size + this.#streams.size > 0;
  }

  call<Q, R>(
    _endPoint: string,
    call: Call<Q, R>,
    request: Q,
    { signal }: CallLimits = {},
  ): Promise<R> {
    if (this.#exitError !== undefined) return Promise.reject(this.#exitError);
    const id = ++this.#lastId;
    this.#enqueue({
      kind: 'call',
      id,
      name: call.name,
      bytes: encode(call.request, request, BUILD_LEVEL),
    });
    const answer = new Promise<R>((resolve, reject) => {
      this.#waiting.set(id, { call, resolve, reject } as unknown as PendingCall);
    });
    return signal === undefined ? answer : this.#unlessAborted(id, signal, answer);
  }

  async #unlessAborted<R>(id: number, signal: AbortSignal, answer: Promise<R>): Promise<R> {
    const giveUp = (): void => {
      this.#waiting
        .take(id)
        ?.reject(new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, 'the call was cancelled'));
      this.#enqueue({ kind: 'cancel', id });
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
      taken: (count) => this.#enqueue({ kind: 'taken', id, count }),
      onCancel: () => {
        if (this.#streams.take(id) !== undefined) this.#enqueue({ kind: 'cancel', id });
      },
    });
    if (this.#exitError === undefined) {
      this.#streams.set(id, stream);
      this.#enqueue({
        kind: 'open',
        id,
        name: call.name,
        bytes: encode(call.request, request, BUILD_LEVEL),
      });
    } else {
      stream.end(this.#exitError);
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
    this.#streamHandlers.set(call.name, {
      call: call as StreamCall<unknown>,
      run: handler as StreamHandler,
    });
  }

  /** Handles messages from the other thread. */
  receive(messages: readonly ThreadMessage[]): void {
    for (const message of messages) this.#dispatch(message);
  }

  /**
   * Called when the other thread has exited. Fails all pending and future calls, and cancels the
   * running handlers.
   */
  end(why: string): void {
    const error = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, why);
    this.#exitError = error;
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    for (const stream of this.#streams.values()) stream.end(error);
    this.#streams.clear();
    for (const incoming of this.#incoming.values()) incoming.cancel();
  }

  #dispatch(message: ThreadMessage): void {
    const { id } = message;
    switch (message.kind) {
      case 'call':
        void this.#serveCall(id, message.name, message.bytes);
        return;
      case 'open':
        void this.#serveStream(id, message.name, message.bytes);
        return;
      case 'cancel':
        this.#incoming.get(id)?.cancel();
        return;
      case 'taken': {
        const incoming = this.#incoming.get(id);
        if (incoming === undefined) return;
        incoming.credit += message.count;
        incoming.wake();
        return;
      }
      case 'item':
        this.#streams.get(id)?.push(message.bytes);
        return;
      case 'end':
        this.#closeStream(id, undefined);
        return;
      case 'answer':
      case 'failure':
        this.#settle(message);
    }
  }

  #settle({ id, kind, bytes, wasSent }: Response): void {
    const waiting = this.#waiting.take(id);
    if (kind === 'failure') {
      const failure = decode(failureShape, bytes);
      const error =
        wasSent === undefined
          ? errorOf(failure)
          : new NetworkError(failure.code, wasSent, failure.detail ?? failure.text);
      if (waiting === undefined) this.#closeStream(id, error);
      else waiting.reject(error);
    } else {
      waiting?.resolve(decode(waiting.call.response, bytes, BUILD_LEVEL));
    }
  }

  #closeStream(id: number, error: Error | undefined): void {
    this.#streams.take(id)?.end(error);
  }

  async #serveCall(id: number, name: string, bytes: Uint8Array): Promise<void> {
    const incoming = new IncomingCall();
    this.#incoming.set(id, incoming);
    try {
      const handler = this.#handlers.get(name);
      if (handler === undefined) throw unknownCall(name);
      const { call, run } = handler;
      const value = await run(decode(call.request, bytes, BUILD_LEVEL), incoming);
      this.#enqueue({ kind: 'answer', id, bytes: encode(call.response, value, BUILD_LEVEL) });
    } catch (error) {
      this.#enqueue(failureMessage(id, error));
    } finally {
      this.#incoming.take(id);
    }
  }

  async #serveStream(id: number, name: string, bytes: Uint8Array): Promise<void> {
    const incoming = new IncomingCall();
    this.#incoming.set(id, incoming);
    try {
      const handler = this.#streamHandlers.get(name);
      if (handler === undefined) throw unknownCall(name);
      const items = handler.run(decode(handler.call.request, bytes, BUILD_LEVEL), incoming);
      await sendItems(items, incoming, (item) => this.#enqueue({ kind: 'item', id, bytes: item }));
      this.#enqueue({ kind: 'end', id, bytes: NOTHING });
    } catch (error) {
      this.#enqueue(failureMessage(id, error));
    } finally {
      this.#incoming.take(id);
    }
  }

  #enqueue(message: ThreadMessage): void {
    if (this.#exitError !== undefined) return;
    if (this.#outbox.push(message) === 1) this.#port.soon(() => this.#postQueued());
  }

  /**
   * Posts the queued messages. Their buffers are transferred, so each `bytes` must own its whole
   * buffer.
   */
  #postQueued(): void {
    const messages = this.#outbox;
    this.#outbox = [];
    const transfer = new Set<ArrayBuffer>();
    for (const message of messages) {
      if (!('bytes' in message) || message.bytes.length === 0) continue;
      transfer.add(message.bytes.buffer as ArrayBuffer);
    }
    this.#port.post(messages, [...transfer]);
  }
}

/** Keeps `wasSent`, without which the caller could repeat a write that has been applied. */
function failureMessage(id: number, error: unknown): Response {
  const bytes = encode(failureShape, failureOf(error));
  const message: Response = { kind: 'failure', id, bytes };
  return error instanceof NetworkError ? { ...message, wasSent: error.wasSent } : message;
}

function unknownCall(name: string): TaosError {
  return new TaosError(ErrorCode.RPC_INVALID_MSG_TYPE, undefined, {
    detail: `there is no call ${name}`,
  });
}
