import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import { TaosError, systemClock, describeUnexpected, type Logger } from '@tdnode/common';
import {
  ConnectionLimiter,
  RateLimitedLog,
  addressOf,
  secureContextOptions,
  watchLogin,
  type TlsOptions,
} from '@tdnode/rpc';
import type { DataService, RunningWork } from '@tdnode/coordinator';
import { Connection } from './connection/connection.ts';
import { authenticate } from './login/authenticate.ts';
import { firstDatabase } from './login/database.ts';
import { LoginChannel } from './login/login-channel.ts';
import { negotiate, type Startup } from './login/startup.ts';
import { PostgresError, SqlState } from './wire/errors.ts';

/** The address, limits and dependencies of a `PostgresServer`. */
export interface PostgresOptions {
  /** 0: any free port. */
  readonly port: number;
  /** Undefined: all addresses. */
  readonly host?: string;
  /** The limit on sessions. As many further connections may be logging in. */
  readonly maxConnections: number;
  /** Enables TLS. */
  readonly certificate: TlsOptions | undefined;
  readonly isTlsRequired: boolean;
  /** Time limit from the connection to the end of its login. */
  readonly loginTimeoutMs?: number;
  /** The cluster's `postgresResults`, with which a session starts. Default: `postgres`. */
  readonly results?: () => string;
  readonly service: DataService;
  /** The coordinator's list of connections. */
  readonly work: RunningWork;
  readonly logger: Logger;
}

const LOGIN_TIMEOUT_MS = 20_000;
/** Sessions have no idle timeout, so TCP must find the clients that have vanished. */
const KEEP_ALIVE_MS = 75_000;
/** How long running statements may continue after `close`. */
const CLOSE_GRACE_MS = 10_000;
/** Under a small limit, a pool that opens all its connections at once must still learn why some fail. */
const MIN_LOGINS = 32;
const INT32_END = 2 ** 31;

/** The package's entry. A bundled server loads the package at this call (scripts/bundle.mjs). */
export function createPostgresServer(options: PostgresOptions): PostgresServer {
  return new PostgresServer(options);
}

/** The listener on `postgresPort`. It logs clients in, and hands each to a `Connection`. */
export class PostgresServer {
  readonly #options: PostgresOptions;
  readonly #server: Server;
  /** Counted apart, so that a client without a login cannot displace a session. */
  readonly #logins: ConnectionLimiter;
  readonly #sessions: ConnectionLimiter;
  readonly #log: RateLimitedLog;
  /** Every open TCP socket, with its session once it has logged in. */
  readonly #sockets = new Map<Socket, Connection | undefined>();
  /** The sessions by the process id that their clients were told. */
  readonly #byPid = new Map<number, { readonly secret: number; readonly session: Connection }>();
  #tls: SecureContext | undefined;

