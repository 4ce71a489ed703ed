/**
 * Calls to other dnodes. A call ends with its answer, with the error that the other side threw, or with a
 * NetworkError that says whether the request may have arrived. Only an idempotent call is sent again by itself,
 * once, when the socket broke under it; everything else is the caller's decision.
 */
import { decode, encode, levelNotReached, malformed } from '@tdnode/codec';
import { ErrorCode, TaosError, type Clock } from '@tdnode/common';
import {
  BUILD_LEVEL,
  Level,
  MAX_SMALL_BYTES,
  NetworkError,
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
  sameText,
  type Authenticator,
  type Signature,
} from '../auth/authenticator.ts';
import { MessageTags } from '../auth/message-tags.ts';
import type { ClientTls } from '../auth/tls.ts';
import { MAX_CALLS_IN_FLIGHT, MAX_DEADLINE_MS } from '../limits/limits.ts';
import {
  LEVEL_HEADER,
  PROTOCOL_VERSION,
  levelIn,
  newestUpTo,
  pathOf,
  provedContent,
  requestLevels,
} from '../wire/version.ts';
import { Connections } from './connections.ts';
import { networkFailure, tooSlow } from './network-failure.ts';
import { RemoteStream, type OpenedStream } from './remote-stream.ts';

/** What a client stands on. */
export interface RpcClientOptions {
  readonly auth: Authenticator;
  readonly clock: Clock;
  readonly tls?: ClientTls | undefined;
  /** The cluster's feature level, above which nothing is sent. Omitted: the base level. */
  readonly level?: () => number;
}

/** An encoded request. */
interface Message {
  readonly path: string;
  readonly body: Uint8Array;
}

/** Of requests and answers; another program's refusals have another one. */
const CONTENT_TYPE = 'application/octet-stream';

type Body = Dispatcher.ResponseData['body'];

/** An answer, and what signed the request; undefined: a call that nobody signs. */
type Answer = Pick<Dispatcher.ResponseData, 'statusCode' | 'headers' | 'body'> & {
  readonly signature: Signature | undefined;
};

/** See the head of this file. */
export class RpcClient implements CallClient {
  readonly #auth: Authenticator;
  readonly #clock: Clock;
  readonly #connections: Connections;
  readonly #inFlight = new Map<string, number>();
  readonly #hasTls: boolean;
  readonly #level: () => number;
  /** The start of each dnode that answered, which requests name (`Authenticator.start`). */
  readonly #starts = new Map<string, string>();
  /** What calls failed with because their dnode is known to be gone: it is not asked again. */
  readonly #gone = new WeakSet<Error>();

  constructor({ auth, clock, tls, level = () => Level.base }: RpcClientOptions) {
    this.#level = level;
    this.#auth = auth;
    this.#clock = clock;
    this.#connections = new Connections(tls);
    this.#hasTls = tls !== undefined;
  }

