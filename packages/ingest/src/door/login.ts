/** Who sends: the ways in which clients of other databases give a user and a password. */
import { ErrorCode, TaosError, loginAs, tokenOwner } from '@tdnode/common';
import type { WebRequest } from '@tdnode/taosc';

/** A user and the password that was sent. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/**
 * `Authorization: Basic`, `Token user:password`, `Token` or `Bearer` with a token of ours, else `u` and `p` of the URL; undefined:
 * none of them.
 */
export function loginOf({
  headers,
  query,
}: Pick<WebRequest, 'headers' | 'query'>): Login | undefined {
  const { authorization } = headers;
  if (authorization !== undefined && SCHEME.test(authorization)) return ofHeader(authorization);
  const login = loginAs(query.get('u') ?? '', query.get('p') ?? '');
  return login.user === '' ? undefined : login;
}

const SCHEME = /^(?:basic|token|bearer) /iu;
/** What headers say that were read before; the URL has no part in it. */
const remembered = new Map<string, Login | undefined>();
const MAX_REMEMBERED = 1000;

function ofHeader(header: string): Login | undefined {
  if (remembered.has(header)) return remembered.get(header);
  const [scheme = '', content = ''] = header.split(/ +/u);
  const isBasic = scheme.toLowerCase() === 'basic';
  const login = isBasic
    ? pairOf(Buffer.from(content, 'base64').toString())
    : tokenOwner(content) === undefined
      ? pairOf(content)
      : loginAs('', content);
  if (remembered.size >= MAX_REMEMBERED) remembered.clear();
  remembered.set(header, login);
  return login;
}

function pairOf(text: string): Login | undefined {
  const colon = text.indexOf(':');
  const login = loginAs(text.slice(0, Math.max(colon, 0)), text.slice(colon + 1));
  return colon < 0 || login.user === '' ? undefined : login;
}

/** Who sends, after the password was checked; throws TaosError. */
export async function enter(request: WebRequest): Promise<Login> {
  const login = loginOf(request);
  if (login === undefined) throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
  await request.login(login.user, login.password);
  return login;
}

/** The database behind `prefix`, or of `db=`, or the standard one; throws when there is none. */
export function databaseOf(
  { path, query }: Pick<WebRequest, 'path' | 'query'>,
  prefix: string,
  standard?: string,
): string {
  const named = path.startsWith(prefix) ? decoded(path.slice(prefix.length)) : '';
  const db = named === '' ? query.get('db') : named;
  if (db !== null && db !== '') return db;
  if (standard !== undefined) return standard;
  const detail = `no database is named: ${prefix}<database>, or db= in the URL`;
  throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, { detail });
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    const detail = `invalid percent-encoding in "${text}"`;
    throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, { detail });
  }
}