  constructor(options: PostgresOptions) {
    this.#options = options;
    const { maxConnections: max, certificate, logger } = options;
    this.#log = new RateLimitedLog(logger, 'HTP', systemClock);
    this.#logins = new ConnectionLimiter({
      max: Math.max(max, MIN_LOGINS),
      isWorking: () => false,
      onFull: (address) =>
        this.#log.warn('logins', `too many PostgreSQL logins at once, most from ${address}`),
    });
    this.#sessions = new ConnectionLimiter({
      max,
      isWorking: (socket) => this.#sockets.get(socket)?.isIdle !== true,
      evict: (socket) => this.#sockets.get(socket)!.evict(),
      onFull: (address) =>
        this.#log.warn('full', `all ${max} PostgreSQL connections are taken, most by ${address}`),
    });
    this.#server = createServer(
      { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
      (socket) => void this.#accept(socket),
    );
    if (certificate === undefined) return;
    const load = (): void => {
      this.#tls = createSecureContext(secureContextOptions(certificate));
    };
    load();
    const stopFollowing = certificate.onChange?.(load);
    this.#server.once('close', () => stopFollowing?.());
  }

  /** Opens the port and resolves with its number. Rejects if it is in use. */
  async listen(): Promise<number> {
    const { port, host } = this.#options;
    await once(this.#server.listen({ port, host }), 'listening');
    this.#server.on('error', ({ message }) =>
      this.#log.warn('accept', `a PostgreSQL connection cannot be accepted: ${message}`),
    );
    return (this.#server.address() as AddressInfo).port;
  }

  /** Refuses new connections, lets running statements finish, then closes everything. */
  async close(): Promise<void> {
    this.#server.close();
    for (const [socket, session] of this.#sockets) {
      if (session === undefined) socket.destroy();
      else session.end();
    }
    const grace = setTimeout(() => {
      for (const socket of this.#sockets.keys()) socket.destroy();
    }, CLOSE_GRACE_MS).unref();
    await this.#sessions.allClosed();
    clearTimeout(grace);
  }

  async #accept(socket: Socket): Promise<void> {
    this.#logins.enter(socket);
    if (socket.destroyed) return;
    const { loginTimeoutMs = LOGIN_TIMEOUT_MS, logger } = this.#options;
    const timeout = setTimeout(() => socket.destroy(), loginTimeoutMs);
    this.#sockets.set(socket, undefined);
    socket.once('close', () => {
      clearTimeout(timeout);
      this.#sockets.delete(socket);
    });
    const channel = new LoginChannel(socket);
    try {
      const request = await negotiate(channel, this.#tls);
      if (request.kind === 'startup') {
        await this.#logIn(socket, channel, request);
        return clearTimeout(timeout);
      }
      // Accepted without TLS even if that is required, because most clients cancel in plain text.
      const target = this.#byPid.get(request.pid);
      if (target?.secret === request.secret) target.session.cancel();
      channel.socket.destroySoon();
    } catch (error) {
      if (!(error instanceof TaosError))
        logger.error('HTP', `a PostgreSQL login failed: ${describeUnexpected(error)}`);
      channel.refuse(error);
    }
  }

  async #logIn(socket: Socket, channel: LoginChannel, startup: Startup): Promise<void> {
    const { service, work, logger, isTlsRequired } = this.#options;
    if (isTlsRequired && !channel.isEncrypted)
      throw new PostgresError(
        SqlState.invalidAuthorizationSpecification,
        'this port requires TLS (postgresTls require): connect with sslmode=verify-full',
      );
    const { user } = startup;
    const { password, recheck } = await authenticate(channel, user, service);
    channel.send('ok');
    const database = await firstDatabase(service, user, startup.database);
    if (socket.destroyed || channel.socket.destroyed) return;
    if (!this.#sessions.tryEnter(socket))
      throw new PostgresError(
        SqlState.tooManyConnections,
        `too many clients already: this dnode serves ${this.#options.maxConnections} sessions (maxConnections)`,
      );
    this.#logins.leave(socket);
    const key = { pid: this.#unusedPid(), secret: randomInt(-INT32_END, INT32_END) };
    const session = new Connection(channel.socket, {
      service,
      user,
      password,
      database,
      results: this.#options.results?.(),
      startupParameters: startup.parameters,
      clientAddress: addressOf(channel),
      key,
      unread: channel.release(),
      recheckLogin: recheck,
      work,
      logger,
    });
    this.#sockets.set(socket, session);
    this.#byPid.set(key.pid, { secret: key.secret, session });
    const stopWatching = watchLogin(
      async () => recheck(),
      (refusal) => channel.refuse(refusal),
    );
    socket.once('close', () => {
      stopWatching();
      this.#byPid.delete(key.pid);
    });
  }

  /** Random too, because the protocol's secret has only 32 bits. */
  #unusedPid(): number {
    const pid = randomInt(1, INT32_END);
    return this.#byPid.has(pid) ? this.#unusedPid() : pid;
  }
}
