/**
 * Maps errors to HTTP statuses for other tools' protocols. Senders discard their data after a 4xx
 * and retry after a 503, so a 4xx is used only where a retry cannot succeed.
 */
import { cutText, BoundedError, ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import { isFromBrowser, type WebRequest, type WebResponse } from '@tdnode/http';
import { isPermanent } from '@tdnode/taosc';

/** A request that violates its protocol. */
export class BadRequestError extends BoundedError {
  override readonly name = 'BadRequestError';
}

/** The status, headers and message of an error response, independent of its body format. */
export interface Failure {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly message: string;
}

const statuses: ReadonlyMap<number, number> = new Map([
  [ErrorCode.RPC_AUTH_FAILURE, 401],
  [ErrorCode.MND_INVALID_USER, 401],
  [ErrorCode.MND_NO_RIGHTS, 403],
  [ErrorCode.TSC_NO_WRITE_AUTH, 403],
  [ErrorCode.MND_DB_NOT_SELECTED, 404],
  [ErrorCode.HTTP_REQUSET_TOO_BIG, 413],
]);

/** Classifies an error. Returns undefined for a bug, which `http` logs and reports as 500. */
export function failureOf(error: unknown, { headers }: WebRequest): Failure | undefined {
  if (error instanceof BadRequestError) return { status: 400, headers: {}, message: error.message };
  if (!(error instanceof TaosError)) return undefined;
  const status = statuses.get(error.code) ?? (isPermanent(error) ? 400 : 503);
  const message = errorMessageOf(error);
  if (status === 503) return { status, headers: { 'Retry-After': '1' }, message };
  // collectd and others send their password only after a challenge. A browser never gets one.
  const isChallenged = status === 401 && !isFromBrowser(headers);
  return {
    status,
    headers: isChallenged ? { 'WWW-Authenticate': 'Basic realm="TDnode"' } : {},
    message,
  };
}

/** A failure as one line of text, which Prometheus logs. */
export function plainFailure(error: unknown, request: WebRequest): WebResponse | undefined {
  const failure = failureOf(error, request);
  return failure && plainResponse(failure.status, failure.message, failure.headers);
}

/** Returns a response with one line of plain text. */
export function plainResponse(
  status: number,
  message: string,
  headers: Failure['headers'] = {},
): WebResponse {
  return {
    status,
    headers: { 'Content-Type': 'text/plain', ...headers },
    body: `${cutText(message)}\n`,
  };
}
