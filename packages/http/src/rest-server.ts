import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { systemClock } from '@tdnode/common';
import { RateLimitedLog, ConnectionLimiter, interceptConnections } from '@tdnode/rpc';
import type { FastifyPluginAsync } from 'fastify';
import { abortConnection } from './connections/abort-connection.ts';
import { Authenticator, type AuthOptions } from './auth/authentication.ts';
import { healthRoutes, type ReadyProbe } from './routes/health.ts';
import { metricsRoute, type MetricsSource } from './routes/metrics-route.ts';
import { refuse, refusePlain } from './responses/refusal.ts';
import { RestApi, type RestApiOptions } from './routes/rest-api.ts';
import { RestRequest, asksForWebSocket } from './requests/rest-request.ts';
import { RestResponse } from './connections/rest-response.ts';
import { LazyApp } from './lazy-app.ts';
import { sqlRecorder } from './requests/record-sql.ts';
import { WebSockets } from './web-sockets/web-sockets.ts';
import { SubscribeApi, type SubscribeOptions } from './subscribe/subscribe-api.ts';
import { TlsGate, type RestTls } from './connections/tls-gate.ts';
import { RequestSerializer } from './connections/request-serializer.ts';
import type { WebSocketRoute } from './web-sockets/web-route.ts';

/** The address, limits and optional features of a `RestServer`. */
export interface RestOptions extends RestApiOptions, Omit<AuthOptions, 'service'> {
  /** 0: any free port. */
  readonly port: number;
  readonly host?: string;
  /** Maximum concurrent connections. */
  readonly maxConnections: number;
  /** Time limit for receiving a request's headers. */
  readonly headersTimeoutMs?: number;
  /** Time limit for receiving a whole request. */
  readonly requestTimeoutMs?: number;
  /** Default: ready as soon as the port is open. */
  readonly isReady?: ReadyProbe;
  /** Default: healthy while the port answers. */
  readonly isHealthy?: ReadyProbe;
  /** Enables `/metrics`. */
  readonly metrics?: MetricsSource;
  /** Enables `/rest/subscribe`. */
  readonly subscriptions?: SubscribeOptions;
  /** Routes of other packages. */
  readonly routes?: readonly FastifyPluginAsync[];
  /** Enables TLS. */
  readonly tls?: RestTls | undefined;
  /** WebSocket routes of other packages. */
  readonly sockets?: readonly WebSocketRoute[];
  /**
   * Offered each new connection. Returns true if it has handed the connection to another server.
   */
  readonly handOff?: (socket: Socket) => boolean;
}

const HEADERS_TIMEOUT_MS = 20_000;
const REQUEST_TIMEOUT_MS = 120_000;
const KEEP_ALIVE_MS = 75_000;
/** How long running statements may continue after `close`. */
const CLOSE_GRACE_MS = 10_000;

/**
 * The listener on the REST port. It handles connections, TLS and upgrades, and passes requests to
 * fastify.
 */
export class RestServer {
  readonly #options: RestOptions;
  readonly #app: LazyApp;
  readonly #sockets: WebSockets;
  readonly #subscribe: SubscribeApi | undefined;
  readonly #requests: RequestSerializer;
  readonly #connections: ConnectionLimiter;
  readonly #server: Server;
  readonly #gate: TlsGate | undefined;

