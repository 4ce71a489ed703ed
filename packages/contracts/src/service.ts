/**
 * Derives from a table of calls its interface, clients over any transport, routers, and the
 * registration of its handlers.
 */
import type { AnyCall, Call, CallTable, StreamCall } from './call.ts';

/** The frames of a streamed response. */
export interface ResponseStream extends AsyncIterable<Uint8Array> {
  /** Stops the work and frees its resources. Leaving the loop early also calls it. */
  cancel(): void;
  /**
   * Waits for the first frames. Returns all frames if the response came in one piece, and otherwise
   * undefined; the stream can still be read either way. Omitted by transports that cannot tell.
   */
  readonly atOnce?: () => Promise<readonly Uint8Array[] | undefined>;
}

/** The request of a call. */
export type RequestOf<C> =
  C extends StreamCall<infer Q> ? Q : C extends Call<infer Q, infer _> ? Q : never;

/** The response of a call that is not a stream. */
export type ResponseOf<C> = C extends Call<infer _, infer R> ? R : never;

/** A method for each call. Failures are TaosErrors; those of a stream are thrown to its reader. */
export type Service<T extends CallTable> = {
  readonly [K in keyof T]: (
    request: RequestOf<T[K]>,
  ) => T[K] extends StreamCall<unknown> ? ResponseStream : Promise<ResponseOf<T[K]>>;
};

/** The context that a handler receives with the request. */
export interface HandlerContext {
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
}

/** A handler for each call. A `Service` also satisfies this type. */
export type Handlers<T extends CallTable> = {
  readonly [K in keyof T]: (
    request: RequestOf<T[K]>,
    context: HandlerContext,
  ) => T[K] extends StreamCall<unknown>
    ? ResponseStream
    : ResponseOf<T[K]> | Promise<ResponseOf<T[K]>>;
};

/** Limits of one invocation. */
export interface CallLimits {
  /** Overrides the call's default. */
  readonly deadlineMs?: number;
  /** Cancels the call. */
  readonly signal?: AbortSignal;
}

/** The client side of a transport: HTTP between dnodes, or messages between threads. */
export interface CallClient {
  /** Rejects with what the handler threw, or with a NetworkError. */
  call<Q, R>(endPoint: string, call: Call<Q, R>, request: Q, limits?: CallLimits): Promise<R>;
  /** Starts the stream at once. */
  stream<Q>(endPoint: string, call: StreamCall<Q>, request: Q): ResponseStream;
}

/** The server side of a transport. */
export interface CallServer {
  /** A TaosError that the handler throws reaches the caller unchanged. */
  handle<Q, R>(
    call: Call<Q, R>,
    handler: (request: Q, context: HandlerContext) => R | Promise<R>,
  ): void;
  /** The stream is cancelled when the caller disconnects. */
  handleStream<Q>(
    call: StreamCall<Q>,
    handler: (request: Q, context: HandlerContext) => ResponseStream,
  ): void;
}

/** Whether a call's response is a stream. */
export function isStream(call: AnyCall): call is StreamCall<unknown> {
  return 'frames' in call;
}

/**
 * Builds a service from the methods that `methodOf` returns. Each must return a stream for a
 * streaming call, and otherwise a promise.
 */
export function implement<T extends CallTable>(
  calls: T,
  methodOf: (call: AnyCall, key: keyof T & string) => (request: RequestOf<T[keyof T]>) => unknown,
): Service<T> {
  const methods = Object.entries(calls).map(([key, call]) => [key, methodOf(call, key)]);
  return Object.fromEntries(methods) as Service<T>;
}

/**
 * Builds a service that passes each invocation to `route`, which chooses a target service or tries
 * several.
 */
export function routed<T extends CallTable>(
  calls: T,
  route: (
    invoke: (target: Service<T>) => unknown,
    request: RequestOf<T[keyof T]>,
    call: AnyCall,
  ) => unknown,
): Service<T> {
  return implement(
    calls,
    (call, key) => (request) => route((target) => target[key](request as never), request, call),
  );
}

/** Builds a client of the service at an endpoint, which is looked up for each call. */
export function clientOf<T extends CallTable>(
  calls: T,
  client: CallClient,
  endPoint: () => string = () => '',
): Service<T> {
  return implement(calls, (call) =>
    isStream(call)
      ? (request) => client.stream(endPoint(), call, request)
      : async (request) => client.call(endPoint(), call, request),
  );
}

/** Registers a handler for every call of a table. */
export function serve<T extends CallTable>(
  server: CallServer,
  calls: T,
  handlers: NoInfer<Handlers<T>>,
): void {
  for (const [key, call] of Object.entries(calls)) {
    const handler = handlers[key] as (request: unknown, context: HandlerContext) => ResponseStream;
    if (isStream(call)) server.handleStream(call, handler);
    else server.handle(call, handler);
  }
}
