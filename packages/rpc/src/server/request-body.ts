import type { IncomingMessage } from 'node:http';
import { ErrorCode, TaosError } from '@tdnode/common';

/**
 * Reads the body of an authenticated request into a new buffer. Throws TaosError, before
 * allocating, if Content-Length is missing or above `maxBytes`, and also if the body is shorter
 * than declared.
 */
export async function readBody(request: IncomingMessage, maxBytes: number): Promise<Uint8Array> {
  const declared = request.headers['content-length'];
  const length = declared === undefined ? Number.NaN : Number(declared);
  if (!Number.isSafeInteger(length) || length < 0)
    throw refused('the request has no Content-Length');
  if (length > maxBytes)
    throw refused(`request body of ${length} bytes exceeds the limit of ${maxBytes}`);
  const body = new Uint8Array(length);
  let used = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    body.set(chunk, used);
    used += chunk.length;
  }
  if (used < length) throw refused(`request body has ${used} bytes, ${length} were declared`);
  return body;
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.SYN_INVALID_MSGLEN, undefined, { detail });
}
