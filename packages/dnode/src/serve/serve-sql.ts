import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { decode, encode, type TypeOf } from '@tdnode/codec';
import {
  CHANGE_HEADER,
  DIALECT_HEADER,
  DISCARDED_HEADER,
  DRIVER_HEADER,
  ErrorCode,
  MISSING_HISTORY_HEADER,
  TaosError,
  WARNING_HEADER,
  dialectName,
  encodeBatch,
  parseMissingHistory,
  warningHeaderOf,
  type Batch,
  type Intake,
  type MissingHistory,
  type SqlDialect,
} from '@tdnode/common';
import {
  CHILDREN_ONLY_HEADER,
  MAX_ROW_WRITE_BYTES,
  MAX_SQL_REQUEST_BYTES,
  REFUSED_ROWS_HEADER,
  REFUSES_EXPIRED_HEADER,
  ROW_IMPORT_PATH,
  ROW_OVERWRITE_PATH,
  ROW_WRITE_PATH,
  SQL_BOUND_PATH,
  SQL_HELLO_PATH,
  SQL_PATH,
  boundSqlRequest,
  failureOf,
  failureShape,
  rowImport,
  rowWrite,
  rowsImported,
  rowsWritten,
  rowsWrittenWithList,
  sqlHead,
  sqlHello,
  sqlRequest,
  sqlWelcome,
  type BoundValues,
  type LoginClient,
  type RowImport,
  type RowWrite,
  type RowsWritten,
  type SqlCallResult,
  type SqlCaller,
  type SqlConnection,
  type SqlHead,
  type SqlWelcome,
} from '@tdnode/contracts';
import {
  addressOf,
  isDefaultLogin,
  loginOf,
  type LoginSource,
  readAuthorization,
  sendStream,
  watchLogin,
  withClientBody,
  type Login,
  type RpcServer,
} from '@tdnode/rpc';

/** The coordinator, as the SQL endpoint uses it. */
export interface SqlBackend extends Intake {
  execute(
    sql: Uint8Array,
    context: SqlCaller & {
      readonly password: string;
      readonly pathDb: string | undefined;
      readonly timezone?: string;
      readonly dialect: SqlDialect | undefined;
      readonly isDriver: boolean;
      readonly missingHistory: MissingHistory | undefined;
      readonly signal: AbortSignal | undefined;
    },
    values?: BoundValues,
  ): Promise<SqlCallResult>;
  writeRows(
    write: RowWrite,
    context: { readonly user: string; readonly signal: AbortSignal },
  ): Promise<RowsWritten>;
  /** Throws TaosError on a wrong password. */
  authenticate(user: string, password: string, client: LoginClient): Promise<unknown>;
  /** Rejects if this client may not use root's default password. */
  admitDefaultPassword(source: LoginSource): Promise<void> | undefined;
  /** The user's dialect, or else the server's. */
  dialectOf(request: {
    readonly user: string;
    readonly dialect: undefined;
    readonly isDriver: boolean;
  }): Promise<SqlDialect>;
  /** Lists the caller in `show connections`. */
  greet(caller: SqlCaller): SqlWelcome;
  /** Called when the caller closes its connection. */
  leave(caller: SqlCaller): void;
}

/** One request. Each port has its own ways to check a login and to receive a body. */
interface SqlCall {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly service: SqlBackend;
  /** Resolves with the verified login. */
  readonly logIn: () => Promise<Login>;
  /** The body is valid until `use` has finished. */
  readonly withBody: <T>(
    limits: { readonly user: string; readonly maxBytes: number },
    use: (body: Uint8Array) => T | Promise<T>,
  ) => Promise<T>;
  /** Whether the whole body has arrived, so that the connection can serve another request. */
  readonly isReceived: () => boolean;
  /** Logs a statement, without its bound values. Undefined if the port logs none. */
  readonly recordSql?: ((user: string, sql: Uint8Array) => void) | undefined;
}

type SqlHandler = (call: SqlCall) => Promise<void>;

/** The handlers of `SqlClient`'s requests, by path. They send their failures, and never reject. */
export const SQL_CALLS: ReadonlyMap<string, SqlHandler> = new Map([
  [SQL_PATH, guarded((call) => serveSql(call, (body) => ({ request: decode(sqlRequest, body) })))],
  [SQL_BOUND_PATH, guarded((call) => serveSql(call, (body) => decode(boundSqlRequest, body)))],
  [ROW_WRITE_PATH, guarded((call) => serveWrite(call, undefined))],
  [ROW_OVERWRITE_PATH, guarded((call) => serveWrite(call, 'overwrite'))],
  [ROW_IMPORT_PATH, guarded(serveImport)],
  [SQL_HELLO_PATH, guarded(serveHello)],
]);

