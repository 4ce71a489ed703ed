import { randomBytes } from 'node:crypto';
import { decode, encode } from '@tdnode/codec';
import {
  DIALECT_HEADER,
  ErrorCode,
  MISSING_HISTORY_HEADER,
  TaosError,
  sleep,
  waitAtMost,
  type MissingHistory,
  type SqlDialect,
} from '@tdnode/common';
import {
  CHILDREN_ONLY_HEADER,
  MAX_SQL_BYTES,
  MAX_SQL_REQUEST_BYTES,
  OLDEST_RELEASE,
  REFUSED_ROWS_HEADER,
  REFUSES_EXPIRED_HEADER,
  ROW_IMPORT_PATH,
  ROW_OVERWRITE_PATH,
  ROW_WRITE_PATH,
  SQL_BOUND_PATH,
  SQL_HELLO_PATH,
  SQL_PATH,
  boundSqlRequest,
  rowImport,
  rowWrite,
  rowsImported,
  sqlHello,
  sqlRequest,
  sqlWelcome,
  type BoundValues,
  type RowImport,
  type RowWrite,
  type RowsImported,
  type RowsWritten,
  type SqlCallResult,
  type SqlConnection,
  type SqlWelcome,
} from '@tdnode/contracts';
import { outlineOf } from '@tdnode/sql';
import { collectRows } from './collect-rows.ts';
import {
  Failover,
  RETRY_PAUSE_MS,
  isTransient,
  type RetrySettings,
  type UnreachableListener,
} from './failover.ts';
import { readFeed, type FeedMessage } from './read-feed.ts';
import { readResult, readWritten } from './read-result.ts';
import { Transport, bytesOf, type Post, type TransportOptions } from './transport.ts';

/** The dnodes, credentials and defaults of a `SqlClient`. */
export interface SqlClientOptions
  extends TransportOptions, Pick<RetrySettings, 'isRepeatable' | 'retryTimeoutMs'> {
  /** `host:port` of a dnode's serverPort or REST port. If it is a list, `connect` adds no others. */
  readonly endPoint: string | readonly string[];
  /** The program name that `show connections` lists. Defaults to `taos`. */
  readonly program?: string;
  /** The initial database. */
  readonly db?: string | undefined;
  /** The time zone of calendar windows and of literals without a zone. Defaults to the server's. */
  readonly timezone?: string | undefined;
  /**
   * If undefined, the user's dialect applies, or else the server's. A program that generates SQL
   * must name one.
   */
  readonly dialect: SqlDialect | undefined;
  /**
   * If `timezone` is not set, keeps the server's zone as of `connect`, even if that changes later.
   */
  readonly keepsZone?: boolean;
  readonly onUnreachable?: UnreachableListener;
  /** Default: the user's. */
  readonly missingHistory?: MissingHistory;
}

/** The settings of one statement, which override the client's. */
export interface SqlSettings extends RetrySettings {
  readonly db?: string;
  readonly timezone?: string | undefined;
  readonly dialect?: SqlDialect | undefined;
  /** The values of its placeholders. */
  readonly values?: BoundValues | undefined;
}

/** A dnode's response to a hello. */
interface Welcome extends SqlWelcome {
  /** The dialect of statements that choose none. */
  readonly dialectName: string;
}

/** A subscription. Its `retryTimeoutMs` and `dnodeIndex` apply only until it has started. */
export interface FeedRequest extends RetrySettings {
  /** Empty for a topic. */
  readonly sql: string | Uint8Array;
  /** The URL's parameters, other than the dialect and the time zone. */
  readonly parameters: Readonly<Record<string, string | undefined>>;
  /** Replaces `JSON.parse`. */
  readonly parse?: (line: string) => unknown;
}

/**
 * The options of a tool that outlasts a failover. It must send only what may be executed twice: DDL
 * with `if not exists`, rows with explicit timestamps, and reads.
 */
export const RETRY_EVERYTHING = { isRepeatable: true, retryTimeoutMs: 60_000 } as const;

/**
 * The interval of the heartbeat that keeps this client in `show connections`, which drops a
 * connection that is silent for a minute.
 */
const HELLO_MS = 20_000;
/**
 * Longer than the 10 s for which a dnode searches for the mnode leader, so that the user sees that
 * error instead of a broken connection.
 */
const HELLO_TIMEOUT_MS = 15_000;
/** Short, so that a dnode that hangs does not hold up `close`. */
const GOODBYE_TIMEOUT_MS = 2_000;
/** Short, so that a tool started against an unreachable host fails quickly. */
const DISCOVERY_TIMEOUT_MS = 3_000;
/** A feed sends something every 5 s. */
const FEED_TIMEOUT_MS = 30_000;

/** The first tokens of read-only statements, which are always repeatable. */
const READ_VERBS = new Set('( select with show describe desc explain use subscribe'.split(' '));
/** A statement whose comments go beyond this many bytes is not recognized as a read. */
const VERB_BYTES = 512;

const decoder = new TextDecoder();

/**
 * A user's connection to a cluster, for the shell, the tools and `connect()`. The session state
 * (database, time zone, and identity in `show connections`) is kept here and sent with each
 * request, so any dnode can serve the next one. Requests may run concurrently.
 */
