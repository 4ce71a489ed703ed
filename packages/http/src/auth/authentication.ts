/** Authentication of HTTP requests. Every request passes this check before its handler runs. */
import type { IncomingMessage } from 'node:http';
import {
  BoundedCache,
  ErrorCode,
  PASSWORD_BYTES_MAX,
  TaosError,
  assert,
  loginAs,
  tokenOwner,
} from '@tdnode/common';
import type { LoginClient } from '@tdnode/contracts';
import {
  isDefaultLogin,
  loginOf,
  readAuthorization,
  type Authorization,
  type Login,
} from '@tdnode/rpc';
import type { SqlService } from '@tdnode/coordinator';
import type { FastifyInstance, FastifyRequest, onRequestHookHandler } from 'fastify';
import { isCrossSiteForm } from './browser.ts';
import { isLocal } from './local-client.ts';

/**
 * - `rest`: the `Authorization` header as TDengine 2.1 takes it, with that version's error codes.
 * - `restOrUrl`: as `rest`, but without that header the URL's `u` and `p`, because a browser's `EventSource` cannot set headers.
 * - `protocol`: that header in any form, or else the URL's `u` and `p`, as clients of other databases send them.
 * - `inflow`: as `protocol`, but also a token that is limited to an inflow. The handler must enforce its limits.
 * - `status`: as `rest`, but checked by `checkStatusLogin`.
 * - `remote`: as `status`, but a client on this host needs none.
 */
export type AuthScheme =
  | 'none'
  | 'rest'
  | 'restOrUrl'
  | 'protocol'
  | 'inflow'
  | 'status'
  | 'remote';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** How the client is authenticated. An application does not start if a route lacks it. */
    readonly auth?: AuthScheme;
  }
}

/** Dependencies and settings of `Authenticator`. */
export interface AuthOptions {
  readonly service: Pick<SqlService, 'authenticate' | 'isKnown' | 'admitDefaultPassword'>;
  /** Takes the place of `service` for the routes that must work without an mnode leader. */
  readonly checkStatusLogin?: (login: Login, client: LoginClient) => Promise<void>;
}

/** Thrown when a request of the `protocol` scheme carries no credentials. */
export class MissingLoginError extends TaosError {
  constructor() {
    super(ErrorCode.RPC_AUTH_FAILURE);
  }
}

/** Bytes of the longest user name. */
const MAX_NAME_BYTES = 23;
/** Capacity of the cache of parsed headers, which is cleared when full. */
const MAX_CACHED_HEADERS = 1000;
/** Maximum bytes read from a client before its password is verified. */
const UNAUTHENTICATED_BYTES = 64 * 1024;
/** With another scheme, such as a proxy's, the `protocol` scheme looks at the URL. */
const PROTOCOL_SCHEMES: ReadonlySet<string> = new Set(['basic', 'token', 'bearer']);

interface Header extends Authorization {
  /** The error with which 2.1.2 rejects it; 0 if none. */
  readonly restCode: number;
}

/** Gives each route, as its first hook, the check that its `config.auth` names. */
export function requireLogins(app: FastifyInstance, authenticator: Authenticator): void {
  app.addHook('onRoute', (route) => {
    const scheme = route.config?.auth;
    assert(scheme !== undefined, `the route ${route.url} has no config.auth`);
    const checkLogin: onRequestHookHandler = (request, _reply, done) => {
      const checking = authenticator.authenticate(scheme, request);
      // Most passwords are already verified, and their requests need no promise.
      if (checking === undefined) done();
      return checking;
    };
    route.onRequest = [checkLogin, route.onRequest ?? []].flat();
  });
}

/** Verifies logins, and caches parsed `Authorization` headers. */
export class Authenticator {
  readonly #options: AuthOptions;
  readonly #headers = new BoundedCache<string, Header>(MAX_CACHED_HEADERS);

  constructor(options: AuthOptions) {
    this.#options = options;
  }