/**
 * Serves them on serverPort, for the taos shell and the tools. Requests use HTTP Basic
 * authentication, and the password is checked before the body is read.
 */
export function serveSqlClients(server: RpcServer, service: SqlBackend): void {
  for (const [path, serve] of SQL_CALLS)
    server.handleRaw(path, (request, response) =>
      serve({
        request,
        response,
        service,
        async logIn() {
          const login = credentials(request);
          await service.authenticate(login.user, login.password, loginOf(request));
          if (isDefaultLogin(login.user, login.password))
            await service.admitDefaultPassword(request);
          return login;
        },
        withBody: (limits, use) => withClientBody(request, { ...limits, intake: service }, use),
        isReceived: () => request.complete,
      }),
    );
}

async function serveSql(
  { request, response, service, logIn, withBody, recordSql }: SqlCall,
  read: (body: Uint8Array) => { request: TypeOf<typeof sqlRequest>; values?: BoundValues },
): Promise<void> {
  const gone = abortOnClose(response);
  const { user, password } = await logIn();
  const authenticate = (): Promise<unknown> =>
    service.authenticate(user, password, loginOf(request));
  const answer = await withBody({ user, maxBytes: MAX_SQL_REQUEST_BYTES }, (body) => {
    const { request: statement, values } = read(body);
    const { sql, db, timezone, connection, dialect } = statement;
    recordSql?.(user, sql);
    const chosen = request.headers[MISSING_HISTORY_HEADER];
    return service.execute(
      sql,
      {
        ...callerOf(request, user, connection),
        password,
        pathDb: db,
        dialect,
        isDriver: isFromDriver(request),
        missingHistory: typeof chosen === 'string' ? parseMissingHistory(chosen) : undefined,
        ...(timezone === undefined ? {} : { timezone }),
        signal: gone.signal,
      },
      values,
    );
  });
  if (response.destroyed) return;
  response.writeHead(200, headersOf(answer));
  await sendResult(
    response,
    answer.kind === 'affected'
      ? answer
      : { ...answer, batches: whileLoggedIn(answer.batches, authenticate, gone) },
  );
}

/**
 * Yields `batches` until the login becomes invalid, then aborts the statement through `stop`.
 * Without this, a `subscribe` would outlive a revoked login.
 */
async function* whileLoggedIn(
  batches: AsyncIterable<Batch> | Iterable<Batch>,
  authenticate: () => Promise<unknown>,
  stop: AbortController,
): AsyncGenerator<Batch> {
  let refusal: TaosError | undefined;
  const stopWatching = watchLogin(authenticate, (error) => {
    refusal = error;
    stop.abort();
  });
  try {
    yield* batches;
  } catch (error) {
    throw refusal ?? error;
  } finally {
    stopWatching();
  }
}

function abortOnClose(response: ServerResponse): AbortController {
  const gone = new AbortController();
  if (response.destroyed) gone.abort();
  else response.once('close', () => gone.abort());
  return gone;
}

async function serveWrite(
  { request, response, service, logIn, withBody }: SqlCall,
  rule: RowWrite['rule'],
): Promise<void> {
  const gone = abortOnClose(response);
  const { user } = await logIn();
  const isChildrenOnly = request.headers[CHILDREN_ONLY_HEADER] === '1';
  const listsRefused = request.headers[REFUSED_ROWS_HEADER] === '1';
  const refusesExpired = request.headers[REFUSES_EXPIRED_HEADER] === '1';
  const written = await withBody({ user, maxBytes: MAX_ROW_WRITE_BYTES }, (body) => {
    const write = decode(rowWrite, body);
    // taosdump creates tables in writes without rows, and must restore whatever names a dump has.
    const checksNewNames = write.sets.some(({ batch }) => batch.rows > 0);
    return service.writeRows(
      {
        ...write,
        rule,
        isChildrenOnly,
        listsRefused,
        refusesExpired,
        checksNewNames,
        countsDiscarded: true,
      },
      { user, signal: gone.signal },
    );
  });
  const { refusedRows } = written;
  if (refusedRows !== undefined) response.setHeader(REFUSED_ROWS_HEADER, '1');
  const body =
    refusedRows === undefined
      ? encode(rowsWritten, written)
      : encode(rowsWrittenWithList, { written, refusedRows });
  response.writeHead(200, { ...headersOf(written), 'content-length': body.length });
  response.end(body);
}

