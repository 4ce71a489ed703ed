/**
 * Serves a web application: its page at `/` and its assets under `/console/`. Non-browser clients
 * get the usual error at `/`.
 */
import { ErrorCode, TaosError, type SiteFile } from '@tdnode/common';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { acceptsType } from '../requests/accept.ts';
import { sendSiteFile } from '../responses/site-reply.ts';

/** Returns the site's plugin. `load` is called on the first request. */
export function siteRoutes(load: () => Promise<readonly SiteFile[]>): FastifyPluginAsync {
  let files: Promise<ReadonlyMap<string, SiteFile>> | undefined;
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    if (request.path === '/' && !acceptsType(request.headers.accept, 'text/html'))
      throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    files ??= load().then((list) => new Map(list.map((file) => [file.path, file])));
    const file = (await files).get(request.path);
    if (file === undefined) throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL);
    return sendSiteFile(reply, file, { isHashed: file.path !== '/' });
  };
  return async (app) => {
    for (const url of ['/', '/console/*'])
      app.route({ method: ['GET', 'HEAD'], url, config: { auth: 'none' }, handler });
  };
}