  /**
   * Sets `request.login` as the scheme requires; throws or rejects with TaosError. Completes
   * synchronously if the password is already verified.
   */
  authenticate(scheme: AuthScheme, request: FastifyRequest): Promise<void> | undefined {
    const { raw } = request;
    if (scheme === 'none' || (scheme === 'remote' && isLocal(raw))) return undefined;
    const isInUrl =
      scheme === 'restOrUrl' &&
      raw.headers.authorization === undefined &&
      request.searchParams.has('p');
    const login =
      scheme === 'protocol' || scheme === 'inflow' || isInUrl
        ? this.#protocolLogin(request)
        : this.restLogin(raw);
    const checking = this.#check(raw, login, scheme);
    request.login = login;
    // A short body is read meanwhile, or a client that sends and closes at once would lose it.
    if (
      checking !== undefined &&
      Number(raw.headers['content-length'] ?? Infinity) <= UNAUTHENTICATED_BYTES
    )
      request.payload.startReading();
    return checking;
  }

  /** Checks a login that came some other way, in a path or a WebSocket message; rejects with TaosError. */
  async admit(request: IncomingMessage, login: Login): Promise<void> {
    await this.#check(request, login, 'rest');
  }

  /** The login in a request's header, not yet checked. Throws TaosError 4357 (none) or 4386 to 4389 (unusable). */
  restLogin({ headers: { authorization } }: Pick<IncomingMessage, 'headers'>): Login {
    if (authorization === undefined) throw new TaosError(ErrorCode.HTTP_NO_AUTH_INFO);
    const { login, restCode } = this.#read(authorization);
    if (restCode !== 0) throw new TaosError(restCode);
    return login!;
  }

  #protocolLogin(request: FastifyRequest): Login {
    const { authorization } = request.headers;
    const header = authorization === undefined ? undefined : this.#read(authorization);
    let login = header?.login;
    if (header === undefined || !PROTOCOL_SCHEMES.has(header.scheme)) {
      const query = request.searchParams;
      const inUrl = loginAs(query.get('u') ?? '', query.get('p') ?? '');
      if (inUrl.user !== '') login = inUrl;
    }
    if (login === undefined) throw new MissingLoginError();
    return login;
  }

  #read(text: string): Header {
    let header = this.#headers.get(text);
    if (header === undefined) {
      const authorization = readAuthorization(text);
      header = { ...authorization, restCode: restCodeOf(text, authorization) };
      this.#headers.set(text, header);
    }
    return header;
  }

  #check(request: IncomingMessage, login: Login, scheme: AuthScheme): Promise<void> | undefined {
    const { service } = this.#options;
    if (isCrossSiteForm(request.headers)) throw crossSiteRequest(request);
    const verifying = this.#verify(request, login, scheme);
    if (!isDefaultLogin(login.user, login.password)) return verifying;
    if (verifying === undefined) return service.admitDefaultPassword(request);
    return verifying.then(() => service.admitDefaultPassword(request));
  }

  #verify(request: IncomingMessage, login: Login, scheme: AuthScheme): Promise<void> | undefined {
    const { service, checkStatusLogin } = this.#options;
    if (checkStatusLogin !== undefined && (scheme === 'status' || scheme === 'remote'))
      return checkStatusLogin(login, loginOf(request));
    if (service.isKnown?.(login.user, login.password) === true) return undefined;
    const client = { ...loginOf(request), takesInflowToken: scheme === 'inflow' };
    return service.authenticate(login.user, login.password, client).then(() => undefined);
  }
}

/** 2.1.2 knows two schemes, both of five letters, and has a code for each way to get them wrong. */
function restCodeOf(header: string, { scheme, login }: Authorization): number {
  if (login !== undefined && tokenOwner(login.password) !== undefined) return 0;
  if (header[5] !== ' ') return ErrorCode.HTTP_INVALID_AUTH_FORMAT;
  if (scheme === 'taosd') return login === undefined ? ErrorCode.HTTP_INVALID_TAOSD_AUTH : 0;
  if (scheme !== 'basic') return ErrorCode.HTTP_INVALID_AUTH_TYPE;
  const fits = (text: string, max: number): boolean =>
    text !== '' && Buffer.byteLength(text) <= max;
  return login !== undefined &&
    fits(login.user, MAX_NAME_BYTES) &&
    fits(login.password, PASSWORD_BYTES_MAX)
    ? 0
    : ErrorCode.HTTP_INVALID_BASIC_AUTH;
}

function crossSiteRequest({ headers }: IncomingMessage): TaosError {
  const detail = `cross-site request from ${headers.origin ?? 'another site'} with a password supplied by the browser`;
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail });
}
