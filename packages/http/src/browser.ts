/**
 * What a browser sends for a page. It keeps a password that somebody typed into its own window, and attaches it to whatever any page
 * sends here: so it is never asked for one (pages log in by themselves), and what could only carry such a password is refused.
 *
 * `Sec-Fetch-*` would say it best, but browsers send them over TLS and to their own host only. Pure.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** Whether a page, or the address line, is behind a request. Tools that need the challenge (collectd, curl --anyauth) are not. */
export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  const { origin, accept } = headers;
  if (origin !== undefined || headers['sec-fetch-site'] !== undefined) return true;
  return accept?.includes('text/html') === true;
}

/**
 * Whether another site's page sends this without a script that could have set `Authorization` by itself: a form, an image, a
 * `fetch` with `no-cors`.
 */
export function isForeignForm(headers: IncomingHttpHeaders): boolean {
  const mode = headers['sec-fetch-mode'];
  if (mode === 'cors' || mode === 'websocket') return false;
  const site = headers['sec-fetch-site'];
  if (mode !== undefined) return site === 'cross-site' || site === 'same-site';
  const isPage = headers.accept?.includes('text/html') === true;
  return isPage && headers.origin !== undefined && hostOf(headers.origin) !== headers.host;
}

/** Host and port of an origin, as `Host` has them; undefined for `null`. */
function hostOf(origin: string): string | undefined {
  return /^https?:\/\/(.+)$/u.exec(origin)?.[1];
}
