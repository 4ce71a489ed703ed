/** Errors in InfluxDB 1's format, with the headers and messages that its clients check. */
import { cutText } from '@tdnode/common';
import { MissingLoginError } from '@tdnode/http';
import type { Refusal } from '@tdnode/coordinator';
import type { FastifyReply } from 'fastify';
import { sendJson } from '../json-reply.ts';

/** Characters of an error in `X-Influxdb-Error`. */
const MAX_HEADER_LENGTH = 512;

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
  sendJson(reply, `${JSON.stringify({ error, line: refused?.[0]?.line, refused })}\n`);
}

/** Reports a request that has failed as a whole. */
export function sendInfluxFailure(reply: FastifyReply, message: string, error: unknown): void {
  const refusedLogin =
    error instanceof MissingLoginError
      ? 'unable to parse authentication credentials'
      : 'authorization failed';
  sendInfluxError(reply, reply.statusCode === 401 ? refusedLogin : message);
}
