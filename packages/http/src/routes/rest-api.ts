/**
 * TDengine's REST API: statements, logins, and the Grafana plugin of 2.1. `/restful` is `/rest`. As in 2.1.2, any method will do, and
 * further segments of a path are ignored.
 */
import {
  TDENGINE_2,
  CHANGE_HEADER,
  DISCARDED_HEADER,
  WARNING_HEADER,
  warningHeaderOf,
  ErrorCode,
  TaosError,
  loginAs,
  tokenOwner,
  describeUnexpected,
  type Logger,
  type TimeZone,
} from '@tdnode/common';
import { DefaultPasswordError, encodeToken } from '@tdnode/rpc';
import type { SqlResult, SqlService } from '@tdnode/coordinator';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest, RouteHandler } from 'fastify';
import { acceptsGzip } from '../requests/accept.ts';
import { isTdengine3Driver } from '../requests/drivers.ts';
import { asTaosError, commonHeaders, sendJson } from '../responses/responses.ts';
import type { AuthScheme, Authenticator } from '../auth/authentication.ts';
import { BufferPool } from '../results/buffer-pool.ts';
import { responseFormatOf, type FormatSettings } from '../responses/response-format.ts';
import { HEARTBEAT, runPanelQueries, readPanelQueries } from '../grafana/panel-queries.ts';
import {
  JSON_TYPE,
  affectedResponse,
  affectedResponse3,
  noticeResponse,
} from '../formats/json/envelope.ts';
import { rowFormatOf } from '../results/negotiation.ts';
import { argumentsOf, withSubpaths } from '../requests/request-url.ts';
import { restErrorHandler } from '../responses/error-handler.ts';
import type { RowFormat, RowsResult, TimeForm } from '../formats/row-format.ts';
import { RowStream } from '../results/row-stream.ts';
import { adapterParametersOf, rowLimitOf, sqlParametersOf } from '../requests/sql-parameters.ts';
import { refuseSubscribe } from '../requests/refuse-subscribe.ts';

/**
 * The URL to which TDengine's Grafana plug-in sends its queries. The plug-in ignores `truncated`,
 * and can be recognized only by this exact URL, without a database or parameters.
 */
const GRAFANA_URL = '/rest/sqlutc';

/** The size and format of responses. */
export interface ResultSettings extends FormatSettings {
  /** restfulRowLimit. */
  readonly rowLimit: number;
  /** restfulDriverRowLimit. Default: none. */
  readonly driverRowLimit?: number;
}

/** The settings of the API. */
export interface RestApiOptions {
  readonly service: SqlService;
  readonly logger: Logger;
  /** The time zone of printed timestamps, unless a request names another. */
  readonly zone: () => TimeZone;
  readonly results: () => ResultSettings;
  /** maxSQLLength, bytes. */
  readonly maxSqlLength: number;
  /** httpEnableRecordSql: statements go to the log. */
  readonly recordSql?: boolean;
  /** How long a client may go without reading its response. */
  readonly stallTimeoutMs?: number;
}

/** The default `stallTimeoutMs`, equal to the request timeout. */
export const STALL_TIMEOUT_MS = 120_000;
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'TRACE'];

/** The routes of the API, which keep nothing between requests but buffers. */
export class RestApi {
  readonly #options: RestApiOptions;
  readonly #authenticator: Authenticator;
  readonly #pool = new BufferPool();

  constructor(options: RestApiOptions, authenticator: Authenticator) {
    this.#options = options;
    this.#authenticator = authenticator;
  }

