/** Serves the manual under `/manual`. It needs no login, since it holds nothing of the cluster. */
import { ErrorCode, TaosError, type SiteFile } from '@tdnode/common';
import { MANUAL_URL } from '@tdnode/manual';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { withSubpaths } from '../requests/request-url.ts';
import { sendSiteFile } from '../responses/site-reply.ts';

const HASHED_FILES = `${MANUAL_URL}/assets/`;
const MISSING_PAGE = `${MANUAL_URL}/404`;
/** Messages name a page by its file, such as `operate/cluster.md`, so that name works too. */
const OPTIONAL_ENDING = /(?:\/README(?:\.md)?|\.md|\/)$/u;

type Load = () => Promise<readonly SiteFile[]>;

/** Returns the manual's plugin. `load` reads all its files, or none if this program has no manual. */
export function manualRoutes(load: Load): FastifyPluginAsync {
  const currentFiles = weaklyCached(load);
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const files = await currentFiles();
    const find = (url: string): SiteFile | undefined => files.find(({ path }) => path === url);
    const file = find(request.path.replace(OPTIONAL_ENDING, '')) ?? find(MISSING_PAGE);
    if (file === undefined)
      throw new TaosError(ErrorCode.HTTP_UNSUPPORT_URL, undefined, {
        detail: 'this installation has no manual',
      });
    if (file.path === MISSING_PAGE) reply.code(404);
    return sendSiteFile(reply, file, { isHashed: file.path.startsWith(HASHED_FILES) });
  };
  return async (app) => {
    for (const url of withSubpaths(MANUAL_URL))
      app.route({ method: ['GET', 'HEAD'], url, config: { auth: 'none' }, handler });
  };
}

/** Concurrent requests share one load. Its result stays only until the garbage collector frees it. */
function weaklyCached(load: Load): Load {
  let cached: WeakRef<readonly SiteFile[]> | undefined;
  let loading: Promise<readonly SiteFile[]> | undefined;
  return async () => {
    const kept = cached?.deref();
    if (kept !== undefined) return kept;
    loading ??= load().finally(() => (loading = undefined));
    const files = await loading;
    cached = new WeakRef(files);
    return files;
  };
}