async function serveImport({ response, service, logIn, withBody }: SqlCall): Promise<void> {
  const gone = abortOnClose(response);
  const { user } = await logIn();
  const { imported, warning } = await withBody({ user, maxBytes: MAX_ROW_WRITE_BYTES }, (body) =>
    service.writeRows(writeOf(decode(rowImport, body)), { user, signal: gone.signal }),
  );
  const body = encode(rowsImported, { ...imported!, ...(warning !== undefined && { warning }) });
  response.writeHead(200, { ...BINARY, 'content-length': body.length });
  response.end(body);
}

function writeOf({ set, rule, isByTags, omitted }: RowImport): RowWrite {
  const hasOmitted = omitted.some(({ length }) => length > 0);
  const isOmitted = (column: number, row: number): boolean => omitted[column]?.[row] === 1;
  return {
    sets: [{ ...set, isByTags, ...(hasOmitted && { isOmitted }) }],
    rule,
    isPartial: true,
    isImport: true,
    refusesExpired: true,
    isChildrenOnly: true,
    checksNewNames: true,
    countsDiscarded: true,
  };
}

function headersOf({
  discarded,
  changeId,
  warning,
}: {
  readonly discarded?: number;
  readonly changeId?: number;
  readonly warning?: string;
}): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = { ...BINARY };
  if (warning !== undefined) headers[WARNING_HEADER] = warningHeaderOf(warning);
  if (discarded !== undefined) headers[DISCARDED_HEADER] = discarded;
  if (changeId !== undefined) headers[CHANGE_HEADER] = changeId;
  return headers;
}

async function serveHello({ request, response, service, logIn, withBody }: SqlCall): Promise<void> {
  const { user } = await logIn();
  const limits = { user, maxBytes: MAX_SQL_REQUEST_BYTES };
  const { connection, isLeaving } = await withBody(limits, (body) => decode(sqlHello, body));
  const caller = callerOf(request, user, connection);
  const welcome = service.greet(caller);
  if (isLeaving) service.leave(caller);
  const answer = encode(sqlWelcome, welcome);
  const isDriver = isFromDriver(request);
  const dialect = dialectName(await service.dialectOf({ user, dialect: undefined, isDriver }));
  response.writeHead(200, {
    ...BINARY,
    [DIALECT_HEADER]: dialect,
    'content-length': answer.length,
  });
  response.end(answer);
}

const BINARY = { 'content-type': 'application/octet-stream' };

/** Turns a handler's exception into a failure response. */
function guarded(serve: SqlHandler): SqlHandler {
  return (call) => serve(call).catch((error: unknown) => fail(call, error));
}

function callerOf(
  request: IncomingMessage,
  user: string,
  connection: SqlConnection | undefined,
): SqlCaller {
  const clientAddress = addressOf(request);
  return { user, clientAddress, ...(connection === undefined ? {} : { connection }) };
}

function isFromDriver({ headers }: IncomingMessage): boolean {
  return headers[DRIVER_HEADER] === '1';
}

function credentials(request: IncomingMessage): Login {
  const authorization = readAuthorization(request.headers.authorization ?? '');
  if (request.method !== 'POST' || authorization.scheme !== 'basic' || !authorization.login)
    throw new TaosError(ErrorCode.RPC_AUTH_REQUIRED);
  return authorization.login;
}

async function sendResult(response: ServerResponse, answer: SqlCallResult): Promise<void> {
  if (answer.kind === 'affected') {
    await sendStream(response, streamOf([]), { head: encode(sqlHead, answer) });
    return;
  }
  const { kind, columns, precision, batches } = answer;
  const head: SqlHead = { kind, columns, precision };
  await sendStream(response, streamOf(batches), { head: encode(sqlHead, head) });
}

/** Encodes batches as a cancellable stream. Leaving the loop early also ends the producer. */
function streamOf(
  batches: AsyncIterable<Batch> | Iterable<Batch>,
): AsyncIterable<Uint8Array> & { cancel(): void } {
  let isCancelled = false;
  return {
    async *[Symbol.asyncIterator]() {
      for await (const batch of batches) {
        if (isCancelled) return;
        yield encodeBatch(batch);
      }
    },
    cancel() {
      isCancelled = true; // the request's signal interrupts a pending batch
    },
  };
}

function fail({ request, response, isReceived }: SqlCall, error: unknown): void {
  if (response.headersSent || response.destroyed) {
    response.destroy();
    return;
  }
  const body = encode(failureShape, failureOf(error));
  const isUnknown =
    error instanceof TaosError &&
    (error.code === ErrorCode.RPC_AUTH_REQUIRED || error.code === ErrorCode.RPC_AUTH_FAILURE);
  if (!isReceived()) {
    response.setHeader('connection', 'close');
    response.once('finish', () => request.destroy());
  }
  response.writeHead(isUnknown ? 401 : 422, { ...BINARY, 'content-length': body.length });
  response.end(body);
}
