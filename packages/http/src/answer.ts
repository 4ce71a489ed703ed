/** Short answers: acknowledgements, notices and errors, each in one write. */
import type { ServerResponse } from 'node:http';
import { CorruptionError, ErrorCode, TaosError, errorHttpStatus } from '@tdnode/common';
import { isFromBrowser } from './browser.ts';
import { JSON_TYPE, errorAnswer, errorAnswer3 } from './json/envelope.ts';

/** Characters of a detail in `X-Taos-Detail` at most, before escaping. */
const MAX_DETAIL = 512;

/** Headers of every answer of this type, as name and value in turn. */
export function headersOf(contentType: string): readonly string[] {
  return contentType === JSON_TYPE ? commonHeaders : ['Content-Type', contentType, ...anyHeaders];
}

/** Headers that let the pages of other sites read a response. */
export const corsHeaders: Readonly<Record<string, string>> = {
  'Access-Control-Allow-Origin': '*',
  'Access-Control-Allow-Methods': 'POST, GET, OPTIONS, DELETE, PUT',
  'Access-Control-Allow-Headers': 'Accept, Authorization, Content-Type, X-Requested-With',
};

const anyHeaders: readonly string[] = Object.entries(corsHeaders).flat();

/** Headers of every answer in JSON. */
export const commonHeaders: readonly string[] = ['Content-Type', JSON_TYPE, ...anyHeaders];

/** Sends a whole text. */
export function sendText(
  response: ServerResponse,
  status: number,
  text: string | Buffer,
  headers: readonly string[] = [],
): void {
  const length = String(Buffer.byteLength(text));
  response.writeHead(status, [...commonHeaders, 'Content-Length', length, ...headers]);
  response.end(text);
}

/** Sends an error with its code, its status and, as a header, what helps. */
export function sendError(response: ServerResponse, error: TaosError): void {
  const headers: string[] = [];
  let status = errorHttpStatus(error.code);
  if (error.code === ErrorCode.HTTP_NO_AUTH_INFO && !isFromBrowser(response.req.headers))
    headers.push('WWW-Authenticate', 'Basic');
  if (error.code === ErrorCode.RPC_APP_ERROR) status = 500;
  const detail = detailOf(error);
  if (detail !== '')
    headers.push('X-Taos-Detail', detail, 'Access-Control-Expose-Headers', 'X-Taos-Detail');
  // Behind a string Node would encode the headers' bytes once more.
  sendText(response, status, Buffer.from(errorAnswer(error)), headers);
}

/** An error as TDengine 3 sends it: only who is not let in gets another status than 200. */
export function sendError3(response: ServerResponse, error: TaosError): void {
  const isStranger = error.code === ErrorCode.RPC_AUTH_FAILURE || isAuthorization(error.code);
  const status = error.code === ErrorCode.RPC_APP_ERROR ? 500 : isStranger ? 401 : 200;
  sendText(response, status, Buffer.from(errorAnswer3(error)));
}

/** The codes for an `Authorization` that is missing or of no known form. */
function isAuthorization(code: number): boolean {
  return (
    code === ErrorCode.HTTP_NO_AUTH_INFO ||
    (code >= ErrorCode.HTTP_INVALID_AUTH_TYPE && code <= ErrorCode.HTTP_INVALID_TAOSD_AUTH)
  );
}

/** What may be told of any thrown thing. */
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
  return `${detail.slice(0, MAX_DETAIL)}${place}`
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
