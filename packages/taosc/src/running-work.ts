import { ErrorCode, InFlightMap, TaosError, type Clock } from '@tdnode/common';
import type { DnodeWork, ListedConnection, ListedQuery, WorkTarget } from '@tdnode/contracts';
import { StopController, type StopSignal } from './stop-signal.ts';

/** The client that runs a query. */
export interface Client {
  readonly user: string;
  /**
   * The client's `ip:port`, or only its `ip` over HTTP. Requests without a `token` are listed as
   * one connection per user and address.
   */
  readonly address: string;
  /** Identifies a connection. It is not a login token. */
  readonly token?: string;
  readonly program?: string;
  readonly pid?: number;
}

/** The sequence of connection numbers, chosen so that the threads of a dnode do not collide. */
export interface ConnectionNumbering {
  readonly first: number;
  readonly step: number;
}

interface KnownConnection extends ListedConnection {
  lastAccessAt: number;
  readonly queries: InFlightMap<RunningQuery>;
}

const MAX_CONNECTIONS = 1000;
/**
 * Connection numbers wrap around after this, because the cluster-wide connection id has only six
 * digits for them.
 */
const LAST_NUMBER = 999_999;
/**
 * Connections idle for this long are dropped, because REST clients do not disconnect explicitly.
 */
const IDLE_MS = 60_000;
/** How much of a statement `show queries` prints. */
const SQL_CHARACTERS = 512;

/** A query that can be killed. */
class RunningQuery {
  readonly number: number;
  readonly sql: string;
  readonly createdAt: number;
  readonly #stop = new StopController();
  readonly #connection: KnownConnection;

  constructor(connection: KnownConnection, number: number, parts: { sql: string; now: number }) {
    this.#connection = connection;
    this.number = number;
    this.sql = parts.sql.slice(0, SQL_CHARACTERS);
    this.createdAt = parts.now;
  }

  /** Aborted with the error that the client gets. */
  get signal(): StopSignal {
    return this.#stop;
  }

  /** Cancels and unlists the query. Its client gets `Query terminated` at its next read. */
  kill(reason: string): void {
    const error = new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, { detail: reason });
    this.#stop.abort(error);
    this.end();
  }

  /** Removes the query from the list. */
  end(): void {
    this.#connection.queries.take(this.number);
  }
}

/**
 * The registry of this coordinator's connections and running queries, for `show connections`,
 * `show queries` and `kill`. `insert … values` statements end too quickly to be listed.
 *
 * A query is listed from `begin` to `end`. Beyond `MAX_CONNECTIONS`, the least recently active
 * connections are evicted, but never one with running queries.
 */
export class RunningWork {
  readonly #clock: Clock;
  /** By `keyOf`, least recently active first. */
  readonly #connections = new Map<string, KnownConnection>();
  /** The most recently active connection. */
  #latest: KnownConnection | undefined;
  readonly #numbers: ConnectionNumbering;
  #lastConnection = 0;
  #lastQuery = 0;

  constructor(clock: Clock, numbers: ConnectionNumbering = { first: 1, step: 1 }) {
    this.#clock = clock;
    this.#numbers = numbers;
  }

  /** Lists a query. The caller must call its `end`. */
  begin(client: Client, sql: string): RunningQuery {
    const connection = this.#touch(client);
    const number = ++this.#lastQuery;
    const query = new RunningQuery(connection, number, { sql, now: this.#clock.now() });
    connection.queries.set(number, query);
    return query;
  }

  /** Records activity of a client. */
  recordActivity(client: Client): void {
    this.#touch(client);
  }

  /** Removes a closed connection, unless it still has running queries. */
  removeConnection(client: Client): void {
    const key = keyOf(client);
    if (this.#connections.get(key)?.queries.size === 0) this.#connections.delete(key);
  }

  /** The rows for `show connections` and `show queries`. */
  list(): DnodeWork {
    this.#evictIdle();
    const now = this.#clock.now();
    const connections: ListedConnection[] = [];
    const queries: ListedQuery[] = [];
    for (const { queries: running, ...connection } of this.#connections.values()) {
      connections.push(connection);
      const { id: connectionId, user, address } = connection;
      const inOrder = running.values().sort((a, b) => a.number - b.number);
      for (const { number, sql, createdAt } of inOrder) {
        const elapsedUs = (now - createdAt) * 1000;
        queries.push({ connectionId, number, user, address, createdAt, elapsedUs, sql });
      }
    }
    return { connections, queries };
  }

  /**
   * Kills one query, or a connection with all its queries. Returns false if there is no such
   * target.
   */
  kill({ connectionId, query: number }: WorkTarget): boolean {
    const found = [...this.#connections.entries()].find(([, { id }]) => id === connectionId);
    if (found === undefined) return false;
    const [key, { queries }] = found;
    if (number !== undefined) {
      const query = queries.get(number);
      query?.kill(`kill query ${connectionId}:${number}`);
      return query !== undefined;
    }
    for (const query of queries.values()) query.kill(`kill connection ${connectionId}`);
    this.#connections.delete(key);
    return true;
  }

  #touch(client: Client): KnownConnection {
    const { user, address, program = 'rest', pid = 0 } = client;
    const key = keyOf(client);
    const now = this.#clock.now();
    const known = this.#connections.get(key);
    const connection: KnownConnection = known ?? {
      id: this.#nextNumber(),
      user,
      program,
      pid,
      address,
      loginAt: now,
      lastAccessAt: now,
      queries: new InFlightMap(),
    };
    connection.lastAccessAt = now;
    if (connection !== this.#latest) {
      this.#connections.delete(key);
      this.#connections.set(key, connection);
      this.#latest = connection;
    }
    if (this.#connections.size > MAX_CONNECTIONS) this.#evictIdle();
    return connection;
  }

  #nextNumber(): number {
    const { first, step } = this.#numbers;
    const next = this.#lastConnection === 0 ? first : this.#lastConnection + step;
    this.#lastConnection = next > LAST_NUMBER ? first : next;
    return this.#lastConnection;
  }

  #evictIdle(): void {
    const oldest = this.#clock.now() - IDLE_MS;
    for (const [key, connection] of this.#connections) {
      const isOverLimit = this.#connections.size > MAX_CONNECTIONS;
      if (!isOverLimit && connection.lastAccessAt >= oldest) return;
      if (connection.queries.size === 0) this.#connections.delete(key);
    }
  }
}

/** The key includes the user, so a guessed token cannot reach another user's connection. */
function keyOf({ user, address, token }: Client): string {
  return `${user}@${token ?? address}`;
}
