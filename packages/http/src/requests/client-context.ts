import type { ServerResponse } from 'node:http';
import {
  StopController,
  type MissingHistory,
  type SqlDialect,
  type StopSignal,
  type TimeZone,
} from '@tdnode/common';
import { hostOf, type Login } from '@tdnode/rpc';
import type { RequestContext } from '@tdnode/coordinator';
import { isFromDriver } from './drivers.ts';
import { missingHistoryOf, timeoutOf } from './sql-parameters.ts';

/** Settings that affect how a request's statements are interpreted. */
export interface StatementSettings<Dialect extends SqlDialect | undefined> {
  /** The database of unqualified names. */
  readonly db?: string | undefined;
  /** See `RequestContext.dialect`. */
  readonly dialect: Dialect;
  /** Default: the server's time zone. */
  readonly zone?: TimeZone | undefined;
  /** See `RequestContext.responseFormat`. */
  readonly responseFormat?: RequestContext['responseFormat'];
}

/**
 * The context of one HTTP request. The abort signal and the peer address are costly, so they are
 * computed on demand.
 */
export class ClientContext<Dialect extends SqlDialect | undefined> implements RequestContext {
  readonly user: string;
  readonly password: string;
  readonly pathDb: string | undefined;
  readonly dialect: Dialect;
  readonly timezone: string | undefined;
  readonly missingHistory: MissingHistory | undefined;
  readonly isStateless: boolean;
  readonly isDriver: boolean;
  readonly responseFormat: RequestContext['responseFormat'];
  readonly #response: ServerResponse;
  #stop: StopController | undefined;

  constructor(
    credentials: Login,
    { db, dialect, zone, responseFormat }: StatementSettings<Dialect>,
    response: ServerResponse,
  ) {
    this.user = credentials.user;
    this.password = credentials.password;
    this.pathDb = db;
    this.dialect = dialect;
    this.timezone = zone?.name;
    this.missingHistory = missingHistoryOf(response.req.url);
    this.isStateless = response.req.headers['x-taos-stateless'] === '1';
    this.isDriver = isFromDriver(response.req);
    this.responseFormat = responseFormat;
    this.#response = response;
  }

  /** Aborted if the client disconnects before the response is complete. */
  get signal(): StopSignal {
    if (this.#stop !== undefined) return this.#stop;
    const stop = new StopController();
    const response = this.#response;
    const gone = (): void => {
      if (!response.writableFinished) stop.abort(new Error('the client disconnected'));
    };
    if (response.destroyed) gone();
    else response.on('close', gone);
    return (this.#stop = stop);
  }

  get timeoutSeconds(): number | undefined {
    return timeoutOf(this.#response.req.url);
  }

  get socket(): object {
    return this.#response.req.socket;
  }

  get clientAddress(): string {
    return hostOf(this.#response.req.socket);
  }
}
