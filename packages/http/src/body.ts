/**
 * Request bodies, limited in size both as received and as decompressed. A body is decompressed only
 * for an authenticated client.
 */
import type { IncomingMessage } from 'node:http';
import { gunzip } from 'node:zlib';
import { ErrorCode, TaosError, freeBuffers } from '@tdnode/common';

/** Applies before and after decompression. */
const MAX_BODY_BYTES = 8 * 1024 * 1024;

/**
 * Maximum bytes of a rejected body that are drained so that the client gets to read the response.
 */
const MAX_DISCARDED_BYTES = 8 * MAX_BODY_BYTES;

const empty = Buffer.alloc(0);

/** Concatenates one or more chunks whose total length is `bytes`. */
type JoinPieces = (pieces: readonly Buffer[], bytes: number) => Buffer;

/**
 * Collects the body. Rejects with 4356 if it is too large, and also rejects if the client
 * disconnects.
 */
export function readBody(request: IncomingMessage, join: JoinPieces): Promise<Buffer> {
  const declared = Number(request.headers['content-length'] ?? Number.NaN);
  if (declared > MAX_BODY_BYTES) return Promise.reject(tooLarge());
  if (declared === 0) {
    request.resume();
    return Promise.resolve(empty);
  }
  return new Promise((resolve, reject) => {
    let pieces: Buffer[] = [];
    let size = 0;
    const finish = (): void => {
      resolve(pieces.length === 0 ? empty : join(pieces, size));
      if (pieces.length > 1) freeBuffers(pieces);
    };
    request.on('data', (chunk: Buffer) => {
      size += chunk.length;
      pieces.push(chunk);
      if (size === declared) finish();
      else if (size > MAX_BODY_BYTES) {
        pieces = [];
        reject(tooLarge());
      }
    });
    if (Number.isNaN(declared)) request.on('end', finish);
    request.on('error', reject); // includes a client disconnect
  });
}

/** Drains the rest of a body, or destroys the connection if it exceeds `MAX_DISCARDED_BYTES`. */
export function discardBody(request: IncomingMessage): void {
  if (request.readableEnded) return;
  let size = 0;
  request.removeAllListeners('data'); // releases the chunks collected so far
  request.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size > MAX_DISCARDED_BYTES) request.destroy();
  });
}

/** Decompresses a body with `Content-Encoding: gzip`. Fails for other encodings. */
export function decompressBody(request: IncomingMessage, body: Buffer): Buffer | Promise<Buffer> {
  const encoding = request.headers['content-encoding'];
  if (encoding === undefined || encoding === 'identity') return body;
  if (!/^(x-)?gzip$/iu.test(encoding))
    throw unreadable(`Content-Encoding ${encoding} is not supported`);
  return new Promise((resolve, reject) => {
    gunzip(body, { maxOutputLength: MAX_BODY_BYTES }, (error, decompressed) => {
      if (error === null) resolve(decompressed);
      else if ('code' in error && error.code === 'ERR_BUFFER_TOO_LARGE') reject(tooLarge());
      else reject(unreadable('the gzip body is truncated or corrupt'));
    });
  });
}

function tooLarge(): TaosError {
  const detail = `the body is limited to ${MAX_BODY_BYTES} bytes, before and after decompression`;
  return new TaosError(ErrorCode.HTTP_REQUSET_TOO_BIG, undefined, { detail });
}

function unreadable(detail: string): TaosError {
  return new TaosError(ErrorCode.HTTP_PARSE_CHUNK_FAILED, undefined, { detail });
}
