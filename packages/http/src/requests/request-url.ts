/** The parts of a request's URL. */
import { ErrorCode, TaosError } from '@tdnode/common';

/**
 * The URL for fastify's router, which then matches the path as it was sent. Handlers decode their
 * own segments, and report a malformed one after the login and in their protocol's form.
 */
export function routingUrl(url: string): string {
  if (url.startsWith('/') && !url.includes('%')) return url;
  return pathOf(url).replaceAll('%', '%25') + url.slice(queryStart(url));
}

/** The path, also of `http://host/path`, which a server must accept too (RFC 9112, 3.2.2). */
export function pathOf(url: string): string {
  const path = url.slice(0, queryStart(url));
  if (path.startsWith('/')) return path;
  return path.replace(/^https?:\/\/[^/]*/iu, '') || '/';
}

/** The parameters after the path. */
export function searchParamsOf(url: string): URLSearchParams {
  return new URLSearchParams(url.slice(queryStart(url)));
}

function queryStart(url: string): number {
  const start = url.indexOf('?');
  return start < 0 ? url.length : start;
}

/** The route patterns of these paths and of all paths below them. */
export function withSubpaths(...paths: readonly string[]): string[] {
  return paths.flatMap((path) => [path, `${path}/*`]);
}

/** The first segments after `/rest/<action>`, decoded; undefined for an empty one. */
export function argumentsOf(path: string, count: number): (string | undefined)[] {
  const segments = path.split('/', 3 + count).slice(3);
  try {
    return segments.map((segment) =>
      segment.includes('%') ? decodeURIComponent(segment) : segment || undefined,
    );
  } catch (error) {
    throw new TaosError(ErrorCode.HTTP_INVALID_URL, undefined, {
      cause: error,
      detail: 'invalid percent-encoding in the path',
    });
  }
}
