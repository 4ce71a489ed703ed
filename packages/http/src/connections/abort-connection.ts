import type { Socket } from 'node:net';
import { tcpSocketOf } from './tls-gate.ts';

/**
 * Ends a connection whose response is incomplete, with a TCP reset. In HTTP/1.0, which nginx speaks
 * to its servers by default, an orderly close would say that the body is complete.
 */
export function abortConnection(socket: Socket): void {
  // A socket that is being shut down has sent all of its responses, and cannot be reset.
  if (socket.writable) tcpSocketOf(socket).resetAndDestroy();
  socket.destroy();
}
