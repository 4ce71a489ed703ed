/**
 * Tells the requests of another site's page from those of programs and of the server's own pages.
 * A browser sends `Origin` with every request whose response another site may read, and with all
 * but GET and HEAD. It sends `Sec-Fetch-*` only over TLS or to localhost.
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

type Request = Pick<IncomingMessage, 'method' | 'headers'>;

/** The values of `Sec-Fetch-Site` for the server's own pages, and for the address bar. */
const OWN_SITES: ReadonlySet<unknown> = new Set(['same-origin', 'none']);

/**
 * Whether another site's page may have sent a request. `isOwnName` says whether a host name is
 * certainly the server's.
 */
export function mayBeForeignPage(request: Request, isOwnName: (name: string) => boolean): boolean {
  const { headers } = request;
  const { origin, host = '', 'sec-fetch-site': site } = headers;
  if (origin !== undefined && !isOriginOf(origin, host)) return true;
  if (!mayBeFromBrowser(request)) return false;
  if (site !== undefined && !OWN_SITES.has(site)) return true;
  // An image or a link of any site can have a login in its URL, and need not name that site. It
  // cannot change the browser's user agent.
  const isAnonymous = (origin ?? site ?? headers.authorization) === undefined;
  if (isAnonymous && headers['user-agent']?.startsWith('Mozilla/') === true) return true;
  // A site can point its own name at this server, and is then the same origin (DNS rebinding).
  const name = URL.parse(`http://${host}`)?.hostname ?? '';
  const isAddress = name.startsWith('[') || isIP(name) !== 0;
  return !isAddress && name !== 'localhost' && !isOwnName(name);
}

function isOriginOf(origin: string, host: string): boolean {
  const url = URL.parse(origin);
  return url !== null && url.host === URL.parse(`${url.protocol}//${host}`)?.host;
}

function mayBeFromBrowser({ method, headers }: Request): boolean {
  if ('sec-fetch-site' in headers) return true;
  // A page can change the language of a request, but not remove it.
  const hasLanguage = 'accept-language' in headers;
  // Some libraries for WebSocket send an origin too, and others a language.
  if ('sec-websocket-key' in headers) return hasLanguage && 'origin' in headers;
  if ('origin' in headers) return true;
  return hasLanguage && (method === 'GET' || method === 'HEAD');
}
