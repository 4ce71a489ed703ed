/** Errors in InfluxDB's formats, with the headers and messages that its clients check. */
import { cutText } from '@tdnode/common';
import { MissingLoginError } from '@tdnode/http';
import type { Refusal } from '@tdnode/coordinator';
import type { FastifyReply } from 'fastify';
import { sendJson } from '../json-reply.ts';

/** Characters of an error in `X-Influxdb-Error`. */
const MAX_HEADER_LENGTH = 512;

/** InfluxDB 2's names for statuses. */
const CODES: ReadonlyMap<number, string> = new Map([
  [400, 'invalid'],
  [401, 'unauthorized'],
  [403, 'forbidden'],
  [404, 'not found'],
  [413, 'request too large'],
  [415, 'unsupported media type'],
  [503, 'unavailable'],
]);

/** Sends an error's message, and the lines that were refused, if any. */
export function sendInfluxError(
  reply: FastifyReply,
  error: string,
  refused?: readonly Refusal[],
): void {
  const ascii = cutText(error, MAX_HEADER_LENGTH)
    .replaceAll('…', '...')
    .replaceAll(/[^\x20-\x7e]/gu, '?');
  reply.header('X-Influxdb-Error', ascii);
  // The clients of InfluxDB 2 log only `code` and `message`.
  const isVersion2 = reply.request.path.startsWith('/api/v2/');
  const version2 = isVersion2 ? { code: CODES.get(reply.statusCode), message: error } : {};
  const body = { ...version2, error, line: refused?.[0]?.line, refused };
  sendJson(reply, `${JSON.stringify(body)}\n`);
}

/** Reports a request that has failed as a whole. */
export function sendInfluxFailure(reply: FastifyReply, message: string, error: unknown): void {
  const refusedLogin =
    error instanceof MissingLoginError
      ? 'unable to parse authentication credentials'
      : 'authorization failed';
  sendInfluxError(reply, reply.statusCode === 401 ? refusedLogin : message);
}
