/**
 * How the REST API reports a failure. Other protocols delegate the errors they do not know to it.
 */
import { ErrorCode, describeUnexpected, type Logger } from '@tdnode/common';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { responseFormatOf, type FormatSettings } from './response-format.ts';
import { asTaosError, sendError, sendError3 } from './responses.ts';

/** An argument of fastify's `setErrorHandler`. */
export type ErrorHandler = (error: unknown, request: FastifyRequest, reply: FastifyReply) => void;

/** Returns a handler that logs bugs. Without `settings`, every client gets TDengine 2.1's format. */
export function restErrorHandler(logger: Logger, settings?: () => FormatSettings): ErrorHandler {
  return (thrown, request, reply) => {
    const error = asTaosError(thrown);
    // After a disconnect, a handler may fail with any kind of error, so that is not logged as a
    // bug.
    if (error.code === ErrorCode.RPC_APP_ERROR && !reply.raw.destroyed)
      logger.error(
        'HTP',
        `a request failed unexpectedly: ${describeUnexpected(error.cause ?? error)}`,
      );
    const chosen = settings?.();
    if (chosen === undefined || responseFormatOf(request, chosen.responseFormat) === 2)
      sendError(reply, error);
    else sendError3(reply, error, chosen);
  };
}
