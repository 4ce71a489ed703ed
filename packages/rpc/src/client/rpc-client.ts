import { decode, encode, levelNotReached, malformed } from '@tdnode/codec';
import { ErrorCode, TaosError, scaledTimeoutMs, type Clock } from '@tdnode/common';
import {
  BUILD_LEVEL,
  MAX_SMALL_BYTES,
  NetworkError,
  OLDEST_LEVEL,
  errorOf,
  failureShape,
  type AnyCall,
  type Call,
  type CallClient,
  type CallLimits,
  type ResponseStream,
  type StreamCall,
} from '@tdnode/contracts';
import type { Dispatcher } from 'undici';
import {
  hashOf,
  proofOf,
  constantTimeEquals,
  type Authenticator,
  type Signature,
} from '../auth/authenticator.ts';
import { MessageTags } from '../auth/message-tags.ts';
import type { ClientTls } from '../auth/tls.ts';
import { CONNECT_TIMEOUT_MS, MAX_CALLS_IN_FLIGHT, MAX_DEADLINE_MS } from '../limits/limits.ts';
import {
  LEVEL_HEADER,
  PROTOCOL_VERSION,
  levelIn,
  newestUpTo,
  pathOf,
  proofInput,
  requestLevels,
} from '../wire/version.ts';
import { Connections, type Route } from './connections.ts';
import { networkFailure, tooSlow } from './network-failure.ts';
import { RemoteStream, type OpenedStream } from './remote-stream.ts';

/** Dependencies of `RpcClient`. */
export interface RpcClientOptions {
  readonly auth: Authenticator;
  readonly clock: Clock;
  readonly tls?: ClientTls | undefined;
  readonly route?: Route | undefined;
  /** The cluster's feature level, above which nothing is sent. Omitted: `OLDEST_LEVEL`. */
  readonly level?: () => number;
  /** `electionTimeout` of taos.cfg, with which deadlines grow; omitted: its default. */
  readonly electionTimeoutMs?: number | undefined;
}

/** An encoded request. */
interface Message {
  readonly path: string;
  readonly body: Uint8Array;
}

/**
 * The content type of requests and responses. In a response without a proof, it is the only sign
 * that the sender is a dnode and not another program.
 */
const CONTENT_TYPE = 'application/octet-stream';

type Body = Dispatcher.ResponseData['body'];

/** A response and the signature of its request, which is undefined for an unsigned call. */
type RpcResponse = Pick<Dispatcher.ResponseData, 'statusCode' | 'headers' | 'body'> & {
  readonly signature: Signature | undefined;
};

/**
 * Makes calls to other dnodes. A call ends with its response, with the error that the remote
 * handler threw, or with a NetworkError that says whether the request may have arrived. An
 * idempotent call is retried once if its socket broke; all other retries are up to the caller.
 */
export class RpcClient implements CallClient {
  readonly #auth: Authenticator;
  readonly #clock: Clock;
  readonly #connections: Connections;
  readonly #inFlight = new Map<string, number>();
  readonly #electionTimeoutMs: number | undefined;
  readonly #hasTls: boolean;
  readonly #level: () => number;
  /**
   * The last known boot id (`Authenticator.bootId`) of the process at each endpoint. Requests must
   * name it, so that they cannot be replayed after that process restarts.
   */
  readonly #bootIds = new Map<string, string>();
  /** The errors created by `drop`. Calls that fail with one are not retried. */
  readonly #dropErrors = new WeakSet<Error>();

  constructor({
    auth,
    clock,
    tls,
    route,
    level = () => OLDEST_LEVEL,
    electionTimeoutMs,
  }: RpcClientOptions) {
    this.#level = level;
    this.#auth = auth;
    this.#clock = clock;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#connections = new Connections(tls, this.#scaled(CONNECT_TIMEOUT_MS), route);
    this.#hasTls = tls !== undefined;
  }

