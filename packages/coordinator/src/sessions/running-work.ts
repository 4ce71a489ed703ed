import {
  Account,
  ErrorCode,
  InFlightMap,
  TaosError,
  isCancelRequest,
  newOwner,
  type Clock,
  type ResourcePool,
  type StopSignal,
} from '@tdnode/common';
import type { DnodeWork, ListedConnection, ListedQuery, WorkTarget } from '@tdnode/contracts';
import { WriteCounts } from './write-counts.ts';

/** The client that runs a query. */
export interface Client {
  readonly user: string;
  /**
   * The client's `ip:port`, or only its `ip` over HTTP. Requests without a `token` are listed as
   * one connection per user and address.
   */
  readonly address: string;
  /** Identifies a connection. It is not a login token. */
  readonly token?: string | undefined;
  readonly program?: string | undefined;
  readonly pid?: number | undefined;
}

/** The sequence of connection numbers, chosen so that the threads of a dnode do not collide. */
export interface ConnectionNumbering {
  readonly first: number;
  readonly step: number;
}

interface KnownConnection extends ListedConnection {
  program: string;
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

const FINISHED = new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, {
  detail: 'the statement has ended',
});

/** What ends a query early, besides `kill`. */
export interface QueryLimits {
  /** Aborted when the client disconnects. */
  readonly signal?: StopSignal | undefined;
  /** The time that it may take, and the name of the setting that says so. */
  readonly timeout?: { readonly seconds: number; readonly setting: string } | undefined;
}

/** A listed query and its account, which is aborted with the error that the client gets. */
export class RunningQuery {
  readonly number: number;
  readonly sql: string;
  readonly createdAt: number;
  readonly account: Account;
  readonly #connection: KnownConnection;
  readonly #signal: StopSignal | undefined;
  readonly #timer: NodeJS.Timeout | undefined;
  /** How far a long statement has come, for `show queries`. */
  progress: string | undefined;
  #outlivesClient = false;
  readonly #onDisconnect = (): void => {
    if (!this.#outlivesClient || isCancelRequest(this.#signal!))
      this.kill('the client disconnected');
  };

  constructor(
    connection: KnownConnection,
    parts: Pick<RunningQuery, 'number' | 'sql' | 'createdAt' | 'account'>,
    { signal, timeout }: QueryLimits,
  ) {
    this.#connection = connection;
    this.number = parts.number;
    this.sql = parts.sql.slice(0, SQL_CHARACTERS);
    this.createdAt = parts.createdAt;
    this.account = parts.account;
    connection.queries.set(this.number, this);
    if (timeout !== undefined)
      this.#timer = setTimeout(
        () => this.kill(`the query took more than ${timeout.seconds} s (${timeout.setting})`),
        timeout.seconds * 1000,
      );
    this.#signal = signal;
    signal?.addEventListener('abort', this.#onDisconnect);
    if (signal?.aborted === true) this.#onDisconnect();
  }

  /**
   * From now on, the query continues if its client disconnects. A kill, a timeout or a cancel
   * request still ends it.
   */
  outliveClient(): void {
    this.#outlivesClient = true;
  }

  /** Cancels and ends the query. Its client gets `Query terminated` at its next read. */
  kill(reason: string): void {
    this.account.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, { detail: reason }));
    this.end();
  }

  /** Ends the query, and stops any of its fragments that still run. */
  finish(): void {
    this.account.abort(FINISHED);
    this.end();
  }

  /** Removes the query from the list, and closes its account. */
  end(): void {
    clearTimeout(this.#timer);
    this.#signal?.removeEventListener('abort', this.#onDisconnect);
    this.#connection.queries.take(this.number);
    this.account.close();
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
  readonly writes = new WriteCounts();
  readonly #clock: Clock;
  /** By `keyOf`, least recently active first. */
  readonly #connections = new Map<string, KnownConnection>();
  /** The connections that stay listed while they are idle, with the function that closes each. */
  readonly #attached = new Map<string, () => void>();
  /** The most recently active connection. */
  #latest: KnownConnection | undefined;
  readonly #numbers: ConnectionNumbering;
  readonly #pool: ResourcePool | undefined;
  #lastConnection = 0;
  #lastQuery = 0;

  constructor(
    clock: Clock,
    numbers: ConnectionNumbering = { first: 1, step: 1 },
    pool?: ResourcePool,
  ) {
    this.#pool = pool;
    this.#clock = clock;
    this.#numbers = numbers;
  }

  /** Lists a query and opens its account. The caller must call its `end`. */
  begin(
    client: Client,
    sql: string,
    limits: QueryLimits = {},
    owner = newOwner(client.user),
  ): RunningQuery {
    const account = new Account(this.#pool, owner);
    const parts = { number: ++this.#lastQuery, sql, createdAt: this.#clock.now(), account };
    return new RunningQuery(this.#touch(client), parts, limits);
  }

  /** Records activity of a client. */
  recordActivity(client: Client): void {
    this.#touch(client);
  }

  /**
   * Lists a connection until the returned function is called, however long it is idle.
   * `kill connection` calls `close`.
   */
  attach(client: Client, close: () => void): () => void {
    this.#attached.set(keyOf(client), close);
    this.#touch(client);
    return () => {
      this.#attached.delete(keyOf(client));
      this.removeConnection(client);
    };
  }

  /** Removes a closed connection, unless it still has running queries. */
  removeConnection(client: Client): void {
    const key = keyOf(client);
    if (this.#connections.get(key)?.queries.size === 0) this.#connections.delete(key);
  }

  /** The rows for `show connections`, `show queries` and `show user usage`. */
  list(): DnodeWork {
    this.#evictIdle();
    const now = this.#clock.now();
    const connections: ListedConnection[] = [];
    const queries: ListedQuery[] = [];
    for (const { queries: running, ...connection } of this.#connections.values()) {
      connections.push(connection);
      const { id: connectionId, user, address } = connection;
      const inOrder = running.values().sort((a, b) => a.number - b.number);
      for (const { number, sql, progress, createdAt, account } of inOrder) {
        const elapsedUs = (now - createdAt) * 1000;
        queries.push({
          connectionId,
          number,
          user,
          address,
          createdAt,
          elapsedUs,
          sql: progress === undefined ? sql : `${sql} -- ${progress}`,
          account: account.owner.id,
        });
      }
    }
    return { connections, queries, writes: this.writes.list() };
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
    this.#attached.get(key)?.();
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
    connection.program = program;
    connection.lastAccessAt = now;
    if (connection !== this.#latest) {
      this.#connections.delete(key);
      this.#connections.set(key, connection);
      this.#latest = connection;
    }
    if (this.#connections.size > MAX_CONNECTIONS + this.#attached.size) this.#evictIdle();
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
      const isOverLimit = this.#connections.size > MAX_CONNECTIONS + this.#attached.size;
      if (!isOverLimit && connection.lastAccessAt >= oldest) return;
      if (connection.queries.size === 0 && !this.#attached.has(key)) this.#connections.delete(key);
    }
  }
}

/** The key includes the user, so a guessed token cannot reach another user's connection. */
function keyOf({ user, address, token }: Client): string {
  return `${user}@${token ?? address}`;
}
