/** How a package declares the routes and WebSockets that it serves on the REST port. */
import type { AuthScheme } from './authentication.ts';
import type { SqlParameters } from './sql-parameters.ts';
import type { WebRequest } from './web-request.ts';

/** Paths, and what serves them. */
export interface WebRoute {
  readonly methods: readonly string[];
  /** A path that ends in `/*` stands for all paths below it. */
  readonly paths: readonly string[];
  /** How the client is authenticated before `handle` is called. */
  readonly auth: AuthScheme;
  /** Values of `Content-Encoding` that the handler decodes itself. gzip is decoded for it. */
  readonly encodings?: readonly string[];
  /** Returns the response, or undefined after writing it to `request.response`. */
  handle(request: WebRequest): Promise<WebResponse | undefined>;
  /** The response to a failure, also of authentication, in the protocol's own form. Left out, or undefined: that of the REST API. */
  failure?(error: unknown, request: WebRequest): WebResponse | undefined;
}

/** What is sent. */
export interface WebResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** A stream is sent as fast as the client reads; an error in it breaks the response off. */
  readonly body?: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

/** A path where WebSockets are taken. */
export interface WebSocketRoute {
  readonly path: string;
  /** A client has come; what `accept` returns hears it. */
  accept(peer: WebSocketPeer): WebSocketListener;
}

/** The other end of a WebSocket. */
export interface WebSocketPeer {
  readonly clientAddress: string;
  /** Sends a message; resolves when the socket has taken it, so that a slow client slows its sender down. */
  send(message: string | Uint8Array): Promise<void>;
  close(code: number, reason: string): void;
  /** The `dialect` and `tz` of the URL; throws TaosError if one is invalid. */
  sqlParameters(): SqlParameters;
  /** Checks a password; throws TaosError. */
  login(user: string, password: string): Promise<void>;
}

/** What hears a WebSocket. */
export interface WebSocketListener {
  /** A text, or bytes that belong to the listener. Resolves when the message is done with: who sends faster is made to wait. Never rejects. */
  message(data: string | Uint8Array): Promise<void>;
  closed(): void;
}
