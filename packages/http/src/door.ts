/**
 * One request from its URL to its answer: the only implementation of the REST door's behaviour, whether a
 * request came past the framework (statements) or through it (everything else).
 *
 * Order: URL, Authorization, password, body (a short one at the same time), unpacking, limits, statement. The body of a
 * client that is not known is never unpacked nor parsed.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Logger, TimeZone } from '@tdnode/common';
import { ErrorCode, TaosError, loginAs, tokenOwner } from '@tdnode/common';
import { loginOf } from '@tdnode/rpc';
import { ThirdGeneration, isForeignForm, recordedText, type SqlService } from '@tdnode/taosc';
import { asTaosError, sendError, sendError3, sendText } from './answer.ts';
import { discardBody, readBody, unpackBody } from './body.ts';
import { BufferPool } from './buffer-pool.ts';
import { ClientContext } from './client-context.ts';
import type { Credentials } from './credentials.ts';
import { CredentialReader } from './credentials.ts';
import { refuseDefaultPassword } from './default-password.ts';
import { dialectOf, type Dialect, type DialectChoice } from './dialect.ts';
import { HEARTBEAT, answerPanelQueries, readPanelQueries } from './grafana/panel-queries.ts';
import { affectedAnswer, affectedAnswer3, noticeAnswer } from './json/envelope.ts';
import { formatOf } from './negotiation.ts';
import type { RowsResult } from './row-format.ts';
import { RowStream } from './row-stream.ts';
import { encodeToken } from './taosd-token.ts';
import type { Target } from './target.ts';
import { parseTarget } from './target.ts';

/** What the door needs to know. */
export interface DoorOptions {
  readonly service: SqlService;
  readonly logger: Logger;
  /** Of printed times. */
  readonly zone: TimeZone;
  /** restfulRowLimit. */
  readonly rowLimit: number;
  /** restfulDialect; left out: auto. */
  readonly dialect?: DialectChoice;
  /** maxSQLLength, bytes. */
  readonly maxSqlLength: number;
  /** httpEnableRecordSql: statements go to the log. */
  readonly recordSql?: boolean;
  /** restDefaultPassword; false: root's first password counts on this host only. Left out: it counts everywhere. */
  readonly takesDefaultPassword?: boolean;
  /** How long a client may take nothing of its answer, ms. */
  readonly stallTimeoutMs?: number;
}

/** As long as a whole request may take to arrive. */
const STALL_TIMEOUT_MS = 120_000;

/** Most bytes that are taken from a client before its password is known to be right. */
const STRANGERS_BYTES = 64 * 1024;

/** Bytes of a statement that go to the log. */
const MAX_RECORDED_BYTES = 4096;

type SqlTarget = Extract<Target, { kind: 'sql' }>;

/** Answers requests; keeps nothing between them but caches. */
export class Door {
  readonly #options: DoorOptions;
  readonly #credentials = new CredentialReader();
  readonly #pool = new BufferPool();
  #url = '/';
  #target = parseTarget('/');
  /** The service as clients of TDengine 3 expect it. */
  readonly #third: SqlService;

  constructor(options: DoorOptions) {
    this.#options = options;
    this.#third = new ThirdGeneration(options.service);
  }

