import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import fastify, { type FastifyReply, type FastifyRequest } from 'fastify';
import type { WebRoute } from './web-route.ts';

/** The routes, and the callback for a request whose route is found. */
export interface AppParts {
  readonly routes: readonly WebRoute[];
  /** Serves requests that match no route. */
  readonly fallback: WebRoute;
  readonly serve: (route: WebRoute, raw: IncomingMessage, response: ServerResponse) => void;
}

/** Replaces fastify's schema compilers, which are larger than the rest of it and would be loaded. */
function refuseSchemas(): never {
  throw new Error('a route cannot have a JSON schema: handlers read and write bodies themselves');
}

/**
 * Builds the fastify application on a server that is already listening and
 * returns its request listener.
 */
export async function buildApp(
  server: Server,
  { routes, fallback, serve }: AppParts,
): Promise<(request: IncomingMessage, response: ServerResponse) => void> {
  let listener: ((request: IncomingMessage, response: ServerResponse) => void) | undefined;
  const handlerOf =
    (route: WebRoute) =>
    (request: FastifyRequest, reply: FastifyReply): void => {
      request.raw.url = request.originalUrl;
      serve(route, request.raw, reply.hijack().raw);
    };
  const app = fastify({
    serverFactory: (handler) => {
      listener = handler;
      return server;
    },
    // Paths are matched as sent. Handlers decode their own segments, and report a bad one in their protocol's form.
    rewriteUrl: ({ url = '/' }) => url.replaceAll('%', '%25'),
    clientErrorHandler: () => {}, // `RestServer` handles these
    frameworkErrors: (_error, request, reply) => handlerOf(fallback)(request, reply),
    exposeHeadRoutes: false,
    logger: false,
    schemaController: {
      compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas },
    },
  });
  // Handlers read bodies themselves, after authentication and whatever their Content-Type says.
  for (const method of ['POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])
    app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  for (const route of routes)
    for (const url of route.paths)
      app.route({ method: [...route.methods], url, handler: handlerOf(route) });
  app.setNotFoundHandler(handlerOf(fallback));
  await app.ready();
  return listener!;
}
