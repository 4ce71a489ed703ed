import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { assert, freeBuffers, type SqlDialect } from '@tdnode/common';
import { hostOf, type Login } from '@tdnode/rpc';
import type { RequestContext } from '@tdnode/taosc';
import { SMALL_BODY_BYTES, type BodyLimit } from './body-limit.ts';
import type { BodyPool } from './body-pool.ts';
import { readBody, decompressBody } from './body.ts';
import { ClientContext, type StatementSettings } from './client-context.ts';
import { disconnectSignal } from './disconnect-signal.ts';

/** What the requests of one thread share for their bodies. */
export interface BodyMemory {
  readonly pool: BodyPool;
  readonly limit: BodyLimit;
}

/** A URL without its query. */
export function pathOf(url = '/'): string {
  const end = url.indexOf('?');
  return end < 0 ? url : url.slice(0, end);
}

/**
 * One HTTP request as a route's handler sees it, with the response to write. Costly properties are
 * computed on demand.
 */
export class WebRequest {
  readonly raw: IncomingMessage;
  readonly response: ServerResponse;
  /** The authenticated login; undefined if the route needs none. */
  login: Login | undefined;
  readonly #bodies: BodyMemory;
  readonly #ownEncodings: readonly string[] | undefined;
  #reading: Promise<Buffer> | undefined;
  /** The body before decompression, and whether it belongs to the pool. */
  #rawBody: Buffer | undefined;
  #isPooled = false;
  #releaseLimit: (() => void) | undefined;
  #signal: AbortSignal | undefined;
  #query: URLSearchParams | undefined;

  /** `ownEncodings` are the values of `Content-Encoding` that the handler decodes itself. */
  constructor(
    raw: IncomingMessage,
    response: ServerResponse,
    bodies: BodyMemory,
    ownEncodings?: readonly string[],
  ) {
    this.#ownEncodings = ownEncodings;
    this.raw = raw;
    this.response = response;
    this.#bodies = bodies;
  }

  get method(): string {
    return this.raw.method ?? 'GET';
  }

  /** Still percent-encoded. */
  get path(): string {
    return pathOf(this.raw.url);
  }

  get query(): URLSearchParams {
    return (this.#query ??= new URLSearchParams(this.raw.url?.slice(this.path.length)));
  }

  get headers(): IncomingHttpHeaders {
    return this.raw.headers;
  }

  /** Aborted if the client disconnects before the response is complete. */
  get signal(): AbortSignal {
    return (this.#signal ??= disconnectSignal(this.response));
  }

  get clientAddress(): string {
    return hostOf(this.raw.socket);
  }

  /** The authenticated user. */
  get user(): string {
    assert(this.login !== undefined, 'the route authenticates its requests');
    return this.login.user;
  }

  /** What the coordinator needs for the authenticated user's statements. */
  context<Dialect extends SqlDialect | undefined>(
    settings: StatementSettings<Dialect>,
  ): RequestContext & { readonly dialect: Dialect } {
    assert(this.login !== undefined, 'the route authenticates its requests');
    return new ClientContext(this.login, settings, this.response);
  }

  /** The whole body, decompressed and at most 8 MiB; throws TaosError. Valid until the response has been sent. */
  body(): Promise<Buffer> {
    const reading = this.#reading ?? this.#read();
    const encoding = this.raw.headers['content-encoding'];
    if (encoding === undefined || this.#ownEncodings?.includes(encoding) === true) return reading;
    return reading.then((rawBody) => decompressBody(this.raw, rawBody));
  }

  /** Begins to collect the body before `body` is called. */
  startReading(): void {
    this.#reading = this.#read();
    this.#reading.catch(() => undefined); // reported by `body`, if that is called
  }

  /** Releases the body's memory. */
  end(): void {
    this.#releaseLimit?.();
    const rawBody = this.#rawBody;
    if (rawBody === undefined) return;
    this.#rawBody = undefined;
    if (this.#isPooled) this.#bodies.pool.give(rawBody);
    else freeBuffers([rawBody]);
  }

  #read(): Promise<Buffer> {
    const { raw } = this;
    const reading = readBody(raw, (pieces, bytes) => {
      this.#isPooled = pieces.length > 1;
      return (this.#rawBody = this.#isPooled ? this.#bodies.pool.join(pieces, bytes) : pieces[0]!);
    });
    if (Number(raw.headers['content-length']) <= SMALL_BODY_BYTES) return reading;
    return new Promise((resolve, reject) => {
      this.#releaseLimit = this.#bodies.limit.watch(raw, reject);
      reading.then(resolve, reject);
    });
  }
}
