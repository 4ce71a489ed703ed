import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { hostOf } from '@tdnode/rpc';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Authenticator } from './authentication.ts';
import { LoginBudget } from './login-budget.ts';
import { sqlParametersOf } from './sql-parameters.ts';
import type { WebSocketPeer, WebSocketRoute } from './web-route.ts';

const MAX_MESSAGE_BYTES = 8 * 1024 * 1024;
/** Reading from a client pauses while its unprocessed messages exceed this. */
const MAX_WAITING_BYTES = 1024 * 1024;
/** Overhead charged per message. */
const MESSAGE_OVERHEAD_BYTES = 1024;
/** The close code at shutdown; the client may reconnect. */
const GOING_AWAY = 1001;
/** Pings keep proxies from closing a connection that waits long for a response. */
const PING_MS = 30_000;

/**
 * Serves the WebSocket routes of other packages on the REST port. An upgrade on any other path gets
 * 404.
 */
export class WebSockets {
  readonly #routes: readonly WebSocketRoute[];
  readonly #authenticator: Authenticator;
  readonly #beforeLogin = new LoginBudget();
  readonly #server = new WebSocketServer({ noServer: true, maxPayload: MAX_MESSAGE_BYTES });

  constructor(routes: readonly WebSocketRoute[], authenticator: Authenticator) {
    this.#routes = routes;
    this.#authenticator = authenticator;
  }

  /** Handles one upgrade request. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', () => socket.destroy());
    const path = (request.url ?? '/').split('?', 1)[0];
    const route = this.#routes.find((one) => one.path === path);
    if (route === undefined) {
      socket.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
      return;
    }
    this.#server.handleUpgrade(request, socket, head, (client) => {
      this.#beforeLogin.watch(client, socket);
      this.#serve(client, route, request);
    });
  }

  /** Starts the closing handshake with all clients. */
  end(): void {
    for (const client of this.#server.clients) client.close(GOING_AWAY, 'this dnode is stopping');
  }

  /** Forcibly disconnects the remaining clients. */
  terminate(): void {
    for (const client of this.#server.clients) client.terminate();
  }

  #serve(client: WebSocket, route: WebSocketRoute, request: IncomingMessage): void {
    const peer: WebSocketPeer = {
      clientAddress: hostOf(request.socket),
      send: (message) =>
        new Promise((resolve) => {
          client.send(message, () => resolve()); // a disconnect is reported through 'close'
        }),
      close: (code, reason) => client.close(code, reason),
      sqlParameters: () => sqlParametersOf(request.url),
      login: async (user, password) => {
        await this.#authenticator.admit(request, { user, password });
        this.#beforeLogin.release(client);
      },
    };
    const listener = route.accept(peer);
    let waiting = 0;
    // Before the login, any waiting message may be the one that lifts the limit for the next.
    const mustPause = (): boolean =>
      waiting > (this.#beforeLogin.has(client) ? 0 : MAX_WAITING_BYTES);
    client.on('message', (data: Buffer, isBinary: boolean) => {
      const bytes = data.length + MESSAGE_OVERHEAD_BYTES;
      waiting += bytes;
      if (mustPause()) client.pause();
      void listener.message(isBinary ? data : data.toString()).finally(() => {
        waiting -= bytes;
        if (client.isPaused && !mustPause()) client.resume();
      });
    });
    client.on('error', () => client.terminate());
    const pings = setInterval(() => client.ping(), PING_MS).unref();
    client.on('close', () => {
      clearInterval(pings);
      this.#beforeLogin.release(client);
      listener.closed();
    });
  }
}
