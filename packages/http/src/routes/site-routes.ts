/**
 * Serves a web application: its page at `/` and its assets under `/console/`. Non-browser clients
 * get the usual error at `/`. The content security policy forbids external resources, inline
 * scripts and framing.
 */
import { gunzipSync } from 'node:zlib';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { acceptsGzip, acceptsType } from '../requests/accept.ts';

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

/** Returns the site's plugin. `load` is called on the first request. */
export function siteRoutes(load: () => Promise<readonly SiteFile[]>): FastifyPluginAsync {
  let files: Promise<ReadonlyMap<string, SiteFile>> | undefined;
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    if (request.path === '/' && !acceptsType(request.headers.accept, 'text/html'))
      throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    files ??= load().then((list) => new Map(list.map((file) => [file.path, file])));
    const file = (await files).get(request.path);
    if (file === undefined) throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    sendFile(reply, file);
  };
  return async (app) => {
    for (const url of ['/', '/console/*'])
      app.route({ method: ['GET', 'HEAD'], url, config: { auth: 'none' }, handler });
  };
}

/**
 * The page is revalidated on every load. Assets have content-hashed names and are cached for a
 * year.
 */
function sendFile(reply: FastifyReply, { path, type, gzip }: SiteFile): void {
  const compressed = Buffer.from(gzip, 'base64');
  reply.headers(commonHeaders).type(type);
  reply.header('Cache-Control', path === '/' ? 'no-cache' : 'public, max-age=31536000, immutable');
  if (acceptsGzip(reply.request.headers['accept-encoding']))
    reply.header('Content-Encoding', 'gzip').send(compressed);
  else reply.send(gunzipSync(compressed));
}