  /** Calls `fqdn:port` and resolves with the response. */
  async call<Q, R>(
    endPoint: string,
    call: Call<Q, R>,
    request: Q,
    limits: CallLimits = {},
  ): Promise<R> {
    const message = this.#encode(call, request);
    const deadlineMs = this.#scaled(limits.deadlineMs ?? call.deadlineMs);
    const end = this.#clock.monotonic() + deadlineMs;
    this.#enter(endPoint);
    try {
      return await this.#callOnce(endPoint, call, message, { ...limits, deadlineMs });
    } catch (error) {
      const leftMs = end - this.#clock.monotonic();
      const isOver = limits.signal?.aborted === true || leftMs < 1;
      if (!call.isIdempotent || isOver || !this.#isBroken(error)) throw error;
      return await this.#callOnce(endPoint, call, message, { ...limits, deadlineMs: leftMs });
    } finally {
      this.#leave(endPoint);
    }
  }

  /**
   * Opens a stream immediately; its errors are thrown to the reader. The call's own deadline covers
   * the opening, and `limits.deadlineMs` is not used.
   */
  stream<Q>(
    endPoint: string,
    call: StreamCall<Q>,
    request: Q,
    limits: CallLimits = {},
  ): ResponseStream {
    const message = this.#encode(call, request);
    const controller = new AbortController();
    const { signal } = limits;
    const onAbort = (): void => controller.abort();
    signal?.addEventListener('abort', onAbort, { once: true });
    const opening = this.#openStream(endPoint, call, message, controller);
    return new RemoteStream(endPoint, opening, {
      abort: () => {
        signal?.removeEventListener('abort', onAbort);
        controller.abort();
      },
    });
  }

  /**
   * Destroys all sockets to a dnode that is known to be down, so that pending calls fail
   * immediately.
   */
  drop(endPoint: string): void {
    const reason = new NetworkError(
      ErrorCode.RPC_NETWORK_UNAVAIL,
      true,
      `${endPoint} disconnected`,
    );
    this.#dropErrors.add(reason);
    this.#connections.drop(endPoint, reason);
  }

  /** Destroys all sockets; pending calls fail. */
  close(): Promise<void> {
    return this.#connections.close();
  }

  /** Deadlines are declared for the default election timeout. A longer one means slower hosts or links. */
  #scaled(deadlineMs: number): number {
    return Math.min(scaledTimeoutMs(deadlineMs, this.#electionTimeoutMs), MAX_DEADLINE_MS);
  }

  /** Throws if the call, or a field that the request sets, needs a level that the cluster has not reached. */
  #encode(call: AnyCall, request: unknown): Message {
    if (call.since > this.#level()) throw levelNotReached(call.since);
    const level = newestUpTo(requestLevels(call), this.#level());
    return { path: pathOf(call, level), body: encode(call.request, request, level) };
  }

  async #callOnce<Q, R>(
    endPoint: string,
    call: Call<Q, R>,
    message: Message,
    limits: Required<Pick<CallLimits, 'deadlineMs'>> & CallLimits,
  ): Promise<R> {
    const controller = new AbortController();
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      controller.abort();
    }, limits.deadlineMs);
    const onAbort = (): void => controller.abort();
    limits.signal?.addEventListener('abort', onAbort, { once: true });
    if (limits.signal?.aborted === true) controller.abort();
    try {
      const response = await this.#send(endPoint, call, message, controller.signal);
      const { statusCode } = response;
      const maxBytes = statusCode === 200 ? call.maxBytes : MAX_SMALL_BYTES;
      const bytes = await this.#readVerified(endPoint, response, maxBytes);
      if (statusCode !== 200) throw errorOf(decode(failureShape, bytes));
      return decode(call.response, bytes, levelIn(response.headers[LEVEL_HEADER]));
    } catch (error) {
      if (isLate) throw tooSlow(endPoint, call.name, limits.deadlineMs);
      throw error instanceof TaosError ? error : networkFailure(endPoint, error);
    } finally {
      clearTimeout(timer);
      limits.signal?.removeEventListener('abort', onAbort);
    }
  }