  readonly plugin: FastifyPluginAsync = async (app) => {
    app.setErrorHandler(restErrorHandler(this.#options.logger, this.#options.results));
    const route = (path: string, auth: AuthScheme, handler: RouteHandler): void => {
      for (const url of withSubpaths(path))
        app.route({ method: METHODS, url, config: { auth }, handler });
    };
    for (const base of ['/rest', '/restful']) {
      route(`${base}/sql`, 'rest', (request, reply) => this.#runSql(request, reply, 'local'));
      route(`${base}/sqlt`, 'rest', (request, reply) => this.#runSql(request, reply, 'epoch'));
      route(`${base}/sqlutc`, 'rest', (request, reply) => this.#runSql(request, reply, 'utc'));
      route(`${base}/login`, 'none', (request, reply) => this.#login(request, reply));
      route(base, 'none', (request) => this.#refuseUnknown(request));
    }
    route('/grafana/login', 'none', (request, reply) => this.#login(request, reply));
    route('/grafana/query', 'rest', (request, reply) => this.#queryPanels(request, reply));
    route('/grafana', 'rest', (_request, reply) => sendJson(reply, HEARTBEAT));
  };

  async #runSql(request: FastifyRequest, reply: FastifyReply, form: TimeForm): Promise<void> {
    const { service, results } = this.#options;
    const { responseFormat: choice, compatibility = TDENGINE_2 } = results();
    const { raw } = request;
    const db = raw.url === '/rest/sql' ? undefined : argumentsOf(request.path, 1)[0];
    const sql = await request.payload.read();
    this.#checkLength(sql);
    request.server.recordSql?.(request.user, sql);
    refuseSubscribe(sql);
    const responseFormat = responseFormatOf(raw, choice);
    const { dialect, zone } = sqlParametersOf(raw.url);
    const askedRows = rowLimitOf(raw.url);
    const isAdapter = responseFormat === 3 && compatibility.hasAdapterParameters;
    const { sessionZone, hasObjects } = isAdapter
      ? adapterParametersOf(raw.url)
      : { sessionZone: zone, hasObjects: false };
    const context = reply.sqlContext({ db, dialect, zone: sessionZone, responseFormat });
    const result = await service.execute(sql, context);
    if (result.kind === 'affected') sendAffected(reply.raw, result, responseFormat, hasObjects);
    else {
      const times = { form, zone: sessionZone ?? zone, serverZone: this.#options.zone() };
      const format = rowFormatOf(result, times, {
        accept: raw.headers.accept,
        responseFormat,
        hasObjects,
      });
      const isDriver =
        raw.url === GRAFANA_URL ||
        (responseFormat === 3 && (compatibility.assumesDrivers || isTdengine3Driver(raw)));
      const sending = this.#sendRows(reply, result, format, { isDriver, askedRows });
      if (sending !== undefined) await sending;
    }
    // The result went to the raw response, so no hook has run.
    reply.hijack();
    request.payload.release();
  }

  async #queryPanels(request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const { service, results } = this.#options;
    const queries = readPanelQueries(await request.payload.read());
    for (const { sql } of queries) request.server.recordSql?.(request.user, Buffer.from(sql));
    const context = reply.sqlContext(sqlParametersOf(request.url));
    sendJson(reply, await runPanelQueries(queries, service, context, results().rowLimit));
  }

  /** Authenticates first, so that a client without credentials cannot probe for paths. */
  #refuseUnknown({ raw }: FastifyRequest): never {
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
    { request, raw: response }: FastifyReply,
    result: RowsResult,
    format: RowFormat,
    { isDriver, askedRows }: { readonly isDriver: boolean; readonly askedRows: number },
  ): Promise<void> | undefined {
    const { rowLimit, driverRowLimit = Infinity } = this.#options.results();
    const jsonLimit = Math.min(askedRows, isDriver ? driverRowLimit : rowLimit);
    const { logger, stallTimeoutMs = STALL_TIMEOUT_MS } = this.#options;
    const stream = new RowStream(response, this.#pool, format, {
      // Only JSON is limited, because clients load it into memory, whereas they stream CSV and
      // Arrow.
      rowLimit: format.contentType === JSON_TYPE ? jsonLimit : Infinity,
      // Drivers ignore `truncated`, so they get an error instead of a silently shortened result.
      failsAtLimit: isDriver,
      gzip: acceptsGzip(request.headers['accept-encoding']),
      stallTimeoutMs,
    });
    return stream.send(result)?.catch((error: unknown) => {
      if (!stream.hasBegun) throw error;
      logger.error('HTP', `a response failed midway: ${describeUnexpected(error)}`);
      response.destroy();
    });
  }

  /** Checks the path's user and password, or the header's where the path has none, and returns a `Taosd` token. */
  async #login(request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const [user, password] = argumentsOf(request.path, 2);
    const login =
      user !== undefined && password !== undefined
        ? loginAs(user, password)
        : this.#authenticator.restLogin(request.raw);
    try {
      await this.#authenticator.admit(request.raw, login);
    } catch (error) {
      // The Grafana plugin expects 2.1.2's code for an unknown user. Here that code means only that
      // the user or the password is wrong.
      if (error instanceof DefaultPasswordError) throw error;
      const isRefused = asTaosError(error).code === ErrorCode.RPC_AUTH_FAILURE;
      throw isRefused && request.path.startsWith('/grafana')
        ? new TaosError(ErrorCode.MND_INVALID_USER)
        : error;
    }
    const isToken = tokenOwner(login.password) !== undefined;
    const token = isToken ? login.password : encodeToken(login.user, login.password);
    sendJson(reply, noticeResponse(token));
  }
}

function sendAffected(
  response: FastifyReply['raw'],
  { rows, columns, discarded, changeId, warning }: Extract<SqlResult, { kind: 'affected' }>,
  format: 2 | 3,
  hasObjects: boolean,
): void {
  const json =
    format === 3
      ? affectedResponse3(rows, warning, hasObjects)
      : affectedResponse(rows, columns, warning);
  const headers = commonHeaders.slice();
  headers.push('Content-Length', String(Buffer.byteLength(json)));
  if (discarded !== undefined) headers.push(DISCARDED_HEADER, String(discarded));
  if (changeId !== undefined) headers.push(CHANGE_HEADER, String(changeId));
  if (warning !== undefined) headers.push(WARNING_HEADER, warningHeaderOf(warning));
  response.writeHead(200, headers).end(json);
}
