import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Maximum queued requests per connection; exceeding it closes the connection. */
const MAX_WAITING = 1000;

type Handler = (request: IncomingMessage, response: ServerResponse) => void;
type Pair = readonly [IncomingMessage, ServerResponse];

/**
 * The requests of one connection. The entry lives as long as the connection, since a map entry per
 * request is costly (see `InFlightMap`).
 */
interface Line {
  /** The request being handled. */
  current: Pair | undefined;
  readonly waiting: Pair[];
}

/**
 * Handles the requests of each connection one at a time, so that pipelined statements take effect
 * in the order sent.
 */
export class Turns {
  readonly #handler: Handler;
  readonly #lines = new Map<Socket, Line>();
  #isEnding = false;

  constructor(handler: Handler) {
    this.#handler = handler;
  }

  /** Handles the request now, or queues it behind the connection's earlier ones. */
  enter(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    const line = this.#lines.get(socket) ?? this.#add(socket);
    if (line.current === undefined) this.#start(line, [request, response]);
    else if (line.waiting.length < MAX_WAITING) line.waiting.push([request, response]);
    else socket.destroy();
  }

  /** Whether this connection has a fully received request that has no response yet. */
  isWorking(socket: Socket): boolean {
    return this.#lines.get(socket)?.current?.[0].complete === true;
  }

  /**
   * Closes each connection after its last pending response, which carries `Connection: close` if
   * its headers are still unsent.
   */
  end(): void {
    this.#isEnding = true;
    for (const { current, waiting } of this.#lines.values()) {
      if (current === undefined || waiting.length > 0) continue;
      const [, response] = current;
      if (!response.headersSent) response.shouldKeepAlive = false;
    }
  }

  #add(socket: Socket): Line {
    const line: Line = { current: undefined, waiting: [] };
    this.#lines.set(socket, line);
    socket.once('close', () => this.#lines.delete(socket));
    return line;
  }

  #start(line: Line, pair: Pair): void {
    line.current = pair;
    const [request, response] = pair;
    if (this.#isEnding && line.waiting.length === 0) response.shouldKeepAlive = false;
    response.on('close', () => this.#next(line, request.socket));
    this.#handler(request, response);
  }

  #next(line: Line, socket: Socket): void {
    line.current = undefined;
    const following = socket.destroyed ? undefined : line.waiting.shift();
    if (following !== undefined) this.#start(line, following);
    else if (this.#isEnding) socket.end();
  }
}
