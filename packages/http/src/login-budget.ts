import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';

/** Parsing JSON can take many times its size in memory, so only users may send larger messages. */
export const MAX_BYTES_BEFORE_LOGIN = 64 * 1024;
/** The allowance for the frame headers of a message. */
const HEADER_BYTES = 4096;
/** Enough for the logins of about 10,000 clients at once. */
const MAX_TOTAL_BYTES = 16 * 1024 * 1024;
/** The memory of a buffer beside its bytes, which matters if they arrive one by one. */
const BUFFER_OVERHEAD_BYTES = 512;
const MESSAGE_TOO_BIG = 1009;

/** Closes a connection whose message exceeds `MAX_BYTES_BEFORE_LOGIN`. */
export function closeAsTooLarge(peer: { close(code: number, reason: string): void }): void {
  peer.close(
    MESSAGE_TOO_BIG,
    `a message of more than ${MAX_BYTES_BEFORE_LOGIN} bytes needs a login first`,
  );
}

/**
 * Limits the input that WebSockets hold before their login, each and all together. It counts the
 * socket's bytes, because `ws` reports only whole messages and has one size limit for all of them.
 */
export class LoginBudget {
  /** The bytes charged to each client without a login. */
  readonly #charges = new Map<WebSocket, number>();
  #totalBytes = 0;

  /** Limits a new client until `release`. It must be paused while one of its messages is handled. */
  watch(client: WebSocket, socket: Duplex): void {
    let unfinishedBytes = 0;
    let unfinishedChunks = 0;
    /** The chunk in which the last message ended may also hold the start of the next. */
    let carriedBytes = 0;
    const count = ({ length }: Buffer): void => {
      if (!this.has(client)) return void socket.off('data', count);
      unfinishedBytes += length;
      unfinishedChunks++;
      const overheadBytes = (unfinishedChunks + fragmentsOf(client)) * BUFFER_OVERHEAD_BYTES;
      this.#charge(client, carriedBytes + unfinishedBytes + overheadBytes);
      // `ws` has read this chunk already, so a pause means that it completed a message.
      if (client.isPaused) {
        carriedBytes = length;
        unfinishedBytes = 0;
        unfinishedChunks = 0;
      } else if (unfinishedBytes > MAX_BYTES_BEFORE_LOGIN + HEADER_BYTES) {
        refuse(client, socket);
      }
    };
    this.#charges.set(client, 0);
    socket.on('data', count);
  }

  /** Whether the client is still limited. */
  has(client: WebSocket): boolean {
    return this.#charges.has(client);
  }

  /** Forgets a client that has logged in or is gone. */
  release(client: WebSocket): void {
    this.#totalBytes -= this.#charges.get(client) ?? 0;
    this.#charges.delete(client);
  }

  #charge(client: WebSocket, bytes: number): void {
    this.#totalBytes += bytes - this.#charges.get(client)!;
    this.#charges.set(client, bytes);
    // A login is small, so dropping the largest holders keeps logins possible.
    while (this.#totalBytes > MAX_TOTAL_BYTES) {
      const [largest] = [...this.#charges].reduce((a, b) => (b[1] > a[1] ? b : a));
      this.release(largest);
      largest.terminate();
    }
  }
}

/** The frames of the unfinished message, each a buffer. `ws` has no public way to count them. */
function fragmentsOf(client: WebSocket): number {
  const { _receiver: receiver } = client as WebSocket & { _receiver: Record<string, Buffer[]> };
  return receiver['_fragments']!.length;
}

/**
 * Discards further input, which `ws` would collect during the closing handshake. Destroying the
 * socket instead would reset the connection, and the client might not get the reason.
 */
function refuse(client: WebSocket, socket: Duplex): void {
  socket.removeAllListeners('data');
  socket.resume();
  closeAsTooLarge(client);
  socket.end();
}
