import type { ServerResponse } from 'node:http';

/**
 * Returns a signal that is aborted if the client disconnects before the response is complete.
 * Fastify's `request.signal` is aborted as soon as the body has been read.
 */
export function disconnectSignal(response: ServerResponse): AbortSignal {
  const abort = new AbortController();
  if (response.destroyed) abort.abort();
  response.on('close', () => {
    if (!response.writableFinished) abort.abort();
  });
  return abort.signal;
}
