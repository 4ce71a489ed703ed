import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import fastify, { type FastifyReply, type FastifyRequest } from 'fastify';
import type { WebRequest } from './web-request.ts';
import type { WebRoute } from './web-route.ts';

declare module 'fastify' {
  interface FastifyContextConfig {
    route?: WebRoute;
  }
  interface FastifyRequest {
    web: { readonly route: WebRoute; readonly request: WebRequest } | undefined;
  }
}

/** The routes, and the callbacks for each stage of a request. */
export interface AppParts {
  readonly routes: readonly WebRoute[];
  /** Serves requests that match no route. */
  readonly fallback: WebRoute;
  readonly open: (route: WebRoute, raw: IncomingMessage, response: ServerResponse) => WebRequest;
  /** Calls `proceed` if the request is authenticated; otherwise sends the error response. */
  readonly authenticate: (route: WebRoute, request: WebRequest, proceed: () => void) => void;
  readonly respond: (route: WebRoute, request: WebRequest) => void;
}

/** Replaces fastify's schema compilers, which are larger than the rest of it and would be loaded. */
function refuseSchemas(): never {
  throw new Error('a route cannot have a JSON schema: handlers read and write bodies themselves');
}

/**
 * Builds the fastify application on a server that is already listening, with all routes and one
 * authentication hook. Returns its request listener.
 */
export async function buildApp(
  server: Server,
  { routes, fallback, open, authenticate, respond }: AppParts,
): Promise<(request: IncomingMessage, response: ServerResponse) => void> {
  let listener: ((request: IncomingMessage, response: ServerResponse) => void) | undefined;
  const webRequest = (
    request: FastifyRequest,
    reply: FastifyReply,
    route: WebRoute,
  ): WebRequest => {
    request.raw.url = request.originalUrl;
    return open(route, request.raw, reply.raw);
  };
  const app = fastify({
    serverFactory: (handler) => {
      listener = handler;
      return server;
    },
    // Paths are matched as sent. Handlers decode their own segments, and report a bad one in their protocol's form.
    rewriteUrl: ({ url = '/' }) => url.replaceAll('%', '%25'),
    clientErrorHandler: () => {}, // `RestServer` handles these
    frameworkErrors: (_error, request, reply) =>
      respond(fallback, webRequest(request, reply.hijack(), fallback)),
    exposeHeadRoutes: false,
    logger: false,
    schemaController: {
      compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas },
    },
  });
  // Handlers read bodies themselves, after authentication and whatever their Content-Type says.
  for (const method of ['POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])
    app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  app.decorateRequest('web');
  app.addHook('onRequest', (request, reply, done) => {
    // `routeOptions` builds a large object on every access.
    const route = request.routeOptions.config.route ?? fallback;
    request.web = { route, request: webRequest(request, reply, route) };
    authenticate(route, request.web.request, done);
  });
  const handler = (request: FastifyRequest, reply: FastifyReply): void => {
    reply.hijack();
    respond(request.web!.route, request.web!.request);
  };
  for (const route of routes)
    for (const url of route.paths)
      app.route({ method: [...route.methods], url, config: { route }, handler });
  app.setNotFoundHandler(handler);
  await app.ready();
  return listener!;
}
