/**
 * CSRF defences. A browser caches a password typed into its Basic prompt and attaches it to
 * requests from any page. So browsers are never sent the challenge (pages log in themselves), and
 * cross-site requests that could only carry a cached password are rejected. `Sec-Fetch-*` headers
 * are the best evidence, but browsers send them only over TLS or to localhost.
 */
import type { IncomingHttpHeaders } from 'node:http';

/**
 * Whether a request comes from a web page or the address bar. False for tools that need the Basic
 * challenge (collectd, curl --anyauth).
 */
export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  const { origin, accept } = headers;
  if (origin !== undefined || headers['sec-fetch-site'] !== undefined) return true;
  return accept?.includes('text/html') === true;
}

/**
 * Whether this is a cross-site request on which a script could not have set `Authorization`: a
 * form, an image, or a `no-cors` fetch.
 */
export function isCrossSiteForm(headers: IncomingHttpHeaders): boolean {
  const mode = headers['sec-fetch-mode'];
  if (mode === 'cors' || mode === 'websocket') return false;
  const site = headers['sec-fetch-site'];
  if (mode !== undefined) return site === 'cross-site' || site === 'same-site';
  const isPage = headers.accept?.includes('text/html') === true;
  return isPage && headers.origin !== undefined && hostOf(headers.origin) !== headers.host;
}

/** Returns an origin's host and port in the form of `Host`; undefined for the origin `null`. */
function hostOf(origin: string): string | undefined {
  return /^https?:\/\/(.+)$/u.exec(origin)?.[1];
}