  /** Asks `fqdn:port` and resolves to its answer. */
  async call<Q, R>(
    endPoint: string,
    call: Call<Q, R>,
    request: Q,
    limits: CallLimits = {},
  ): Promise<R> {
    const message = this.#encode(call, request);
    const deadlineMs = Math.min(limits.deadlineMs ?? call.deadlineMs, MAX_DEADLINE_MS);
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

  /** Starts a stream at once; its errors come to the one who reads it. */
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

  /** Breaks all sockets to a dnode that is known to be gone: calls that wait for it fail at once. */
  drop(endPoint: string): void {
    const reason = new NetworkError(
      ErrorCode.RPC_NETWORK_UNAVAIL,
      true,
      `${endPoint} disconnected`,
    );
    this.#gone.add(reason);
    this.#connections.drop(endPoint, reason);
  }

  /** Breaks all sockets; calls that wait fail. */
  close(): Promise<void> {
    return this.#connections.close();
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
      const answer = await this.#send(endPoint, call, message, controller.signal);
      const { statusCode } = answer;
      const maxBytes = statusCode === 200 ? call.maxBytes : MAX_SMALL_BYTES;
      const bytes = await this.#readProved(endPoint, answer, maxBytes);
      if (statusCode !== 200) throw errorOf(decode(failureShape, bytes));
      return decode(call.response, bytes, levelIn(answer.headers[LEVEL_HEADER]));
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
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      controller.abort();
    }, call.deadlineMs);
    const counted = call.lane === 'feed' ? `the change feed of ${endPoint}` : endPoint;
    try {
      this.#enter(counted);
      const answer = await this.#send(endPoint, call, message, controller.signal);
      const { statusCode, signature } = answer;
      if (statusCode === 200 && signature !== undefined) {
        this.#checkProof(endPoint, answer, 'stream');
        const tags = this.#hasTls
          ? undefined
          : new MessageTags(signature.key, signature.mac, 'stream');
        return { body: answer.body, tags };
      }
      const bytes = await this.#readProved(endPoint, answer, MAX_SMALL_BYTES);
      throw errorOf(decode(failureShape, bytes));
    } catch (error) {
      if (isLate) throw tooSlow(endPoint, call.name, call.deadlineMs);
      throw error instanceof TaosError ? error : networkFailure(endPoint, error);
    } finally {
      clearTimeout(timer);
      this.#leave(counted);
    }
  }

  /** Sends a request; once more where its receiver was started anew since it was last heard, and has not taken it. */
  async #send(
    endPoint: string,
    call: AnyCall,
    message: Message,
    signal: AbortSignal,
  ): Promise<Answer> {
    const answer = await this.#sendOnce(endPoint, call, message, signal);
    const start = answer.headers['x-td-start'];
    if (answer.statusCode !== 401 || typeof start !== 'string') return answer;
    const bytes = await this.#readProved(endPoint, answer, MAX_SMALL_BYTES);
    const refusal = errorOf(decode(failureShape, bytes));
    // Only the dnode itself may say that nothing was done, and by this code only, which the proof covers: else somebody on the
    // way could have a request done twice.
    const isProved = answer.headers['x-td-proof'] !== undefined;
    if (!isProved || refusal.code !== ErrorCode.RPC_INVALID_SESSION_ID) throw refusal;
    this.#starts.set(endPoint, start);
    return this.#sendOnce(endPoint, call, message, signal);
  }

  async #sendOnce(
    endPoint: string,
    { lane, cluster }: AnyCall,
    { path, body }: Message,
    signal: AbortSignal,
  ): Promise<Answer> {
    const request = { method: 'POST', path, to: endPoint, start: this.#starts.get(endPoint) };
    const signature =
      cluster === 'unsigned' ? undefined : this.#auth.sign({ ...request, bodyHash: hashOf(body) });
    const answer = await this.#connections.request(endPoint, lane, {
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
    return { statusCode: answer.statusCode, headers: answer.headers, body: answer.body, signature };
  }

  async #readProved(endPoint: string, answer: Answer, maxBytes: number): Promise<Uint8Array> {
    const bytes = await readAnswer(answer.body, maxBytes);
    const level = levelIn(answer.headers[LEVEL_HEADER]);
    this.#checkProof(endPoint, answer, provedContent(hashOf(bytes), level));
    return bytes;
  }

  /** An answer without a proof is believed only where it refuses us, as a stranger can do anyway, or nobody signs the call. */
  #checkProof(endPoint: string, { signature, statusCode, headers }: Answer, content: string): void {
    if (signature === undefined) {
      if (headers['content-type'] === CONTENT_TYPE) return;
    } else {
      const proof = headers['x-td-proof'];
      const { key, mac } = signature;
      const expected = proofOf(key, 'answer', mac, String(statusCode), content);
      if (typeof proof === 'string' && sameText(proof, expected)) return;
      const isRefusal = UNPROVED.has(statusCode) && headers['content-type'] === CONTENT_TYPE;
      if (proof === undefined && isRefusal) return;
    }
    throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
      detail: `the response from ${endPoint} is not signed with this cluster's secret: it is another program, or its clusterSecret differs`,
    });
  }

  /** Whether the socket broke: a second try on a fresh one may succeed at once. */
  #isBroken(error: unknown): boolean {
    if (!(error instanceof NetworkError) || this.#gone.has(error)) return false;
    return error.code === ErrorCode.RPC_NETWORK_UNAVAIL && error.wasSent;
  }

  #enter(endPoint: string): void {
    const running = this.#inFlight.get(endPoint) ?? 0;
    this.#inFlight.set(endPoint, running + 1);
    if (running < MAX_CALLS_IN_FLIGHT) return;
    this.#leave(endPoint);
    throw new NetworkError(
      ErrorCode.RPC_MAX_SESSIONS,
      false,
      `${MAX_CALLS_IN_FLIGHT} calls to ${endPoint} are already pending`,
    );
  }

  #leave(endPoint: string): void {
    const running = this.#inFlight.get(endPoint)! - 1;
    if (running === 0) this.#inFlight.delete(endPoint);
    else this.#inFlight.set(endPoint, running);
  }
}

/** Refusals that come before the sender is verified. */
const UNPROVED = new Set([401, 404, 426, 431, 503]);

/** The whole body, with no memory above the limit. */
async function readAnswer(body: Body, maxBytes: number): Promise<Uint8Array> {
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
