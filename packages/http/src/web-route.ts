/** How a package declares the routes and WebSockets that it serves on the REST port. */
import type { AuthScheme } from './authentication.ts';
import type { SqlParameters } from './sql-parameters.ts';
import type { WebRequest } from './web-request.ts';

/** A set of paths and their handler. */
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
  /**
   * Returns the response to a failure, including an authentication failure, in the protocol's own
   * format. If absent or undefined, the REST API's error format is used.
   */
  failure?(error: unknown, request: WebRequest): WebResponse | undefined;
}

/** A response that a handler returns. */
export interface WebResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** An iterable is streamed with back-pressure; if it throws, the connection is aborted. */
  readonly body?: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

/** A path that accepts WebSocket connections. */
export interface WebSocketRoute {
  readonly path: string;
  /** Called for each new connection. Returns the listener for its messages. */
  accept(peer: WebSocketPeer): WebSocketListener;
}

/** The other end of a WebSocket. */
export interface WebSocketPeer {
  readonly clientAddress: string;
  /**
   * Sends a message. Resolves when the socket has accepted it, which gives the sender
   * back-pressure.
   */
  send(message: string | Uint8Array): Promise<void>;
  close(code: number, reason: string): void;
  /** The `dialect` and `tz` of the URL; throws TaosError if one is invalid. */
  sqlParameters(): SqlParameters;
  /** Checks a password, and then admits large messages; throws TaosError. */
  login(user: string, password: string): Promise<void>;
}

/** Receives the events of one WebSocket. */
export interface WebSocketListener {
  /**
   * Handles a text or binary message; the listener owns the bytes. Resolves when it has been
   * processed, and reading pauses while too many are pending. Never rejects.
   */
  message(data: string | Uint8Array): Promise<void>;
  closed(): void;
}
