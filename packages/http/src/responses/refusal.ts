/**
 * Responses to input that never became a request: invalid HTTP, a timeout, or plaintext where TLS
 * is required.
 */
import type { Socket } from 'node:net';
import { ErrorCode, TaosError } from '@tdnode/common';
import { hostOf, type RateLimitedLog } from '@tdnode/rpc';
import { commonHeaders } from './responses.ts';
import { errorResponse } from '../formats/json/envelope.ts';

/** Responses by the error code of Node's HTTP parser. */
const refusals: Readonly<Record<string, readonly [status: string, code: number, why: string]>> = {
  ERR_HTTP_REQUEST_TIMEOUT: [
    '408 Request Timeout',
    ErrorCode.HTTP_PARSE_END_FAILED,
    'the request timed out',
  ],
  HPE_HEADER_OVERFLOW: [
    '431 Request Header Fields Too Large',
    ErrorCode.HTTP_PARSE_HEADER_FAILED,
    'the headers are longer than 16 KiB',
  ],
  HPE_INVALID_HEADER_TOKEN: [
    '400 Bad Request',
    ErrorCode.HTTP_PARSE_HEADER_KEY_FAILED,
    'a header contains an invalid character, such as a space before its colon',
  ],
};

function refusalOf(error: NodeJS.ErrnoException): (typeof refusals)[string] {
  const known = refusals[error.code ?? ''];
  if (known !== undefined) return known;
  return [
    '400 Bad Request',
    ErrorCode.HTTP_PARSE_ERROR_STATE,
    `invalid HTTP request: ${error.message}`,
  ];
}

/** Responds to invalid HTTP or a timeout, logs it, and closes the connection. */
export function refuse(error: NodeJS.ErrnoException, socket: Socket, log: RateLimitedLog): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  end(socket, refusalOf(error), log);
}

/** Rejects a plaintext connection under `restfulTls require`, without parsing its content. */
export function refusePlain(socket: Socket, log: RateLimitedLog): void {
  socket.on('error', () => socket.destroy());
  socket.resume();
  const why = 'this port requires TLS (restfulTls require): use https instead of http';
  end(socket, ['426 Upgrade Required', ErrorCode.HTTP_PARSE_ERROR_STATE, why], log);
}

function end(
  socket: Socket,
  [status, code, why]: (typeof refusals)[string],
  log: RateLimitedLog,
): void {
  log.warn(`refused ${code}`, `${hostOf(socket) || 'a client'}: ${why}`);
  const text = errorResponse(new TaosError(code, why));
  const lines = [`HTTP/1.1 ${status}`, 'Connection: close'];
  for (let i = 0; i < commonHeaders.length; i += 2)
    lines.push(`${commonHeaders[i]!}: ${commonHeaders[i + 1]!}`);
  lines.push(`Content-Length: ${Buffer.byteLength(text)}`, '', text);
  socket.end(lines.join('\r\n'), () => socket.destroy());
}
