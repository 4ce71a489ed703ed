import type { Socket } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import { TaosError, systemClock, describeUnexpected, type Logger } from '@tdnode/common';
import {
  ConnectionLimiter,
  RateLimitedLog,
  addressOf,
  hostOf,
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
import type { SessionDirectory, SessionThread } from './session-table.ts';
import { PostgresError, SqlState } from './wire/errors.ts';

/** The limits and dependencies of one thread's sessions. */
export interface SessionsOptions {
  /** The dnode's limit on sessions. As many further connections may be logging in. */
  readonly maxConnections: number;
  /** The number of threads that share the logins. Default: 1. */
  readonly threads?: number;
  /** Enables TLS. */
  readonly certificate: TlsOptions | undefined;
  readonly isTlsRequired: boolean;
  /** Time limit from the connection to the end of its login. */
  readonly loginTimeoutMs?: number;
  readonly service: DataService;
  /** The coordinator's list of connections. */
  readonly work: RunningWork;
  readonly logger: Logger;
}

const LOGIN_TIMEOUT_MS = 20_000;
/** How long running statements may continue after `close`. */
const CLOSE_GRACE_MS = 10_000;
/**
 * The lowest limit on concurrent logins. With a small `maxConnections`, a pool that opens all its
 * connections at once must still get far enough to be told why some are refused.
 */
const MIN_LOGINS = 32;

/** An entry of the package, for a thread without the listener. See `createPostgresServer`. */
export function createPostgresSessions(
  options: SessionsOptions,
  directory: SessionDirectory,
): PostgresSessions {
  return new PostgresSessions(options, () => directory);
}

/** The clients of one thread. It logs them in, and hands each to a `Connection`. */
export class PostgresSessions implements SessionThread {
  readonly #options: SessionsOptions;
  readonly #directory: SessionDirectory;
  /** Counted apart from the sessions, so that a client without a login cannot displace one. */
  readonly #logins: ConnectionLimiter;
  /** Every open TCP socket, with its session once it has logged in. */
  readonly #sockets = new Map<Socket, Connection | undefined>();
  /** The sessions by the process id that their clients were told. */
  readonly #byPid = new Map<number, Connection>();
  readonly #stopFollowing: (() => void) | undefined;
  #tls: SecureContext | undefined;
  #onEmpty: (() => void) | undefined;

  constructor(options: SessionsOptions, directoryOf: (thread: SessionThread) => SessionDirectory) {
    this.#options = options;
    this.#directory = directoryOf(this);
    const { maxConnections, threads = 1, certificate, logger } = options;
    const log = new RateLimitedLog(logger, 'HTP', systemClock);
    this.#logins = new ConnectionLimiter({
      max: Math.max(Math.ceil(maxConnections / threads), MIN_LOGINS),
      isWorking: () => false,
      onFull: (address) =>
        log.warn('logins', `too many PostgreSQL logins at once, most from ${address}`),
    });
    if (certificate === undefined) return;
    const load = (): void => {
      this.#tls = createSecureContext(secureContextOptions(certificate));
    };
    load();
    this.#stopFollowing = certificate.onChange?.(load);
  }

  /** Serves a connection from which nothing has been read. */
  adopt(socket: Socket): void {
    this.#logins.enter(socket);
    if (!socket.destroyed) void this.#serve(socket);
  }

  async cancel(pid: number): Promise<void> {
    this.#byPid.get(pid)?.cancel();
  }

  async evictIfIdle(pid: number): Promise<boolean> {
    const session = this.#byPid.get(pid);
    if (session?.isIdle !== true) return false;
    session.evict();
    return true;
  }

  /** Lets running statements finish, then closes every connection. */
  async close(): Promise<void> {
    this.#stopFollowing?.();
    for (const [socket, session] of this.#sockets) {
      if (session === undefined) socket.destroy();
      else session.end();
    }
    const grace = setTimeout(() => {
      for (const socket of this.#sockets.keys()) socket.destroy();
    }, CLOSE_GRACE_MS).unref();
    if (this.#sockets.size > 0) await new Promise<void>((resolve) => (this.#onEmpty = resolve));
    clearTimeout(grace);
  }

  async #serve(socket: Socket): Promise<void> {
    const { loginTimeoutMs = LOGIN_TIMEOUT_MS, logger } = this.#options;
    const timeout = setTimeout(() => socket.destroy(), loginTimeoutMs);
    this.#sockets.set(socket, undefined);
    socket.once('close', () => {
      clearTimeout(timeout);
      this.#sockets.delete(socket);
      if (this.#sockets.size === 0) this.#onEmpty?.();
    });
    const channel = new LoginChannel(socket);
    try {
      const request = await negotiate(channel, this.#tls);
      if (request.kind === 'startup') {
        await this.#logIn(socket, channel, request);
        return clearTimeout(timeout);
      }
      // Accepted without TLS even if that is required, because most clients cancel in plain text.
      await this.#directory.cancel({ pid: request.pid, secret: request.secret });
      channel.socket.destroySoon();
    } catch (error) {
      if (!(error instanceof TaosError))
        logger.error('HTP', `a PostgreSQL login failed: ${describeUnexpected(error)}`);
      channel.refuse(error);
    }
  }

  async #logIn(socket: Socket, channel: LoginChannel, startup: Startup): Promise<void> {
    const { service, work, logger, isTlsRequired, maxConnections } = this.#options;
    if (isTlsRequired && !channel.isEncrypted)
      throw new PostgresError(
        SqlState.invalidAuthorizationSpecification,
        'this port requires TLS (postgresTls require): connect with sslmode=verify-full',
      );
    const { user, password, recheck } = await authenticate(channel, startup.user, service);
    channel.send('ok');
    const database = await firstDatabase(service, user, startup.database);
    const isGone = (): boolean => socket.destroyed || channel.socket.destroyed;
    if (isGone()) return;
    const key = await this.#directory.enter(hostOf(socket));
    if (key === undefined)
      throw new PostgresError(
        SqlState.tooManyConnections,
        `too many clients already: this dnode serves ${maxConnections} sessions (maxConnections)`,
      );
    if (isGone()) return this.#directory.leave(key.pid);
    socket.once('close', () => {
      this.#byPid.delete(key.pid);
      void this.#directory.leave(key.pid);
    });
    this.#logins.leave(socket);
    const session = new Connection(channel.socket, {
      service,
      user,
      password,
      database,
      startupParameters: startup.parameters,
      clientAddress: addressOf(channel),
      key,
      unread: channel.release(),
      recheckLogin: recheck,
      work,
      logger,
    });
    this.#sockets.set(socket, session);
    this.#byPid.set(key.pid, session);
    const stopWatching = watchLogin(
      async () => recheck(),
      (refusal) => channel.refuse(refusal),
    );
    socket.once('close', stopWatching);
  }
}
