import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { systemClock } from '@tdnode/common';
import { RateLimitedLog } from '@tdnode/rpc';
import { SessionTable } from './session-table.ts';
import { PostgresSessions, type SessionsOptions } from './sessions.ts';

/** The address, limits and dependencies of a `PostgresServer`. */
export interface PostgresOptions extends SessionsOptions {
  /** 0: any free port. */
  readonly port: number;
  /** Undefined: all addresses. */
  readonly host?: string;
}

/** Sessions have no idle timeout, so TCP must find the clients that have vanished. */
const KEEP_ALIVE_MS = 75_000;

/** The package's entry. A bundled server loads the package at this call (scripts/bundle.mjs). */
export function createPostgresServer(options: PostgresOptions): PostgresServer {
  return new PostgresServer(options);
}

/** The listener on `postgresPort`. It serves the clients that no other thread takes. */
export class PostgresServer {
  /** The sessions of all threads. */
  readonly table: SessionTable;
  readonly #options: PostgresOptions;
  readonly #server: Server;
  readonly #sessions: PostgresSessions;
  readonly #log: RateLimitedLog;
  #handOff: ((socket: Socket) => boolean) | undefined;

  constructor(options: PostgresOptions) {
    this.#options = options;
    const { maxConnections: max, logger } = options;
    this.#log = new RateLimitedLog(logger, 'HTP', systemClock);
    this.table = new SessionTable({
      max,
      onFull: (address) =>
        this.#log.warn('full', `all ${max} PostgreSQL connections are taken, most by ${address}`),
    });
    this.#sessions = new PostgresSessions(options, (thread) => this.table.directoryOf(thread));
    this.#server = createServer(
      { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
      (socket) => {
        if (this.#handOff?.(socket) !== true) this.#sessions.adopt(socket);
      },
    );
  }

  /** Offers each new connection to `handOff`, which returns whether another thread has taken it. */
  share(handOff: (socket: Socket) => boolean): void {
    this.#handOff = handOff;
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

  /** Refuses new connections, lets this thread's statements finish, then closes its sessions. */
  async close(): Promise<void> {
    this.#server.close();
    await this.#sessions.close();
  }
}
