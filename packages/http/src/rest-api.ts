/**
 * TDengine's REST API: statements, logins, and the Grafana plugin of 2.1. `/restful` is `/rest`. As in 2.1.2, any method will do, and
 * further segments of a path are ignored.
 */
import {
  DISCARDED_HEADER,
  ErrorCode,
  TaosError,
  loginAs,
  tokenOwner,
  type Logger,
  type TimeZone,
} from '@tdnode/common';
import { encodeToken } from '@tdnode/rpc';
import { applyTdengine3Names, recordedText, type SqlService } from '@tdnode/taosc';
import { asTaosError, sendError3, sendText } from './responses.ts';
import type { Authenticator } from './authentication.ts';
import { BufferPool } from './buffer-pool.ts';
import {
  isTdengine3Driver,
  responseFormatOf,
  type ResponseFormatChoice,
} from './response-format.ts';
import { HEARTBEAT, runPanelQueries, readPanelQueries } from './grafana/panel-queries.ts';
import { JSON_TYPE, affectedResponse, affectedResponse3, noticeResponse } from './json/envelope.ts';
import { rowFormatOf } from './negotiation.ts';
import { argumentsOf } from './path-arguments.ts';
import { describeError } from './responder.ts';
import type { RowFormat, RowsResult, TimeForm } from './row-format.ts';
import { RowStream } from './row-stream.ts';
import { sqlParametersOf } from './sql-parameters.ts';
import { refuseSubscribe } from './subscribe/refusal.ts';
import type { WebRequest } from './web-request.ts';
import type { WebRoute } from './web-route.ts';

/** The settings of the API. */
export interface RestApiOptions {
  readonly service: SqlService;
  readonly logger: Logger;
  /** The time zone of printed timestamps, unless a request names another. */
  readonly zone: () => TimeZone;
  /** restfulRowLimit. */
  readonly rowLimit: number;
  /** restfulDriverRowLimit. Default: none. */
  readonly driverRowLimit?: number;
  /** Every client of format 3 counts as a TDengine 3 driver, even if it is not recognized. */
  readonly assumesDrivers?: boolean;
  /** restfulDialect. Default: auto. */
  readonly responseFormat?: ResponseFormatChoice;
  /** maxSQLLength, bytes. */
  readonly maxSqlLength: number;
  /** httpEnableRecordSql: statements go to the log. */
  readonly recordSql?: boolean;
  /** How long a client may go without reading its response. */
  readonly stallTimeoutMs?: number;
}

/** The default `stallTimeoutMs`, equal to the request timeout. */
export const STALL_TIMEOUT_MS = 120_000;
/** Bytes of a statement that go to the log. */
export const MAX_RECORDED_BYTES = 4096;
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'TRACE'];

/** The routes of the API, which keep nothing between requests but buffers. */
export class RestApi {
  readonly routes: readonly WebRoute[];
  /** Serves every path that has no route, and CORS preflight requests. */
  readonly fallback: WebRoute;
  readonly #options: RestApiOptions;
  readonly #authenticator: Authenticator;
  readonly #pool = new BufferPool();