  /** Answers one request, whatever happens; never rejects. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      if (request.method === 'OPTIONS') {
        sendText(response, 200, noticeAnswer('process options request success'));
        return;
      }
      const target = this.#targetOf(request.url ?? '/');
      if (target.kind === 'sql') await this.#runSql(request, response, target);
      else if (target.kind === 'login') await this.#login(request, response, target);
      else if (target.kind === 'panels') await this.#answerPanels(request, response, target);
      else {
        // A stranger is not told which paths there are.
        if (target.code === ErrorCode.HTTP_INVALID_URL)
          this.#credentials.read(request.headers.authorization);
        throw new TaosError(target.code);
      }
    } catch (error) {
      this.#fail(request, response, error);
    }
  }

  /** Clients ask by one URL. */
  #targetOf(url: string): Target {
    if (url !== this.#url) {
      this.#target = parseTarget(url);
      this.#url = url;
    }
    return this.#target;
  }

  async #runSql(
    request: IncomingMessage,
    response: ServerResponse,
    target: SqlTarget,
  ): Promise<void> {
    const { service } = this.#options;
    const who = this.#whoAsks(request);
    const isKnown = service.isKnown?.(who.user, who.password) === true;
    const body = await (isKnown ? readBody(request) : this.#readStrangersBody(request, who));
    const unpacked = unpackBody(request, body);
    const sql = unpacked instanceof Promise ? await unpacked : unpacked;
    this.#checkLength(sql);
    if (this.#options.recordSql === true) this.#record(who, sql);
    const dialect = this.#dialectOf(request);
    const context = new ClientContext(who, target.db, response);
    const result = await (dialect === 3 ? this.#third : service).execute(sql, context);
    if (result.kind === 'rows') await this.#sendRows(request, response, target, result);
    else if (dialect === 3) sendText(response, 200, affectedAnswer3(result.rows));
    else sendText(response, 200, affectedAnswer(result.rows, result.columns));
  }

  /** The Grafana plug-in of TDengine 2.1: queries of a panel, or whether anybody is here. */
  async #answerPanels(
    request: IncomingMessage,
    response: ServerResponse,
    { isQuery }: Extract<Target, { kind: 'panels' }>,
  ): Promise<void> {
    const { service, rowLimit } = this.#options;
    const who = this.#whoAsks(request);
    await this.admit(request, who);
    if (!isQuery) {
      discardBody(request);
      sendText(response, 200, HEARTBEAT);
      return;
    }
    const queries = readPanelQueries(await unpackBody(request, await readBody(request)));
    const context = new ClientContext(who, undefined, response);
    sendText(response, 200, await answerPanelQueries(queries, service, context, rowLimit));
  }

  #dialectOf(request: IncomingMessage): Dialect {
    return dialectOf(request, this.#options.dialect);
  }

  /** A long body, or one of unknown length, waits with the client until its password is found right. */
  async #readStrangersBody(request: IncomingMessage, who: Credentials): Promise<Buffer> {
    const login = this.#logIn(request, who);
    const length = Number(request.headers['content-length'] ?? Infinity);
    if (length > STRANGERS_BYTES) {
      await login;
      return readBody(request);
    }
    const [body] = await Promise.all([readBody(request), login]);
    return body;
  }

  async #logIn(request: IncomingMessage, { user, password }: Credentials): Promise<void> {
    await this.#options.service.authenticate(user, password, loginOf(request));
  }

  /** Lets in whoever names a user and his password, by whatever protocol; throws TaosError. */
  async admit(request: IncomingMessage, who: Credentials): Promise<void> {
    this.#admitted(request, who);
    if (this.#options.service.isKnown?.(who.user, who.password) === true) return;
    await this.#logIn(request, who);
  }

  /** The user whose credentials the request has, for pages that are no statements; throws TaosError. */
  async authenticate(request: IncomingMessage): Promise<string> {
    const who = this.#whoAsks(request);
    await this.admit(request, who);
    return who.user;
  }

  #whoAsks(request: IncomingMessage): Credentials {
    return this.#admitted(request, this.#credentials.read(request.headers.authorization));
  }

  #admitted(request: IncomingMessage, who: Credentials): Credentials {
    if (isForeignForm(request.headers)) throw foreignForm(request);
    if (this.#options.takesDefaultPassword === false) refuseDefaultPassword(request, who);
    return who;
  }

  #checkLength(sql: Buffer): void {
    const { maxSqlLength } = this.#options;
    if (sql.length === 0) throw new TaosError(ErrorCode.HTTP_NO_SQL_INPUT);
    if (sql.length <= maxSqlLength) return;
    const detail = `${sql.length} bytes, maxSQLLength is ${maxSqlLength}`;
    throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
  }

  async #sendRows(
    request: IncomingMessage,
    response: ServerResponse,
    target: SqlTarget,
    result: RowsResult,
  ): Promise<void> {
    const { zone, rowLimit, stallTimeoutMs = STALL_TIMEOUT_MS } = this.#options;
    const gzip = wantsGzip(request.headers['accept-encoding']);
    const times = { form: target.form, zone };
    const wanted = { accept: request.headers.accept, dialect: this.#dialectOf(request) };
    const { format, isWhole } = await formatOf(result, times, wanted);
    const how = { rowLimit: isWhole ? Infinity : rowLimit, gzip, stallTimeoutMs };
    const stream = new RowStream(response, this.#pool, how);
    try {
      await stream.send(result, format);
    } catch (error) {
      if (!stream.hasBegun) throw error;
      this.#options.logger.error('HTP', `a response failed midway: ${describe(error)}`);
      response.destroy();
    }
  }

  /** The path's user and password, or the header's where the path has none. */
  async #login(
    request: IncomingMessage,
    response: ServerResponse,
    { user, password, forPanels }: Extract<Target, { kind: 'login' }>,
  ): Promise<void> {
    discardBody(request);
    const who =
      user !== undefined && password !== undefined
        ? this.#admitted(request, loginAs(user, password))
        : this.#whoAsks(request);
    try {
      await this.#logIn(request, who);
    } catch (error) {
      // 2.1.2's code for an unknown user; here it says no more than that one of the two is wrong.
      const isRefused = asTaosError(error).code === ErrorCode.RPC_AUTH_FAILURE;
      throw forPanels === true && isRefused ? new TaosError(ErrorCode.MND_INVALID_USER) : error;
    }
    const isToken = tokenOwner(who.password) !== undefined;
    const answer = isToken ? who.password : encodeToken(who.user, who.password);
    sendText(response, 200, noticeAnswer(answer));
  }

  #fail(request: IncomingMessage, response: ServerResponse, thrown: unknown): void {
    discardBody(request);
    const error = asTaosError(thrown);
    if (error.code === ErrorCode.RPC_APP_ERROR && !request.destroyed) {
      this.#options.logger.error('HTP', `a request failed unexpectedly: ${describe(thrown)}`);
    }
    if (response.headersSent) response.destroy();
    else if (response.destroyed) return;
    else if (this.#dialectOf(request) === 3) sendError3(response, error);
    else sendError(response, error);
  }

  #record(who: Credentials, sql: Buffer): void {
    const text = recordedText(sql, MAX_RECORDED_BYTES);
    this.#options.logger.info('HTP', `user:${who.user} sql:${text}`);
  }
}

function foreignForm({ headers }: IncomingMessage): TaosError {
  const detail = `cross-site request from ${headers.origin ?? 'another site'} with a password supplied by the browser`;
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail });
}

/** Whether `Accept-Encoding` names gzip and does not refuse it. */
function wantsGzip(header: string | string[] | undefined): boolean {
  if (header === undefined) return false;
  return /(^|,)\s*(gzip|\*)\s*(;\s*q=(?!0(\.0*)?\s*(,|$))|,|$)/iu.test(String(header));
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
