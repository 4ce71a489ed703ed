import { randomBytes } from 'node:crypto';
import { decode, encode, malformed } from '@tdnode/codec';
import {
  DISCARDED_HEADER,
  ErrorCode,
  TaosError,
  WARNING_HEADER,
  decodeBatch,
  type Batch,
  type SqlDialect,
} from '@tdnode/common';
import {
  NetworkError,
  ROW_OVERWRITE_PATH,
  ROW_WRITE_PATH,
  SQL_HELLO_PATH,
  SQL_PATH,
  errorOf,
  failureShape,
  rowWrite,
  rowsWritten,
  sqlHead,
  sqlHello,
  sqlRequest,
  sqlWelcome,
  type RowWrite,
  type RowsWritten,
  type SqlCallResult,
  type SqlConnection,
  type SqlWelcome,
} from '@tdnode/contracts';
import {
  Connections,
  FrameKind,
  framesOf,
  networkFailure,
  type ClientTls,
  type Frame,
} from '@tdnode/rpc';

/** The endpoint, credentials and session defaults of a `SqlClient`. */
export interface SqlClientOptions {
  /** `fqdn:serverPort` of any dnode. */
  readonly endPoint: string;
  readonly user: string;
  readonly password: string;
  readonly tls?: ClientTls | undefined;
  /** The program name that `show connections` lists. Defaults to `taos`. */
  readonly program?: string;
  /** The initial database. */
  readonly db?: string;
  /** The time zone of calendar windows and of literals without a zone. Defaults to the server's. */
  readonly timezone?: string;
  /**
   * If undefined, the user's dialect applies, or else the server's. A program that generates SQL
   * must name one.
   */
  readonly dialect: SqlDialect | undefined;
}

/** Per-statement settings of a `SqlClient`. */
export interface SqlSettings {
  /** Overrides the current database. */
  readonly db?: string;
  readonly timezone?: string;
  /** Overrides the client's dialect. */
  readonly dialect?: SqlDialect | undefined;
  /** Aborts the statement with `Query terminated`, and the server cancels it. */
  readonly signal?: AbortSignal;
}

type Body = AsyncIterable<Uint8Array> & { arrayBuffer(): Promise<ArrayBuffer> };

/**
 * The interval of the heartbeat that keeps this client in `show connections`, which drops a
 * connection that is silent for a minute.
 */
const HELLO_MS = 20_000;
/**
 * Longer than the 10 s for which a dnode searches for the mnode leader, so that the user sees that
 * error instead of a broken connection.
 */
const HELLO_DEADLINE_MS = 15_000;

/** Read-only statements, which are safe to repeat. */
const READS = /^\s*(select|with|show|describe|desc|explain|use|subscribe)\b/i;

/** Only this many leading bytes are matched against `READS`. */
const READS_BYTES = 32;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * A user's connection to the cluster through `/rpc/sql`, for the taos shell and the tools. The
 * session state (database, time zone, and identity in `show connections`) is kept here and sent
 * with each statement, so the client can fail over to any dnode.
 *
 * Statements may run concurrently. One is retried on another dnode only if it is read-only or
 * certainly did not arrive.
 */