  constructor(options: RestOptions) {
    this.#options = options;
    this.#requests = new RequestSerializer((request, response) =>
      this.#app.serve(request, response),
    );
    const headersTimeout = options.headersTimeoutMs ?? HEADERS_TIMEOUT_MS;
    const requestTimeout = options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS;
    this.#server = createServer(
      {
        IncomingMessage: RestRequest,
        ServerResponse: RestResponse,
        shouldUpgradeCallback: asksForWebSocket,
        headersTimeout,
        requestTimeout,
        keepAliveTimeout: KEEP_ALIVE_MS,
        connectionsCheckingInterval: Math.min(headersTimeout, 5000),
        noDelay: true,
        // Modems and microcontrollers often omit it, and nothing here needs it.
        requireHostHeader: false,
      },
      (request, response) => this.#requests.enter(request, response),
    );
    // Otherwise Node.js drops the response to a client that has closed only its sending side.
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    const authenticator = new Authenticator(options);
    const { subscriptions, routes = [] } = options;
    this.#subscribe = subscriptions && new SubscribeApi({ ...options, ...subscriptions });
    this.#app = createApp(authenticator, {
      ...options,
      routes: this.#subscribe === undefined ? routes : [this.#subscribe.plugin, ...routes],
    });
    this.#sockets = new WebSockets(
      options.sockets ?? [],
      authenticator,
      options.service,
      options.results,
      sqlRecorder(options),
    );
    this.#server.on('upgrade', (request, socket, head) =>
      this.#sockets.upgrade(request, socket, head),
    );
    const log = new RateLimitedLog(options.logger, 'HTP', systemClock);
    this.#server.on('clientError', (error, socket: Socket) => {
      // A refusal would become a part of that response's body.
      if (this.#requests.isMidResponse(socket)) abortConnection(socket);
      else refuse(error, socket, log);
    });
    const { tls } = options;
    if (tls !== undefined)
      this.#gate = new TlsGate(this.#server, {
        ...tls,
        timeoutMs: headersTimeout,
        refusePlain: (socket) => refusePlain(socket, log),
      });
    this.#connections = new ConnectionLimiter({
      max: options.maxConnections,
      isWorking: (socket) => this.#requests.isWorking(this.#gate?.httpSocketOf(socket) ?? socket),
      onFull: (address) =>
        log.warn('full', `all ${options.maxConnections} connections are taken, most by ${address}`),
    });
    this.#server.on('connection', (socket: Socket) => this.#connections.enter(socket));
    const { handOff } = options;
    if (handOff === undefined) return;
    const serve = interceptConnections(this.#server, (socket) => {
      if (!handOff(socket)) serve(socket);
    });
  }

  /** Opens the port and resolves with its number. Rejects if it is in use. */
  async listen(): Promise<number> {
    const { port, host } = this.#options;
    this.#server.listen({ port, ...(host === undefined ? {} : { host }) });
    await once(this.#server, 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  /** Starts serving without a port; connections arrive through `adopt`. */
  open(): void {
    this.#server.emit('listening'); // starts Node's request timeout checks
  }

  /** Serves a connection that another server has handed off. */
  adopt(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  /** Preloads fastify whenever `quiet` resolves, so that no request has to wait for it. */
  loadFramework(quiet: () => Promise<void>): Promise<void> {
    return this.#app.preload(quiet);
  }

  /** Refuses new connections, lets running requests finish, then closes everything. */
  async close(): Promise<void> {
    this.#requests.end();
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    this.#sockets.end();
    this.#subscribe?.close();
    const grace = setTimeout(() => {
      this.#requests.abort();
      this.#server.closeAllConnections();
      this.#sockets.terminate(); // the HTTP server does not track upgraded connections
    }, CLOSE_GRACE_MS).unref();
    this.#server.closeIdleConnections();
    this.#connections.endUnused();
    this.#gate?.end();
    await closed;
    await this.#connections.allClosed(); // Node's server tracks only connections that it accepted itself
    clearTimeout(grace);
  }
}

function createApp(authenticator: Authenticator, options: RestOptions): LazyApp {
  const { isReady = async () => {}, metrics, logger, routes = [] } = options;
  const api = new RestApi(options, authenticator);
  const plugins = [api.plugin, ...routes, healthRoutes(isReady, options.isHealthy)];
  if (metrics !== undefined) plugins.push(metricsRoute(metrics));
  const { results, service: intake } = options;
  const recordSql = sqlRecorder(options);
  return new LazyApp({ plugins, authenticator, intake, logger, results, recordSql });
}
