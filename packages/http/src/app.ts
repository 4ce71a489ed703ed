/** The fastify application of the REST port: its settings, and what applies to all routes. */
import { ErrorCode, TaosError, type Intake, type Logger } from '@tdnode/common';
import type {
  FastifyInstance,
  FastifyPluginAsync,
  FastifyReply,
  FastifyRequest,
  fastify,
} from 'fastify';
import { requireLogins, type Authenticator } from './auth/authentication.ts';
import { decorateRequests } from './decorators.ts';
import { restErrorHandler } from './responses/error-handler.ts';
import { noticeResponse } from './formats/json/envelope.ts';
import type { RecordSql } from './requests/record-sql.ts';
import { routingUrl } from './requests/request-url.ts';
import type { FormatSettings } from './responses/response-format.ts';
import { sendJson } from './responses/responses.ts';

/** The plugins of an application, and what they share. */
export interface AppOptions {
  readonly plugins: readonly FastifyPluginAsync[];
  readonly authenticator: Authenticator;
  readonly intake: Intake;
  readonly logger: Logger;
  readonly results: () => FormatSettings;
  readonly recordSql: RecordSql | undefined;
}

const NO_QUERY = Object.freeze({});
const METHODS_WITH_BODY = ['POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'];

/** Builds an application that does not listen itself: `RestServer` passes requests to its `routing`. */
export function buildApp(createApp: typeof fastify, options: AppOptions): FastifyInstance {
  const notFound = notFoundHandler(options);
  const app = createApp({
    rewriteUrl: ({ url = '/' }) => routingUrl(url),
    frameworkErrors: (_error, request, reply) => notFound(request, reply),
    // Handlers read `searchParams`, so that a request without parameters parses nothing.
    routerOptions: { querystringParser: () => NO_QUERY },
    // An implied HEAD would run the statement or the endless stream of its GET.
    exposeHeadRoutes: false,
    // No plugin waits for anything, so only a paused process could reach a time limit.
    pluginTimeout: 0,
    schemaController: {
      compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas },
    },
  });
  // Clients send any Content-Type, also malformed ones, which fastify's body parsing refuses.
  for (const method of METHODS_WITH_BODY)
    app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  app.decorate('recordSql', options.recordSql);
  decorateRequests(app, options.intake);
  requireLogins(app, options.authenticator);
  app.setErrorHandler(restErrorHandler(options.logger));
  app.setNotFoundHandler(notFound);
  for (const plugin of options.plugins) void app.register(plugin);
  return app;
}

/** Replaces fastify's schema compilers, which are larger than the rest of it and would be loaded. */
function refuseSchemas(): never {
  throw new Error('a route cannot have a JSON schema: the schema compilers are not loaded');
}

/** Also answers CORS preflight requests, since no route has the method OPTIONS. */
function notFoundHandler({
  logger,
  results,
}: AppOptions): (request: FastifyRequest, reply: FastifyReply) => void {
  const fail = restErrorHandler(logger, results);
  return (request, reply) => {
    if (request.method === 'OPTIONS')
      sendJson(reply, noticeResponse('process options request success'));
    else fail(new TaosError(ErrorCode.HTTP_UNSUPPORT_URL), request, reply);
  };
}
