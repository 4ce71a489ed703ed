import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { decode, encode } from '@tdnode/codec';
import {
  ErrorCode,
  TaosError,
  systemCodeOf,
  threadWatch,
  describeUnexpected,
  type Clock,
  type Logger,
} from '@tdnode/common';
import {
  Level,
  OLDEST_LEVEL,
  OLDEST_RELEASE,
  RedirectError,
  failureOf,
  failureShape,
  isStream,
  type AnyCall,
  type Call,
  type CallServer,
  type ResponseStream,
  type StreamCall,
} from '@tdnode/contracts';
import {
  hashOf,
  proofOf,
  constantTimeEquals,
  type Authenticator,
  type Caller,
} from '../auth/authenticator.ts';
import { MessageTags } from '../auth/message-tags.ts';
import { followCertificate, secureContextOptions } from '../auth/reloadable-tls.ts';
import { watchTls } from '../auth/tls-mismatch.ts';
import type { TlsOptions } from '../auth/tls.ts';
import {
  CLOSE_GRACE_MS,
  HEADERS_TIMEOUT_MS,
  KEEP_ALIVE_MS,
  MAX_HEADER_BYTES,
  MAX_SERVER_SOCKETS,
  REQUEST_TIMEOUT_MS,
  SERVER_IDLE_MS,
  SHARE_OF_FILES,
} from '../limits/limits.ts';
import { socketsWithin } from '../limits/open-files.ts';
import { RateLimitedLog } from '../limits/rate-limited-log.ts';
import { ConnectionLimiter } from '../limits/connection-limiter.ts';
import {
  LEVEL_HEADER,
  PROTOCOL_VERSION,
  levelIn,
  newestUpTo,
  pathOf,
  proofInput,
  requestLevels,
} from '../wire/version.ts';
import { sendStream } from './send-stream.ts';
import { hostOf } from './client-address.ts';
import { readBody } from './request-body.ts';

/** Dependencies of `RpcServer`. */
export interface RpcServerOptions {
  readonly auth: Authenticator;
  readonly clock: Clock;
  /**
   * The limit of open connections. Defaults to `MAX_SERVER_SOCKETS`, within the open file limit.
   */
  readonly maxSockets?: number;
  readonly logger: Logger;
  /** Undefined for plain HTTP. */
  readonly tls?: TlsOptions | undefined;
}

/** The context that a handler receives with its request. */
export interface CallContext {
  readonly caller: Caller;
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
}

/** An HTTP handler that does its own authentication. It must always respond. */
export type RawHandler = (request: IncomingMessage, response: ServerResponse) => Promise<void>;

/** A call, and the feature level at which its request is encoded. */
interface Route {
  readonly call: AnyCall;
  readonly level: number;
}

interface Entry extends Route {
  readonly serve: (request: unknown, exchange: Exchange) => Promise<void>;
}

/** A verified request's context and its response. */
interface Exchange extends CallContext {
  readonly response: ServerResponse;
}

/** A signed request whose response has not ended. */
interface OpenCall {
  /** The caller's endpoint. */
  readonly from: string;
  readonly isStream: boolean;
}

/** The route of an unsigned call. */
interface UnsignedEntry extends Route {
  readonly call: Call<unknown, unknown>;
  readonly answer: (request: unknown, address: string) => Promise<unknown>;
}

/**
 * The server on serverPort (docs/internals/protocols/rpc.md). It serves the calls of other dnodes
 * and, through raw handlers, SQL clients. It uses the Node.js HTTP server directly: a framework
 * would read bodies before the sender is verified on the headers, and would add 16 MiB of memory
 * even to a dnode without peers.
 */
export class RpcServer implements CallServer {
  readonly #options: RpcServerOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #unsignedEntries = new Map<string, UnsignedEntry>();
  readonly #rawHandlers = new Map<string, RawHandler>();
  readonly #log: RateLimitedLog;
  #server: Server | undefined;
  #running = 0;
  /**
   * The remote port numbers of connections with a running request, which the connection limiter
   * must not evict. If two hosts use the same port number, both count as busy until the first of
   * their requests ends.
   */
  readonly #busyPorts = new Set<number>();
  readonly #openCalls = new Map<ServerResponse, OpenCall>();
  /** Set by `close`; called when the last request finishes. */
  #onIdle: (() => void) | undefined;

  constructor(options: RpcServerOptions) {
    this.#options = options;
    this.#log = new RateLimitedLog(options.logger, 'DND', options.clock);
  }

