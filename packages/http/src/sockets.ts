/** WebSockets on the REST port: the paths of other packages; any other upgrade is refused. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { hostOf } from '@tdnode/rpc';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Authenticator } from './authentication.ts';
import { sqlParametersOf } from './sql-parameters.ts';
import type { WebSocketPeer, WebSocketRoute } from './web-route.ts';

/** Bytes of one message. */
const MAX_MESSAGE_BYTES = 8 * 1024 * 1024;
/** Bytes of messages of one client that wait for their answer; then no more are read until some are done with. */
const MAX_WAITING_BYTES = 1024 * 1024;
/** What a message costs beside its bytes. */
const MESSAGE_BYTES = 1024;
/** What a client is told when the server stops: it may come again. */
const GOING_AWAY = 1001;

/** Takes upgrades for its routes. */
export class Sockets {
  readonly #routes: readonly WebSocketRoute[];
  readonly #authenticator: Authenticator;
  readonly #server = new WebSocketServer({ noServer: true, maxPayload: MAX_MESSAGE_BYTES });

  constructor(routes: readonly WebSocketRoute[], authenticator: Authenticator) {
    this.#routes = routes;
    this.#authenticator = authenticator;
  }

  /** Answers one upgrade. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', () => socket.destroy());
    const path = (request.url ?? '/').split('?', 1)[0];
    const route = this.#routes.find((one) => one.path === path);
    if (route === undefined) {
      socket.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
      return;
    }
    this.#server.handleUpgrade(request, socket, head, (client) =>
      this.#serve(client, route, request),
    );
  }

  /** Tells all clients that the server stops. */
  end(): void {
    for (const client of this.#server.clients) client.close(GOING_AWAY, 'this dnode is stopping');
  }

  /** Cuts off who has not left. */
  terminate(): void {
    for (const client of this.#server.clients) client.terminate();
  }

  #serve(client: WebSocket, route: WebSocketRoute, request: IncomingMessage): void {
    const peer: WebSocketPeer = {
      clientAddress: hostOf(request.socket),
      send: (message) =>
        new Promise((resolve) => {
          client.send(message, () => resolve()); // a client that has gone is told by 'close'
        }),
      close: (code, reason) => client.close(code, reason),
      sqlParameters: () => sqlParametersOf(request.url),
      login: (user, password) => this.#authenticator.admit(request, { user, password }),
    };
    const listener = route.accept(peer);
    let waiting = 0;
    client.on('message', (data: Buffer, isBinary: boolean) => {
      const bytes = data.length + MESSAGE_BYTES;
      waiting += bytes;
      if (waiting > MAX_WAITING_BYTES) client.pause();
      void listener.message(isBinary ? data : data.toString()).finally(() => {
        waiting -= bytes;
        if (client.isPaused && waiting <= MAX_WAITING_BYTES) client.resume();
      });
    });
    client.on('error', () => client.terminate());
    client.on('close', () => listener.closed());
  }
}
