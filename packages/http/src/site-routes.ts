/**
 * Serves a web application: its page at `/` and its assets under `/console/`. Non-browser clients
 * get the usual error at `/`. The content security policy forbids external resources, inline
 * scripts and framing.
 */
import { gunzipSync } from 'node:zlib';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { WebRequest } from './web-request.ts';
import type { WebResponse, WebRoute } from './web-route.ts';

/** A gzip-compressed file of the site. */
export interface SiteFile {
  readonly path: string;
  readonly type: string;
  /** gzip, as base64. */
  readonly gzip: string;
}

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data: blob:",
  'font-src data:',
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const commonHeaders = {
  'Content-Security-Policy': POLICY,
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  Vary: 'Accept, Accept-Encoding',
};

/** Returns the site's routes. `load` is called on the first request. */
export function siteRoutes(load: () => Promise<readonly SiteFile[]>): WebRoute[] {
  let files: Promise<ReadonlyMap<string, SiteFile>> | undefined;
  const handle = async (request: WebRequest): Promise<WebResponse> => {
    if (request.path === '/' && request.headers.accept?.includes('text/html') !== true)
      throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    files ??= load().then((list) => new Map(list.map((file) => [file.path, file])));
    const file = (await files).get(request.path);
    if (file === undefined) throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    return fileResponse(file, request);
  };
  return [{ methods: ['GET', 'HEAD'], paths: ['/', '/console/*'], auth: 'none', handle }];
}

/**
 * The page is revalidated on every load. Assets have content-hashed names and are cached for a
 * year.
 */
function fileResponse({ path, type, gzip }: SiteFile, { headers }: WebRequest): WebResponse {
  const compressed = Buffer.from(gzip, 'base64');
  const acceptsGzip = /\bgzip\b/u.test(String(headers['accept-encoding']));
  return {
    status: 200,
    headers: {
      ...commonHeaders,
      'Content-Type': type,
      'Cache-Control': path === '/' ? 'no-cache' : 'public, max-age=31536000, immutable',
      ...(acceptsGzip ? { 'Content-Encoding': 'gzip' } : {}),
    },
    body: acceptsGzip ? compressed : gunzipSync(compressed),
  };
}
