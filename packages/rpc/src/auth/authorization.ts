/** Parses the `Authorization` header for all ports. The mnode checks the password. */
import { loginAs, tokenOwner } from '@tdnode/common';
import { decodeToken } from './taosd-token.ts';

/**
 * Unverified client credentials. With an API token, `password` is the token and `user` its owner.
 */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/**
 * A header's lower-case scheme and its login, which is undefined if the scheme is unknown or the
 * content malformed.
 */
export interface Authorization {
  readonly scheme: string;
  readonly login: Login | undefined;
}

/**
 * Reads the schemes `Basic`, TDengine's `Taosd`, and InfluxDB's `Token user:password` (also as
 * `Bearer`). An API token is sent as the password in `Basic`; in the other schemes it may also be
 * the whole content.
 */
export function readAuthorization(header: string): Authorization {
  const space = header.includes(' ') ? header.indexOf(' ') : header.length;
  const scheme = header.slice(0, space).toLowerCase();
  const content = header.slice(space).trim();
  if (scheme === 'basic')
    return { scheme, login: pairOf(Buffer.from(content, 'base64').toString()) };
  if (scheme !== 'taosd' && scheme !== 'token' && scheme !== 'bearer')
    return { scheme, login: undefined };
  if (tokenOwner(content) !== undefined) return { scheme, login: loginAs('', content) };
  return { scheme, login: scheme === 'taosd' ? decodeToken(content) : pairOf(content) };
}

function pairOf(text: string): Login | undefined {
  const colon = text.indexOf(':');
  const login = loginAs(text.slice(0, Math.max(colon, 0)), text.slice(colon + 1));
  return login.user === '' ? undefined : login;
}