  async #openStream<Q>(
    endPoint: string,
    call: StreamCall<Q>,
    message: Message,
    controller: AbortController,
  ): Promise<OpenedStream> {
    // Streams of the change feed have a limit of their own.
    const target = call.lane === 'feed' ? `the change feed of ${endPoint}` : endPoint;
    this.#enter(target);
    const deadlineMs = this.#scaled(call.deadlineMs);
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      controller.abort();
    }, deadlineMs);
    try {
      const response = await this.#send(endPoint, call, message, controller.signal);
      const { statusCode, signature } = response;
      if (statusCode === 200 && signature !== undefined) {
        this.#checkProof(endPoint, response, 'stream');
        const tags = this.#hasTls
          ? undefined
          : new MessageTags(signature.key, signature.mac, 'stream');
        return { body: response.body, tags };
      }
      const bytes = await this.#readVerified(endPoint, response, MAX_SMALL_BYTES);
      throw errorOf(decode(failureShape, bytes));
    } catch (error) {
      if (isLate) throw tooSlow(endPoint, call.name, deadlineMs);
      throw error instanceof TaosError ? error : networkFailure(endPoint, error);
    } finally {
      clearTimeout(timer);
      this.#leave(target);
    }
  }

  /**
   * Sends a request. If the receiver rejects it for not naming the receiver's current boot id, as
   * on first contact or after a restart, learns the id from the response and resends the request
   * once.
   */
  async #send(
    endPoint: string,
    call: AnyCall,
    message: Message,
    signal: AbortSignal,
  ): Promise<RpcResponse> {
    const response = await this.#sendOnce(endPoint, call, message, signal);
    const bootId = response.headers['x-td-start'];
    if (response.statusCode !== 401 || typeof bootId !== 'string') return response;
    const bytes = await this.#readVerified(endPoint, response, MAX_SMALL_BYTES);
    const refusal = errorOf(decode(failureShape, bytes));
    // Resend only on `RPC_INVALID_SESSION_ID`, and only if the response is signed. Otherwise a man
    // in the middle could forge the refusal and have a request executed twice.
    const isProved = response.headers['x-td-proof'] !== undefined;
    if (!isProved || refusal.code !== ErrorCode.RPC_INVALID_SESSION_ID) throw refusal;
    this.#bootIds.set(endPoint, bootId);
    return this.#sendOnce(endPoint, call, message, signal);
  }

  async #sendOnce(
    endPoint: string,
    { lane, cluster: authMode }: AnyCall,
    { path, body }: Message,
    signal: AbortSignal,
  ): Promise<RpcResponse> {
    const request = {
      method: 'POST',
      path,
      to: endPoint,
      receiverBootId: this.#bootIds.get(endPoint),
    };
    const signature =
      authMode === 'unsigned' ? undefined : this.#auth.sign({ ...request, bodyHash: hashOf(body) });
    const response = await this.#connections.request(endPoint, lane, {
      path,
      method: 'POST',
      headers: {
        ...signature?.headers,
        'x-td-protocol': String(PROTOCOL_VERSION),
        [LEVEL_HEADER]: String(BUILD_LEVEL),
        'content-type': CONTENT_TYPE,
      },
      body,
      signal,
    });
    return {
      statusCode: response.statusCode,
      headers: response.headers,
      body: response.body,
      signature,
    };
  }

  async #readVerified(
    endPoint: string,
    response: RpcResponse,
    maxBytes: number,
  ): Promise<Uint8Array> {
    const bytes = await readResponseBody(response.body, maxBytes);
    const level = levelIn(response.headers[LEVEL_HEADER]);
    this.#checkProof(endPoint, response, proofInput(hashOf(bytes), level));
    return bytes;
  }

  /**
   * Throws unless the response is authentic: its proof, an HMAC over the request's signature, the
   * status and `content`, must match. The proof may be absent only for an unsigned call, or for a
   * status in `UNSIGNED_STATUSES`: forging one only fails the call, which an attacker could also do
   * by cutting the connection.
   */
  #checkProof(
    endPoint: string,
    { signature, statusCode, headers }: RpcResponse,
    content: string,
  ): void {
    if (signature === undefined) {
      if (headers['content-type'] === CONTENT_TYPE) return;
    } else {
      const proof = headers['x-td-proof'];
      const { key, mac } = signature;
      const expected = proofOf(key, 'answer', mac, String(statusCode), content);
      if (typeof proof === 'string' && constantTimeEquals(proof, expected)) return;
      const isRefusal =
        UNSIGNED_STATUSES.has(statusCode) && headers['content-type'] === CONTENT_TYPE;
      if (proof === undefined && isRefusal) return;
    }
    throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
      detail: `the response from ${endPoint} is not signed with this cluster's secret: it is another program, or its clusterSecret differs`,
    });
  }

  /** Whether the socket broke, in which case a retry on a new one may succeed immediately. */
  #isBroken(error: unknown): boolean {
    if (!(error instanceof NetworkError) || this.#dropErrors.has(error)) return false;
    return error.code === ErrorCode.RPC_NETWORK_UNAVAIL && error.wasSent;
  }

  /** Counts a pending call to `target`. At the limit it throws, and `#leave` must not follow. */
  #enter(target: string): void {
    const running = this.#inFlight.get(target) ?? 0;
    if (running >= MAX_CALLS_IN_FLIGHT) {
      const detail = `${MAX_CALLS_IN_FLIGHT} calls to ${target} are already pending`;
      throw new NetworkError(ErrorCode.RPC_MAX_SESSIONS, false, detail);
    }
    this.#inFlight.set(target, running + 1);
  }

  #leave(target: string): void {
    const running = this.#inFlight.get(target)! - 1;
    if (running === 0) this.#inFlight.delete(target);
    else this.#inFlight.set(target, running);
  }
}

/**
 * HTTP statuses of refusals that the server may send before it has verified the caller, and so
 * without a proof.
 */
const UNSIGNED_STATUSES = new Set([401, 404, 426, 431, 503]);

/** Reads the whole body; throws as soon as it exceeds `maxBytes`. */
async function readResponseBody(body: Body, maxBytes: number): Promise<Uint8Array> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of body as AsyncIterable<Buffer>) {
    size += piece.length;
    if (size > maxBytes) throw malformed(`response exceeds ${maxBytes} bytes`);
    pieces.push(piece);
  }
  const whole = new Uint8Array(size);
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