export class SqlClient {
  readonly #options: SqlClientOptions;
  readonly #connections: Connections;
  readonly #connection: SqlConnection;
  #db: string | undefined;
  /** All known dnodes, the current one first. */
  #endPoints: readonly string[];
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SqlClientOptions) {
    const { endPoint, tls, program = 'taos', db } = options;
    this.#options = options;
    this.#connections = new Connections(tls);
    this.#connection = { token: randomBytes(12).toString('hex'), program, pid: process.pid };
    this.#db = db;
    this.#endPoints = [endPoint];
  }

  /** The current database, as last set by `use`. */
  get db(): string | undefined {
    return this.#db;
  }

  /** The `fqdn:serverPort` of the known dnodes, the current one first. */
  get endPoints(): readonly string[] {
    return this.#endPoints;
  }

  /**
   * Checks the credentials, discovers the other dnodes, and keeps this client listed in
   * `show connections` until `close`. `execute` also works without this call, but then cannot fail
   * over.
   */
  async connect(): Promise<SqlWelcome> {
    const welcome = await this.#hello(false);
    this.#timer ??= setInterval(() => {
      this.#hello(false).catch(() => undefined); // the next statement reports the failure
    }, HELLO_MS).unref();
    return welcome;
  }

  /**
   * Runs a statement, given as a string or as UTF-8. Batches are streamed on demand, and leaving
   * their loop cancels the statement.
   */
  async execute(sql: string | Uint8Array, settings: SqlSettings = {}): Promise<SqlCallResult> {
    const bytes = typeof sql === 'string' ? encoder.encode(sql) : sql;
    const canRepeat = READS.test(decoder.decode(bytes.subarray(0, READS_BYTES)));
    return this.#withFailover(canRepeat, async (endPoint) => {
      const result = await this.#executeAt(endPoint, bytes, settings);
      if (result.kind === 'affected' && result.db !== undefined) this.#db = result.db;
      return result;
    });
  }

  /**
   * Writes typed rows, at most `MAX_ROW_WRITE_BYTES` when encoded. Like an insert, the write is
   * resent only if it certainly did not arrive.
   */
  async writeRows(write: RowWrite, signal?: AbortSignal): Promise<RowsWritten> {
    const request = encode(rowWrite, write);
    const path = write.rule === 'overwrite' ? ROW_OVERWRITE_PATH : ROW_WRITE_PATH;
    return this.#withFailover(false, async (endPoint) => {
      const cancellation = new RequestCancellation(endPoint, signal);
      try {
        const { body, remarks } = await this.#post(endPoint, path, {
          request,
          signal: cancellation.signal,
        });
        const written = decode(rowsWritten, new Uint8Array(await body.arrayBuffer()));
        cancellation.done();
        return { ...written, ...remarks };
      } catch (error) {
        throw cancellation.failure(error);
      }
    });
  }

  /** Deregisters from the server and closes the connections. */
  async close(): Promise<void> {
    const isListed = this.#timer !== undefined;
    clearInterval(this.#timer);
    this.#timer = undefined;
    if (isListed) await this.#hello(true).catch(() => undefined); // the listing expires anyway
    await this.#connections.close();
  }

  /**
   * Runs a request on the current dnode, and on the others in order after network errors. Without
   * `canRepeat`, a request that may have arrived is not resent: it fails, and the next request
   * starts with another dnode.
   */
  async #withFailover<T>(canRepeat: boolean, send: (endPoint: string) => Promise<T>): Promise<T> {
    for (const endPoint of this.#endPoints) {
      try {
        const result = await send(endPoint);
        this.#prefer(endPoint);
        return result;
      } catch (error) {
        const isLast = endPoint === this.#endPoints.at(-1);
        if (!(error instanceof NetworkError) || isLast) throw error;
        if (error.wasSent && !canRepeat) {
          this.#endPoints = [...this.#endPoints.filter((one) => one !== endPoint), endPoint];
          throw error;
        }
      }
    }
    throw malformed('a client without an end point');
  }

  #prefer(endPoint: string): void {
    if (this.#endPoints[0] === endPoint) return;
    this.#endPoints = [endPoint, ...this.#endPoints.filter((one) => one !== endPoint)];
  }

  async #hello(isLeaving: boolean): Promise<SqlWelcome> {
    return this.#withFailover(true, async (endPoint) => {
      const signal = AbortSignal.timeout(HELLO_DEADLINE_MS);
      const request = encode(sqlHello, { connection: this.#connection, isLeaving });
      try {
        const { body } = await this.#post(endPoint, SQL_HELLO_PATH, { request, signal });
        const welcome = decode(sqlWelcome, new Uint8Array(await body.arrayBuffer()));
        this.#endPoints = [...new Set([endPoint, ...welcome.endPoints])];
        return welcome;
      } catch (error) {
        throw error instanceof TaosError ? error : networkFailure(endPoint, error);
      }
    });
  }

  async #executeAt(
    endPoint: string,
    sql: Uint8Array,
    settings: SqlSettings,
  ): Promise<SqlCallResult> {
    const { db = this.#db, timezone = this.#options.timezone, signal } = settings;
    const cancellation = new RequestCancellation(endPoint, signal);
    const connection = this.#connection;
    const dialect = settings.dialect ?? this.#options.dialect;
    const request = encode(sqlRequest, {
      sql,
      db,
      timezone,
      connection,
      ...(dialect === undefined ? {} : { dialect }),
    });
    try {
      const { body, remarks } = await this.#post(endPoint, SQL_PATH, {
        request,
        signal: cancellation.signal,
      });
      const frames = framesOf(body);
      const first = await frames.next();
      if (first.done === true || first.value.kind !== FrameKind.head)
        throw malformed('response without a header');
      const head = decode(sqlHead, first.value.payload);
      if (head.kind === 'rows')
        return { ...head, ...remarks, batches: batchesOf(frames, cancellation) };
      await frames.next();
      cancellation.done();
      return { ...head, ...remarks };
    } catch (error) {
      throw cancellation.failure(error);
    }
  }

  /** Returns a successful response; throws the server's error otherwise. */
  async #post(
    endPoint: string,
    path: string,
    { request, signal }: { readonly request: Uint8Array; readonly signal: AbortSignal },
  ): Promise<{ readonly body: Body; readonly remarks: Remarks }> {
    const { user, password } = this.#options;
    const token = Buffer.from(`${user}:${password}`).toString('base64');
    const { statusCode, headers, body } = await this.#connections.request(endPoint, 'data', {
      path,
      method: 'POST',
      headers: { authorization: `Basic ${token}`, 'content-type': 'application/octet-stream' },
      body: request,
      signal,
    });
    if (statusCode === 200) return { body, remarks: remarksIn(headers) };
    throw errorOf(decode(failureShape, new Uint8Array(await body.arrayBuffer())));
  }
}

