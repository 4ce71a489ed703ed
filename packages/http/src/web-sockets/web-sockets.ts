import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { TaosError, type Intake } from '@tdnode/common';
import { hostOf } from '@tdnode/rpc';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Authenticator } from '../auth/authentication.ts';
import { LoginBudget } from './login-budget.ts';
import { MessageGate } from './message-gate.ts';
import type { RecordSql } from '../requests/record-sql.ts';
import { sqlParametersOf } from '../requests/sql-parameters.ts';
import { asExpected, type FormatSettings } from '../responses/response-format.ts';
import type { WebSocketPeer, WebSocketRoute } from './web-route.ts';

/** The close code at shutdown; the client may reconnect. */
const GOING_AWAY = 1001;
const POLICY_VIOLATION = 1008;
const LOGIN_TIMEOUT_MS = 20_000;
/** Pings keep proxies from closing a connection that waits long for a response. */
const PING_MS = 30_000;

/**
 * Serves the WebSocket routes of other packages on the REST port. An upgrade on any other path gets
 * 404.
 */
export class WebSockets {
  readonly #routes: readonly WebSocketRoute[];
  readonly #authenticator: Authenticator;
  readonly #intake: Intake;
  readonly #recordSql: RecordSql | undefined;
  readonly #settings: () => FormatSettings;
  readonly #beforeLogin = new LoginBudget();
  readonly #server = new WebSocketServer({ noServer: true });

  constructor(
    routes: readonly WebSocketRoute[],
    authenticator: Authenticator,
    intake: Intake,
    settings: () => FormatSettings,
    recordSql: RecordSql | undefined,
  ) {
    this.#recordSql = recordSql;
    this.#settings = settings;
    this.#routes = routes;
    this.#authenticator = authenticator;
    this.#intake = intake;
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
    request.socket.setTimeout(0);
    socket.unshift(head);
    const gate = new MessageGate(socket, this.#intake, this.#beforeLogin);
    this.#server.handleUpgrade(request, gate, Buffer.alloc(0), (client) =>
      this.#serve(client, gate, route, request),
    );
  }

  /** Starts the closing handshake with all clients. */
  end(): void {
    for (const client of this.#server.clients) client.close(GOING_AWAY, 'this dnode is stopping');
  }

  /** Forcibly disconnects the remaining clients. */
  terminate(): void {
    for (const client of this.#server.clients) client.terminate();
  }

  #serve(
    client: WebSocket,
    gate: MessageGate,
    route: WebSocketRoute,
    request: IncomingMessage,
  ): void {
    gate.onRefusal = (code, reason) => client.close(code, reason);
    const { loginTimeoutMs = LOGIN_TIMEOUT_MS } = route;
    const loginDeadline = setTimeout(
      () => gate.refuse(POLICY_VIOLATION, `no login within ${loginTimeoutMs / 1000} s`),
      loginTimeoutMs,
    ).unref();
    const peer: WebSocketPeer = {
      clientAddress: hostOf(request.socket),
      recordSql: this.#recordSql,
      send: (message) =>
        new Promise((resolve) => {
          client.send(message, () => resolve()); // a disconnect is reported through 'close'
        }),
      close: (code, reason) => client.close(code, reason),
      sqlParameters: () => sqlParametersOf(request.url),
      asExpected: (error) =>
        error instanceof TaosError ? asExpected(error, this.#settings()) : error,
      login: async (user, password) => {
        await this.#authenticator.admit(request, { user, password });
        clearTimeout(loginDeadline);
        gate.logIn(user);
      },
    };
    const listener = route.accept(peer);
    client.on('message', (data: Buffer, isBinary: boolean) => {
      void listener.message(isBinary ? data : data.toString()).finally(() => gate.markHandled());
    });
    client.on('error', () => client.terminate());
    const pings = setInterval(() => client.ping(), PING_MS).unref();
    client.on('close', () => {
      clearInterval(pings);
      clearTimeout(loginDeadline);
      listener.closed();
    });
  }
}
