import type { Server } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Routes new connections to `onConnection` instead of the server's current listeners. Returns a
 * function that passes a socket, or a wrapper of it, on to those listeners.
 */
export function interceptConnections(
  server: Server,
  onConnection: (socket: Socket) => void,
): (socket: Socket) => void {
  const listeners = server.listeners('connection');
  server.removeAllListeners('connection');
  server.on('connection', onConnection);
  return (socket) => {
    for (const listener of listeners) Reflect.apply(listener, server, [socket]);
  };
}