  /**
   * Registers the handler of a signed call. A TaosError that it throws reaches the caller
   * unchanged.
   */
  handle<Q, R>(
    call: Call<Q, R>,
    handler: (request: Q, context: CallContext) => R | Promise<R>,
  ): void {
    addRoutes(this.#entries, {
      call,
      serve: async (request, exchange) => {
        const value = await handler(request as Q, exchange);
        this.#respond(exchange.response, call, value, exchange.caller);
      },
    });
  }

  /** Registers the handler of an unauthenticated call, which learns only the caller's address. */
  handleUnsigned<Q, R>(
    call: Call<Q, R>,
    answer: (request: Q, address: string) => Promise<R>,
  ): void {
    addRoutes(this.#unsignedEntries, { call, answer: answer as UnsignedEntry['answer'] });
  }

  /**
   * Registers the handler of a streamed call. The stream is cancelled when the caller disconnects.
   */
  handleStream<Q>(
    call: StreamCall<Q>,
    handler: (request: Q, context: CallContext) => ResponseStream,
  ): void {
    addRoutes(this.#entries, {
      call,
      serve: (request, exchange) => {
        const items = handler(request as Q, exchange);
        const { response, caller } = exchange;
        response.writeHead(200, {
          'content-type': 'application/octet-stream',
          'x-td-proof': proofOfResponse(caller, 200, 'stream'),
        });
        // The caller's deadline ends with the headers, and the first item may wait long for its turn.
        const timer = setTimeout(() => response.flushHeaders(), call.deadlineMs / 3);
        response.once('close', () => clearTimeout(timer));
        const { tls } = this.#options;
        const tags = new MessageTags(caller.key, caller.signature, 'stream');
        const mayPause = call.lane === 'query';
        return sendStream(response, items, tls === undefined ? { tags, mayPause } : { mayPause });
      },
    });
  }

  /** Registers a handler for a path, bypassing signature verification. */
  handleRaw(path: string, rawHandler: RawHandler): void {
    this.#rawHandlers.set(path, rawHandler);
  }

  /** Listens on `port`, or on any free port if it is 0, and returns the port number. */
  async listen({ host, port }: { readonly host?: string; readonly port: number }): Promise<number> {
    const server = await openServer((request, response) => {
      this.#running++;
      const port = request.socket.remotePort!;
      this.#busyPorts.add(port);
      response.once('close', () => {
        this.#busyPorts.delete(port);
        this.#openCalls.delete(response);
        if (--this.#running === 0) this.#onIdle?.();
      });
      void this.#serve(request, response);
    }, this.#options.tls);
    this.#server = server;
    const limiter = this.#newLimiter();
    server.on('connection', (socket: Socket) => limiter.enter(socket));
    watchTls(server, this.#options.tls !== undefined, (address, message) =>
      this.#log.warn(`${address} tls`, `a connection from ${address} is refused: ${message}`),
    );
    await listenWithIpv4Fallback(host, (address) => listening(server, port, address));
    return (server.address() as AddressInfo).port;
  }

  #newLimiter(): ConnectionLimiter {
    const { maxSockets = socketsWithin(MAX_SERVER_SOCKETS, SHARE_OF_FILES) } = this.#options;
    return new ConnectionLimiter({
      max: maxSockets,
      isWorking: (socket) => this.#busyPorts.has(socket.remotePort!),
      onFull: (address) =>
        this.#log.warn('full', `all ${maxSockets} connections are taken, most by ${address}`),
    });
  }

  /** Returns the endpoints of the dnodes that are reading a stream. */
  streamReaders(): Set<string> {
    const readers = new Set<string>();
    for (const { from, isStream } of this.#openCalls.values()) if (isStream) readers.add(from);
    return readers;
  }

  /** Ends the calls of a lost dnode as if it had disconnected, which cancels their streams and signals. */
  drop(endPoint: string): void {
    const lost = endPoint.toLowerCase();
    for (const [response, { from }] of this.#openCalls)
      if (from.toLowerCase() === lost) response.destroy();
  }

  /** Stops listening, waits up to `CLOSE_GRACE_MS` for running requests, and closes all sockets. */
  async close(): Promise<void> {
    const server = this.#server;
    if (server?.listening !== true) return;
    const closed = new Promise((resolve) => server.close(resolve));
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      if (this.#running === 0) resolve();
      setTimeout(resolve, CLOSE_GRACE_MS).unref();
    });
    server.closeAllConnections();
    await closed;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.on('error', () => undefined); // handled by the 'close' event that follows
    if (this.#onIdle !== undefined) response.setHeader('connection', 'close');
    const path = request.url ?? '/';
    const rawHandler = this.#rawHandlers.get(path);
    if (rawHandler !== undefined) return rawHandler(request, response);
    const unsignedEntry = this.#unsignedEntries.get(path);
    if (unsignedEntry !== undefined) return this.#serveUnsigned(request, response, unsignedEntry);
    const { auth } = this.#options;
    let caller: Caller | undefined;
    try {
      const entry = this.#entries.get(path);
      checkRequest(request, entry);
      caller = auth.verify(request.headers, 'POST', path);
      if (caller.receiverBootId !== auth.bootId) {
        await readBody(request, entry.call.maxBytes); // unread, the body may cause a TCP reset that hides `x-td-start`
        response.setHeader('x-td-start', auth.bootId);
        throw new TaosError(ErrorCode.RPC_INVALID_SESSION_ID, undefined, {
          detail: 'the request does not name the current process of this dnode',
        });
      }
      auth.admit(caller, entry.call.cluster === 'any' ? 'any' : 'same');
      if (entry.call.cluster !== 'any') refuseOldCaller(request, caller);
      this.#openCalls.set(response, { from: caller.from, isStream: isStream(entry.call) });
      const body = await readBody(request, entry.call.maxBytes);
      if (!constantTimeEquals(hashOf(body), String(request.headers['x-td-body']))) {
        throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
          detail: `the body of a request from ${caller.from} was modified in transit`,
        });
      }
      threadWatch.begin(`(${path} for another dnode)`, this.#options.clock.monotonic());
      const message = decode(entry.call.request, body, entry.level);
      await entry.serve(message, { caller, response, signal: disconnectSignal(response) });
    } catch (error) {
      this.#refuse(request, response, error, caller);
    }
  }

  async #serveUnsigned(
    request: IncomingMessage,
    response: ServerResponse,
    { call, level, answer }: UnsignedEntry,
  ): Promise<void> {
    try {
      checkRequest(request, { call });
      const message = decode(call.request, await readBody(request, call.maxBytes), level);
      const value = await answer(message, hostOf(request.socket));
      if (!response.destroyed) this.#respond(response, call, value, undefined);
    } catch (error) {
      this.#refuse(request, response, error, undefined);
    }
  }

  #refuse(
    request: IncomingMessage,
    response: ServerResponse,
    error: unknown,
    caller: Caller | undefined,
  ): void {
    if (response.headersSent || response.destroyed) {
      response.destroy();
      return;
    }
    const status = statusOf(error);
    const failure = failureOf(error);
    const isExpected = failure.code === ErrorCode.RPC_INVALID_SESSION_ID;
    if (status !== 422 && status !== 421 && !isExpected) {
      const address = hostOf(request.socket);
      const reason = failure.detail ?? failure.text;
      this.#log.warn(
        `${address} ${failure.code}`,
        `a request from ${address} is refused: ${reason}`,
      );
    } else if (failure.code === ErrorCode.RPC_APP_ERROR) {
      this.#log.warn('bug', `internal error in an RPC call: ${describeUnexpected(error)}`);
    }
    if (!request.complete) {
      response.setHeader('connection', 'close');
      response.once('finish', () => request.destroy()); // skips the rest of the body
    }
    this.#send(response, status, encode(failureShape, failure), caller);
  }

  /**
   * Encodes the response at the highest feature level that the builds of both ends support, so that
   * decoding works even if one end has not yet learned the cluster's level.
   */
  #respond<R>(
    response: ServerResponse,
    { response: shape }: Call<unknown, R>,
    value: R,
    caller: Caller | undefined,
  ): void {
    const level = newestUpTo(shape.levels, levelIn(response.req.headers[LEVEL_HEADER]));
    this.#send(response, 200, encode(shape, value, level), caller, level);
  }

  #send(
    response: ServerResponse,
    status: number,
    body: Uint8Array,
    caller: Caller | undefined,
    level: number = Level.base,
  ): void {
    response.writeHead(status, {
      'content-type': 'application/octet-stream',
      'content-length': body.length,
      ...(level === Level.base ? {} : { [LEVEL_HEADER]: level }),
      ...(caller === undefined
        ? {}
        : { 'x-td-proof': proofOfResponse(caller, status, proofInput(hashOf(body), level)) }),
    });
    response.end(body);
  }
}

