/**
 * Responses in InfluxDB 1's format, with the headers, statuses and messages that its clients check.
 */
import { cutText } from '@tdnode/common';
import { MissingLoginError, type WebRequest, type WebResponse } from '@tdnode/http';
import type { Refusal } from '@tdnode/taosc';
import { failureOf } from '../failure.ts';

/**
 * The InfluxDB version whose protocol is implemented. Clients treat a host without this header as
 * down.
 */
const VERSION = { 'X-Influxdb-Version': '1.8.10', 'X-Influxdb-Build': 'TDnode' };

/** 204, or 200 with JSON. */
export function influxResponse(json?: WebResponse['body']): WebResponse {
  if (json === undefined) return { status: 204, headers: VERSION };
  return { status: 200, headers: { ...VERSION, 'Content-Type': 'application/json' }, body: json };
}

/** An error with its message, and the lines that were refused, if any. */
export function influxError(
  status: number,
  error: string,
  more: {
    readonly headers?: Readonly<Record<string, string>>;
    readonly refused?: readonly Refusal[];
  } = {},
): WebResponse {
  const { headers = {}, refused } = more;
  return {
    status,
    headers: {
      ...VERSION,
      'Content-Type': 'application/json',
      'X-Influxdb-Error': cutText(error, 512)
        .replaceAll('…', '...')
        .replaceAll(/[^\x20-\x7e]/gu, '?'),
      ...headers,
    },
    body: `${JSON.stringify({ error, line: refused?.[0]?.line, refused })}\n`,
  };
}

/** The response to a request that failed as a whole. */
export function influxFailure(error: unknown, request: WebRequest): WebResponse | undefined {
  const failure = failureOf(error, request);
  if (failure === undefined) return undefined;
  const { status, headers, message } = failure;
  const refusedLogin =
    error instanceof MissingLoginError
      ? 'unable to parse authentication credentials'
      : 'authorization failed';
  return influxError(status, status === 401 ? refusedLogin : message, { headers });
}