export class SqlClient {
  readonly #options: SqlClientOptions;
  readonly #transport: Transport;
  readonly #failover: Failover;
  readonly #connection: SqlConnection;
  #db: string | undefined;
  #timezone: string | undefined;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(options: SqlClientOptions) {
    const { endPoint, program = 'taos', db, onUnreachable } = options;
    this.#options = options;
    this.#transport = new Transport(options);
    this.#failover = new Failover([endPoint].flat(), onUnreachable);
    this.#connection = { token: randomBytes(12).toString('hex'), program, pid: process.pid };
    this.#db = db;
    this.#timezone = options.timezone;
  }

  /** The current database, as last set by `use`. */
  get db(): string | undefined {
    return this.#db;
  }

  /** The dnodes in use. */
  get endPoints(): readonly string[] {
    return this.#failover.endPoints;
  }

  /** The dnode that gets the next request. */
  get currentEndPoint(): string {
    return this.#failover.current;
  }

  /**
   * Checks the credentials, learns of the other dnodes, and keeps this client listed in
   * `show connections` until `close`. Requests also work without this call.
   */
  async connect(): Promise<SqlWelcome> {
    const welcome = await this.#greet();
    if (this.#options.keepsZone === true) this.#timezone ??= welcome.timezone;
    this.#heartbeat ??= setInterval(() => {
      this.#greet().catch(() => undefined); // the next statement reports the failure
    }, HELLO_MS).unref();
    return welcome;
  }

  /** Asks for the name of the dialect of statements that choose none. */
  async defaultDialectName(): Promise<string> {
    return (await this.#greet()).dialectName;
  }

  /**
   * For spreading work with `dnodeIndex`: switches to the ready dnodes that are reachable from
   * here, if there are any. Returns the endpoints of the unreachable ones.
   */
  async discover(): Promise<readonly string[]> {
    const settings = { retryTimeoutMs: DISCOVERY_TIMEOUT_MS };
    const { columns, rows } = await this.consume('show dnodes', settings, collectRows);
    // Refuses a server that is too old, which the loop below would only call unreachable.
    await this.#retry({ ...settings, isRepeatable: true }, (endPoint) =>
      this.#hello(endPoint, false),
    );
    const at = columns.findIndex(({ name }) => name === 'end_point');
    const stateAt = columns.findIndex(({ name }) => name === 'status');
    const ready = rows.filter((row) => row[stateAt] === 'ready').map((row) => String(row[at]));
    const reachable: string[] = [];
    const unreachable: string[] = [];
    for (const endPoint of ready)
      await this.#hello(endPoint, false).then(
        () => reachable.push(endPoint),
        () => unreachable.push(endPoint),
      );
    if (reachable.length > 0) this.#failover.endPoints = reachable;
    return unreachable;
  }

  /**
   * Runs a statement, given as a string or as UTF-8. Batches are streamed on demand, and leaving
   * their loop cancels the statement. It is not retried once its header has arrived.
   */
  execute(sql: string | Uint8Array, settings: SqlSettings = {}): Promise<SqlCallResult> {
    return this.consume(sql, settings, (result) => result);
  }

  /** Like `execute`, but also retries a result that fails while `read` reads it. */
  async consume<T>(
    sql: string | Uint8Array,
    settings: SqlSettings,
    read: (result: SqlCallResult) => T | Promise<T>,
  ): Promise<T> {
    const bytes = typeof sql === 'string' ? Buffer.from(sql) : sql;
    const { signal } = settings;
    const request = this.#requestOf(bytes, settings);
    const { verb } = outlineOf(decoder.decode(bytes.subarray(0, VERB_BYTES)));
    const isRepeatable = READ_VERBS.has(verb) || settings.isRepeatable;
    return this.#retry({ ...settings, isRepeatable }, async (endPoint) => {
      const reply = await this.#transport.post(endPoint, request);
      const result = await readResult(reply, signal);
      if (result.kind === 'affected' && result.db !== undefined) this.#db = result.db;
      return read(result);
    });
  }

  /** Writes typed rows, at most `MAX_ROW_WRITE_BYTES` when encoded. */
  async writeRows(write: RowWrite, settings: RetrySettings = {}): Promise<RowsWritten> {
    const path = write.rule === 'overwrite' ? ROW_OVERWRITE_PATH : ROW_WRITE_PATH;
    const headers = {
      ...(write.isChildrenOnly === true && { [CHILDREN_ONLY_HEADER]: '1' }),
      ...(write.listsRefused === true && { [REFUSED_ROWS_HEADER]: '1' }),
      ...(write.refusesExpired === true && { [REFUSES_EXPIRED_HEADER]: '1' }),
    };
    const request = { path, headers, body: encode(rowWrite, write), signal: settings.signal };
    return this.#retry(settings, async (endPoint) =>
      readWritten(await this.#transport.post(endPoint, request)),
    );
  }

  /** Writes the rows of a file. */
  importRows(rows: RowImport, settings: RetrySettings = {}): Promise<RowsImported> {
    const request = {
      path: ROW_IMPORT_PATH,
      body: encode(rowImport, rows),
      signal: settings.signal,
    };
    return this.#retry(settings, async (endPoint) => {
      const reply = await this.#transport.post(endPoint, request);
      return decode(rowsImported, await bytesOf(reply));
    });
  }

  /**
   * Yields the messages of a subscription, which needs REST ports. When its dnode fails, it resumes
   * after the last message, with another `start`. Its signal ends it without an error.
   */
  async *subscribe(request: FeedRequest): AsyncGenerator<FeedMessage, void> {
    const { sql, signal, parse } = request;
    const { dialect } = this.#options;
    const parameters = { ...request.parameters, dialect: dialect?.toString(), tz: this.#timezone };
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(parameters))
      if (value !== undefined) query.set(name, value);
    const base = `/rest/subscribe/${encodeURIComponent(this.#db ?? '')}`;
    const post = { body: sql, signal, lane: 'feed', timeoutMs: FEED_TIMEOUT_MS } as const;

    let settings: RetrySettings = request;
    for (;;) {
      let serving: string | undefined;
      try {
        const path = `${base}?${query.toString()}`;
        const reply = await this.#retry({ ...settings, isRepeatable: true }, async (endPoint) => {
          const opened = await this.#transport.post(endPoint, { ...post, path });
          serving = endPoint;
          return opened;
        });
        for await (const message of readFeed(reply, parse)) {
          signal?.throwIfAborted();
          query.set('resume', message.token);
          yield message;
        }
      } catch (error) {
        if (signal?.aborted === true) return;
        // If no dnode has served it, the retries are used up already.
        if (serving === undefined || !isTransient(error)) throw error;
        this.#failover.noteFailure(serving, error);
      }
      settings = { signal };
      await sleep(RETRY_PAUSE_MS, signal);
    }
  }

  /** Deregisters from the server and closes the connections. Running requests fail. */
  async close(): Promise<void> {
    const isListed = this.#heartbeat !== undefined;
    clearInterval(this.#heartbeat);
    this.#heartbeat = undefined;
    if (isListed) {
      const goodbye = this.#hello(this.#failover.current, true);
      await waitAtMost(GOODBYE_TIMEOUT_MS, goodbye).catch(() => undefined); // the listing expires anyway
    }
    await this.#transport.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #requestOf(sql: Uint8Array, settings: SqlSettings): Post {
    const { db = this.#db, timezone = this.#timezone, signal, values } = settings;
    const dialect = settings.dialect ?? this.#options.dialect;
    const { missingHistory } = this.#options;
    const headers =
      missingHistory === undefined ? {} : { [MISSING_HISTORY_HEADER]: missingHistory };
    requireLength(sql, MAX_SQL_BYTES);
    const request = {
      sql,
      db,
      timezone,
      connection: this.#connection,
      ...(dialect === undefined ? {} : { dialect }),
    };
    if (values === undefined)
      return { path: SQL_PATH, headers, body: encode(sqlRequest, request), signal };
    const body = encode(boundSqlRequest, { values, request });
    requireLength(body, MAX_SQL_REQUEST_BYTES);
    return { path: SQL_BOUND_PATH, headers, body, signal };
  }

  #retry<T>(settings: RetrySettings, send: (endPoint: string) => Promise<T>): Promise<T> {
    const isRepeatable = settings.isRepeatable ?? this.#options.isRepeatable;
    const retryTimeoutMs = settings.retryTimeoutMs ?? this.#options.retryTimeoutMs;
    return this.#failover.run({ ...settings, isRepeatable, retryTimeoutMs }, send);
  }

  #greet(): Promise<Welcome> {
    // At most one round, so that a wrong address fails quickly.
    const retryTimeoutMs = this.#options.retryTimeoutMs === undefined ? undefined : 0;
    return this.#failover.run({ isRepeatable: true, retryTimeoutMs }, async (endPoint) => {
      const welcome = await this.#hello(endPoint, false);
      if (typeof this.#options.endPoint === 'string')
        this.#failover.endPoints = [...new Set([endPoint, ...welcome.endPoints])];
      return welcome;
    });
  }

  async #hello(endPoint: string, isLeaving: boolean): Promise<Welcome> {
    const reply = await this.#transport.post(endPoint, {
      path: SQL_HELLO_PATH,
      lane: 'control',
      body: encode(sqlHello, { connection: this.#connection, isLeaving }),
      timeoutMs: HELLO_TIMEOUT_MS,
    });
    const body = await bytesOf(reply);
    const dialectName = reply.headers[DIALECT_HEADER];
    // A dnode does not tell its release, but every one that lacks calls of this client lacks the header.
    if (typeof dialectName !== 'string') throw serverTooOld(endPoint);
    return { ...decode(sqlWelcome, body), dialectName };
  }
}

function serverTooOld(endPoint: string): TaosError {
  const detail = `${endPoint} is too old for this client: upgrade it to TDnode ${OLDEST_RELEASE} or later`;
  return new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, { detail });
}

function requireLength({ length }: Uint8Array, maxBytes: number): void {
  if (length <= maxBytes) return;
  const detail = `the statement has ${length} bytes`;
  throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
}
