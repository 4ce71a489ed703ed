/**
 * Maps errors to HTTP statuses for other tools' protocols. Senders discard their data after a 4xx
 * and retry after a 503, so a 4xx is used only where a retry cannot succeed.
 */
import {
  cutText,
  BoundedError,
  ErrorCode,
  TaosError,
  errorMessageOf,
  isNeverFitting,
} from '@tdnode/common';
import {
  UnsupportedEncodingError,
  asTaosError,
  isFromBrowser,
  type ErrorHandler,
  DefaultPasswordError,
} from '@tdnode/http';
import { isPermanent } from '@tdnode/coordinator';
import type { FastifyReply } from 'fastify';

/** A request that violates its protocol. */
export class BadRequestError extends BoundedError {
  override readonly name = 'BadRequestError';
}

const statuses: ReadonlyMap<number, number> = new Map([
  [ErrorCode.RPC_AUTH_FAILURE, 401],
  [ErrorCode.MND_INVALID_USER, 401],
  [ErrorCode.MND_NO_RIGHTS, 403],
  [ErrorCode.TSC_NO_WRITE_AUTH, 403],
  [ErrorCode.MND_DB_NOT_SELECTED, 404],
  [ErrorCode.HTTP_REQUSET_TOO_BIG, 413],
]);

/** The status of an error; undefined for a bug. */
export function failureStatus(error: unknown): number | undefined {
  if (error instanceof BadRequestError) return 400;
  if (error instanceof UnsupportedEncodingError) return 415;
  if (!(error instanceof TaosError)) return undefined;
  if (isNeverFitting(error)) return 413;
  if (error instanceof DefaultPasswordError) return 503;
  return statuses.get(error.code) ?? (isPermanent(error) ? 400 : 503);
}

/** Returns an error handler that sets the status and headers, and leaves the body to `send`. */
export function protocolErrorHandler(
  send: (reply: FastifyReply, message: string, error: unknown) => void,
): ErrorHandler {
  return (error, request, reply) => {
    const status = failureStatus(error);
    if (status === undefined) throw asTaosError(error); // to the application's handler, which logs it
    if (status === 503) reply.header('Retry-After', '1');
    // collectd and others send their password only after a challenge. A browser never gets one.
    if (status === 401 && !isFromBrowser(request.headers))
      reply.header('WWW-Authenticate', 'Basic realm="TDnode"');
    const message = error instanceof BadRequestError ? error.message : errorMessageOf(error);
    send(reply.code(status), message, error);
  };
}

/** Sends one line of plain text, which Prometheus logs. */
export function sendLine(reply: FastifyReply, message: string): void {
  reply.type('text/plain').send(`${cutText(message)}\n`);
}