/**
 * Registers one path for each layout of the call's request. Those that ended below `OLDEST_LEVEL`
 * stay only for the calls with which a dnode joins, since it does not know the cluster's level yet.
 */
function addRoutes<R extends Route>(routes: Map<string, R>, route: Omit<R, 'level'>): void {
  const levels = requestLevels(route.call);
  const oldest = route.call.cluster === 'same' ? newestUpTo(levels, OLDEST_LEVEL) : 0;
  for (const level of levels.filter((one) => one >= oldest))
    routes.set(pathOf(route.call, level), { ...route, level } as R);
}

/** Proves that the response comes from a holder of the key and belongs to this request. */
function proofOfResponse({ key, signature }: Caller, status: number, body: string): string {
  return proofOf(key, 'answer', signature, String(status), body);
}

/**
 * Listens on `host`. Without one, listens on all IPv6 and IPv4 addresses, or only IPv4 if IPv6 is
 * unavailable.
 */
async function listenWithIpv4Fallback(
  host: string | undefined,
  listen: (host: string) => Promise<unknown>,
): Promise<void> {
  try {
    await listen(host ?? '::');
  } catch (error) {
    const code = systemCodeOf(error);
    if (host !== undefined || (code !== 'EAFNOSUPPORT' && code !== 'EADDRNOTAVAIL')) throw error;
    await listen('0.0.0.0');
  }
}

