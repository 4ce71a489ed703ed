import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** The time between two checks of a connection. */
const CHECK_MS = 250;
/** The time without output after which a client that takes no interim response counts as gone. */
const MAX_QUIET_MS = 2000;

/**
 * Watches a connection whose client has closed its sending side while a response is due.
 *
 * That client may be waiting for the response, as `nc -N` is, or it may have disconnected, and then
 * its query must end. TCP shows the difference only after more data: a closed socket answers it
 * with a reset, which makes the next write fail. So a late response is preceded by interim ones,
 * at growing intervals.
 */
export function watchHalfClosed(
  socket: Socket,
  currentResponse: () => ServerResponse | undefined,
): void {
  let bytesWritten = socket.bytesWritten;
  let quietMs = 0;
  let nextInterimMs = CHECK_MS;
  const check = (): void => {
    const response = currentResponse();
    // Pending output will show the difference by itself.
    if (response === undefined || !socket.writable || socket.writableLength > 0) return;
    quietMs = socket.bytesWritten === bytesWritten ? quietMs + CHECK_MS : 0;
    const takesInterim = !response.headersSent && response.req.httpVersion === '1.1';
    if (takesInterim && quietMs >= nextInterimMs) {
      response.writeContinue();
      nextInterimMs *= 2;
    }
    if (!takesInterim && quietMs >= MAX_QUIET_MS) response.destroy();
    bytesWritten = socket.bytesWritten;
  };
  const timer = setInterval(check, CHECK_MS).unref();
  socket.once('close', () => clearInterval(timer));
}