/** What the server says about a result in its headers. */
interface Remarks {
  readonly discarded?: number;
  readonly warning?: string;
}

function remarksIn(headers: Readonly<Record<string, unknown>>): Remarks {
  const warning = headers[WARNING_HEADER];
  if (typeof warning === 'string') return { warning: decodeURIComponent(warning) };
  const discarded = Number(headers[DISCARDED_HEADER] ?? 0);
  return discarded > 0 ? { discarded } : {};
}

/** Links one request to the caller's abort signal, and translates its failures. */
class RequestCancellation {
  readonly #endPoint: string;
  readonly #controller = new AbortController();
  readonly #outer: AbortSignal | undefined;
  readonly #onAbort = (): void => this.#controller.abort();

  constructor(endPoint: string, outer: AbortSignal | undefined) {
    this.#endPoint = endPoint;
    this.#outer = outer;
    if (outer?.aborted === true) this.#controller.abort();
    outer?.addEventListener('abort', this.#onAbort);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Called when the response is complete. */
  done(): void {
    this.#outer?.removeEventListener('abort', this.#onAbort);
  }

  /** Aborts the request, which makes the server cancel the statement. */
  cancel(): void {
    this.done();
    this.#controller.abort();
  }

  /** Returns the error to report for a failure. */
  failure(error: unknown): TaosError {
    const isAborted = this.#outer?.aborted === true;
    this.done();
    if (isAborted) return new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
    return error instanceof TaosError ? error : networkFailure(this.#endPoint, error);
  }
}

async function* batchesOf(
  frames: AsyncGenerator<Frame>,
  cancellation: RequestCancellation,
): AsyncGenerator<Batch> {
  let isComplete = false;
  try {
    for await (const { kind, payload } of frames) {
      if (kind === FrameKind.end) isComplete = true;
      else yield decodeBatch(payload);
    }
  } catch (error) {
    isComplete = error instanceof TaosError && !(error instanceof NetworkError);
    throw cancellation.failure(error);
  } finally {
    if (isComplete) cancellation.done();
    else cancellation.cancel();
  }
}