function listening(server: Server, port: number, host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port, host }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

/**
 * Loads the Node.js server modules lazily, so that threads that never listen do not pay for them.
 */
async function openServer(listener: RequestListener, tls: TlsOptions | undefined): Promise<Server> {
  const options = {
    maxHeaderSize: MAX_HEADER_BYTES,
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    keepAliveTimeout: SERVER_IDLE_MS,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  };
  if (tls === undefined) return (await import('node:http')).createServer(options, listener);
  const { createServer } = await import('node:https');
  return followCertificate(
    createServer({ ...options, ...secureContextOptions(tls) }, listener),
    tls,
  );
}

function checkRequest<E extends Pick<Entry, 'call'>>(
  request: IncomingMessage,
  entry: E | undefined,
): asserts entry is E {
  const version = request.headers['x-td-protocol'];
  if (entry !== undefined && request.method === 'POST' && version === String(PROTOCOL_VERSION))
    return;
  if (entry === undefined || request.method !== 'POST')
    throw new TaosError(ErrorCode.RPC_INVALID_MSG_TYPE, undefined, {
      detail: 'unknown RPC method',
    });
  throw new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, {
    detail: `the calling dnode uses protocol ${String(version)}, this one ${PROTOCOL_VERSION}: run the same version on all dnodes`,
  });
}

/** Such a dnode may only report its status, and so learn why it is refused. */
function refuseOldCaller({ headers }: IncomingMessage, { from }: Caller): void {
  if (levelIn(headers[LEVEL_HEADER]) >= OLDEST_LEVEL) return;
  throw new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, {
    detail: `${from} runs a release before ${OLDEST_RELEASE}: install the same version as the other dnodes`,
  });
}

/** Returns the HTTP status for a failure: 421 for a redirect, 422 for a handler's own error. */
function statusOf(error: unknown): number {
  if (error instanceof RedirectError) return 421;
  if (!(error instanceof TaosError)) return 422;
  return STATUS.get(error.code) ?? 422;
}

const STATUS: ReadonlyMap<number, number> = new Map([
  [ErrorCode.RPC_AUTH_REQUIRED, 401],
  [ErrorCode.RPC_AUTH_FAILURE, 401],
  [ErrorCode.RPC_INVALID_TIME_STAMP, 401],
  [ErrorCode.RPC_ALREADY_PROCESSED, 401],
  [ErrorCode.RPC_INVALID_SESSION_ID, 401],
  [ErrorCode.RPC_NOT_READY, 401],
  [ErrorCode.RPC_MAX_SESSIONS, 503],
  [ErrorCode.MND_INVALID_CLUSTER_ID, 403],
  [ErrorCode.RPC_FQDN_ERROR, 403],
  [ErrorCode.RPC_INVALID_MSG_TYPE, 404],
  [ErrorCode.SYN_INVALID_MSGLEN, 413],
  [ErrorCode.RPC_INVALID_VERSION, 426],
  [ErrorCode.RPC_INVALID_VALUE, 400],
]);

function disconnectSignal(response: ServerResponse): AbortSignal {
  const controller = new AbortController();
  response.once('close', () => {
    if (!response.writableFinished) controller.abort();
  });
  return controller.signal;
}