  constructor(options: RestApiOptions, authenticator: Authenticator) {
    this.#options = options;
    this.#authenticator = authenticator;
    const route = (
      bases: readonly string[],
      auth: WebRoute['auth'],
      handle: WebRoute['handle'],
    ): WebRoute => ({
      methods: METHODS,
      paths: bases.flatMap((base) => [base, `${base}/*`]),
      auth,
      handle,
      failure: (error, request) => this.#fail(error, request),
    });
    const rest = (rest: string): string[] => [`/rest${rest}`, `/restful${rest}`];
    const sql = (name: string, form: TimeForm): WebRoute => ({
      ...route(rest(name), 'rest', (request) => this.#runSql(request, form)),
    });
    this.routes = [
      sql('/sql', 'local'),
      sql('/sqlt', 'epoch'),
      sql('/sqlutc', 'utc'),
      route([...rest('/login'), '/grafana/login'], 'none', (request) => this.#login(request)),
      route(rest(''), 'none', async (request) => this.#refuseUnknown(request)),
      route(['/grafana/query'], 'rest', (request) => this.#queryPanels(request)),
      route(['/grafana'], 'rest', async ({ response }) => {
        sendText(response, 200, HEARTBEAT);
        return undefined;
      }),
    ];
    this.fallback = route([], 'none', async ({ method, response }) => {
      if (method !== 'OPTIONS') throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
      sendText(response, 200, noticeResponse('process options request success'));
      return undefined;
    });
  }

  async #runSql(request: WebRequest, form: TimeForm): Promise<undefined> {
    const { service, responseFormat: choice, recordSql, assumesDrivers = false } = this.#options;
    const { raw, response } = request;
    const db = raw.url === '/rest/sql' ? undefined : argumentsOf(request, 1)[0];
    const sql = await request.body();
    this.#checkLength(sql);
    if (recordSql === true) this.#record(request.user, sql);
    refuseSubscribe(sql);
    const { dialect, zone } = sqlParametersOf(raw.url);
    const context = request.context({ db, dialect, zone });
    const responseFormat = responseFormatOf(raw, choice);
    const executed = await service.execute(sql, context);
    const result = responseFormat === 3 ? applyTdengine3Names(executed) : executed;
    if (result.kind === 'affected') {
      const { rows, columns, discarded } = result;
      sendText(
        response,
        200,
        responseFormat === 3 ? affectedResponse3(rows) : affectedResponse(rows, columns),
        discarded === undefined ? [] : [DISCARDED_HEADER, String(discarded)],
      );
      return undefined;
    }
    const times = { form, zone, serverZone: this.#options.zone() };
    const format = rowFormatOf(result, times, { accept: raw.headers.accept, responseFormat });
    const sending = this.#sendRows(
      request,
      result,
      format instanceof Promise ? await format : format,
      responseFormat === 3 && (assumesDrivers || isTdengine3Driver(raw)),
    );
    if (sending !== undefined) await sending;
    return undefined;
  }

  async #queryPanels(request: WebRequest): Promise<undefined> {
    const { service, rowLimit } = this.#options;
    const queries = readPanelQueries(await request.body());
    sendText(
      request.response,
      200,
      await runPanelQueries(
        queries,
        service,
        request.context(sqlParametersOf(request.raw.url)),
        rowLimit,
      ),
    );
    return undefined;
  }

  /** Authenticates first, so that a client without credentials cannot probe for paths. */
  #refuseUnknown({ raw }: WebRequest): never {
    this.#authenticator.restLogin(raw);
    throw new TaosError(ErrorCode.HTTP_INVALID_URL);
  }

  #checkLength(sql: Buffer): void {
    const { maxSqlLength } = this.#options;
    if (sql.length === 0) throw new TaosError(ErrorCode.HTTP_NO_SQL_INPUT);
    if (sql.length <= maxSqlLength) return;
    const detail = `${sql.length} bytes, maxSQLLength is ${maxSqlLength}`;
    throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
  }

  #sendRows(
    { raw, response }: WebRequest,
    result: RowsResult,
    format: RowFormat,
    isDriver: boolean,
  ): Promise<void> | undefined {
    const { rowLimit, driverRowLimit = Infinity } = this.#options;
    const jsonLimit = isDriver ? driverRowLimit : rowLimit;
    const { logger, stallTimeoutMs = STALL_TIMEOUT_MS } = this.#options;
    const stream = new RowStream(response, this.#pool, format, {
      // Clients stream CSV and Arrow, whereas they load JSON into memory.
      rowLimit: format.contentType === JSON_TYPE ? jsonLimit : Infinity,
      // No driver reads the mark of a truncated result.
      failsAtLimit: isDriver,
      gzip: wantsGzip(raw.headers['accept-encoding']),
      stallTimeoutMs,
    });
    return stream.send(result)?.catch((error: unknown) => {
      if (!stream.hasBegun) throw error;
      logger.error('HTP', `a response failed midway: ${describeError(error)}`);
      response.destroy();
    });
  }

  /** Checks the path's user and password, or the header's where the path has none, and returns a `Taosd` token. */
  async #login(request: WebRequest): Promise<undefined> {
    const [user, password] = argumentsOf(request, 2);
    const login =
      user !== undefined && password !== undefined
        ? loginAs(user, password)
        : this.#authenticator.restLogin(request.raw);
    try {
      await this.#authenticator.admit(request.raw, login);
    } catch (error) {
      // The plugin expects 2.1.2's code for an unknown user; here it says only that one of the two is wrong.
      const isRefused = asTaosError(error).code === ErrorCode.RPC_AUTH_FAILURE;
      throw isRefused && request.path.startsWith('/grafana')
        ? new TaosError(ErrorCode.MND_INVALID_USER)
        : error;
    }
    const isToken = tokenOwner(login.password) !== undefined;
    sendText(
      request.response,
      200,
      noticeResponse(isToken ? login.password : encodeToken(login.user, login.password)),
    );
    return undefined;
  }

  /**
   * Sends the error if the client expects the TDengine 3 format; otherwise leaves it to the default
   * handling.
   */
  #fail(error: unknown, { raw, response }: WebRequest): undefined {
    if (responseFormatOf(raw, this.#options.responseFormat) === 3)
      sendError3(response, asTaosError(error));
    return undefined;
  }

  #record(user: string, sql: Buffer): void {
    const text = recordedText(sql, MAX_RECORDED_BYTES);
    this.#options.logger.info('HTP', `user:${user} sql:${text}`);
  }
}

/** Whether `Accept-Encoding` names gzip and does not refuse it. */
function wantsGzip(header: string | string[] | undefined): boolean {
  if (header === undefined) return false;
  return /(^|,)\s*(gzip|\*)\s*(;\s*q=(?!0(\.0*)?\s*(,|$))|,|$)/iu.test(String(header));
}
