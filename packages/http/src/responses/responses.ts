/** Short responses (acknowledgements, notices and errors), each sent in one write. */
import { cutText, CorruptionError, ErrorCode, TaosError, errorHttpStatus } from '@tdnode/common';
import { DefaultPasswordError } from '@tdnode/rpc';
import type { FastifyReply } from 'fastify';
import { isFromBrowser } from '../auth/browser.ts';
import { JSON_TYPE, errorResponse, errorResponse3 } from '../formats/json/envelope.ts';
import { UnsupportedEncodingError } from '../requests/request-body.ts';
import { asExpected, type FormatSettings } from './response-format.ts';

/** Maximum characters of a detail, before escaping. */
const MAX_DETAIL = 512;

/** Returns the headers for a response of this content type, as a flat list of names and values. */
export function headersOf(contentType: string): readonly string[] {
  return contentType === JSON_TYPE
    ? commonHeaders
    : ['Content-Type', contentType, ...flatCorsHeaders];
}

/** Headers that let the pages of other sites read a response. */
export const corsHeaders: Readonly<Record<string, string>> = {
  'Access-Control-Allow-Origin': '*',
  'Access-Control-Allow-Methods': 'POST, GET, OPTIONS, DELETE, PUT',
  'Access-Control-Allow-Headers': 'Accept, Authorization, Content-Type, X-Requested-With',
};

const flatCorsHeaders: readonly string[] = Object.entries(corsHeaders).flat();

/** Headers of every JSON response. */
export const commonHeaders: readonly string[] = ['Content-Type', JSON_TYPE, ...flatCorsHeaders];

/** Sends JSON text that the pages of other sites may read. */
export function sendJson(reply: FastifyReply, json: string): void {
  reply.type(JSON_TYPE).headers(corsHeaders).send(json);
}

/** Sends an error in the TDengine 2.1 format. Its detail goes into the `X-Taos-Detail` header. */
export function sendError(reply: FastifyReply, error: TaosError): void {
  if (error.code === ErrorCode.HTTP_NO_AUTH_INFO && !isFromBrowser(reply.request.headers))
    reply.header('WWW-Authenticate', 'Basic');
  const detail = detailOf(error);
  if (detail !== '')
    reply.headers({ 'X-Taos-Detail': detail, 'Access-Control-Expose-Headers': 'X-Taos-Detail' });
  sendJson(
    reply.code(statusOf(error)),
    errorResponse(error, bodyDetailOf(error, reply.request.url)),
  );
}

/**
 * The detail for an error's body. Only a request that names a dialect gets one, since other bodies
 * must match those recorded from TDengine 2.1 byte for byte.
 */
function bodyDetailOf({ detail }: TaosError, url: string): string | undefined {
  return detail === undefined || !/[?&]dialect=/u.test(url)
    ? undefined
    : cutText(detail, MAX_DETAIL);
}

function statusOf(error: TaosError): number {
  if (error instanceof DefaultPasswordError) return 503;
  if (error instanceof UnsupportedEncodingError) return 415;
  return error.code === ErrorCode.RPC_APP_ERROR ? 500 : errorHttpStatus(error.code);
}

/**
 * Sends an error in the TDengine 3 format: status 401 for authentication failures, 500 for internal
 * errors, 503 for the default password, and otherwise 200.
 */
export function sendError3(reply: FastifyReply, error: TaosError, settings: FormatSettings): void {
  if (error instanceof DefaultPasswordError)
    return sendJson(reply.code(statusOf(error)), errorResponse3(error));
  const isUnauthenticated =
    error.code === ErrorCode.RPC_AUTH_FAILURE || isAuthHeaderError(error.code);
  const status = error.code === ErrorCode.RPC_APP_ERROR ? 500 : isUnauthenticated ? 401 : 200;
  sendJson(reply.code(status), errorResponse3(asExpected(error, settings)));
}

/** Whether the code means a missing or malformed `Authorization` header. */
function isAuthHeaderError(code: number): boolean {
  return (
    code === ErrorCode.HTTP_NO_AUTH_INFO ||
    (code >= ErrorCode.HTTP_INVALID_AUTH_TYPE && code <= ErrorCode.HTTP_INVALID_TAOSD_AUTH)
  );
}

/** Converts a thrown value to an error that is safe to show to a client. */
export function asTaosError(error: unknown): TaosError {
  if (error instanceof TaosError) return error;
  const options = { cause: error };
  if (error instanceof CorruptionError) {
    const detail = error.message;
    return new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, { ...options, detail });
  }
  return new TaosError(ErrorCode.RPC_APP_ERROR, undefined, options);
}

/**
 * One bounded line of ASCII, since clients decode headers as Latin-1: other characters become `\uXXXX`, and control characters,
 * which would end the header, `?`. The position is given once, at the end.
 */
function detailOf(error: TaosError): string {
  if (error.detail === undefined) return '';
  const place = error.position === undefined ? '' : ` (at ${error.position})`;
  const detail =
    error.position === undefined
      ? error.detail
      : error.detail.replace(` at character ${error.position + 1}`, '');
  return `${cutText(detail, MAX_DETAIL)}${place}`
    .replaceAll(/\p{Cc}|\p{Cs}/gu, '?')
    .replaceAll('…', '...')
    .replaceAll(/[^ -~]/gu, escaped);
}

/** A character as JSON escapes, one per UTF-16 code unit. */
function escaped(character: string): string {
  return character
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('');
}
