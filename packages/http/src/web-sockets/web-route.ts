/** How a package declares the WebSockets that it serves on the REST port. */
import type { RecordSql } from '../requests/record-sql.ts';
import type { SqlParameters } from '../requests/sql-parameters.ts';

/** A path that accepts WebSocket connections. */
export interface WebSocketRoute {
  readonly path: string;
  /** A connection that has not logged in after this time is closed. Default: 20 s. */
  readonly loginTimeoutMs?: number;
  /** Called for each new connection. Returns the listener for its messages. */
  accept(peer: WebSocketPeer): WebSocketListener;
}

/** The other end of a WebSocket. */
export interface WebSocketPeer {
  readonly clientAddress: string;
  /** Undefined unless statements are logged. */
  readonly recordSql?: RecordSql | undefined;
  /**
   * Sends a message. Resolves when the socket has accepted it, which gives the sender
   * back-pressure.
   */
  send(message: string | Uint8Array): Promise<void>;
  close(code: number, reason: string): void;
  /** The `dialect` and `tz` of the URL; throws TaosError if one is invalid. */
  sqlParameters(): SqlParameters;
  /** An error with the code that `compatibleWith` promises to TDengine 3's connectors. */
  asExpected(error: unknown): unknown;
  /** Checks a password, and then admits large messages; throws TaosError. */
  login(user: string, password: string): Promise<void>;
}

/** Receives the events of one WebSocket. */
export interface WebSocketListener {
  /**
   * Handles a text or binary message; the listener owns the bytes. Resolves when it has been
   * processed, in order. Reading pauses while too many are pending. Never rejects.
   */
  message(data: string | Uint8Array): Promise<void>;
  closed(): void;
}
