import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { abortConnection } from './abort-connection.ts';
import { watchHalfClosed } from './half-closed.ts';

/** Maximum queued requests per connection; exceeding it closes the connection. */
const MAX_WAITING = 1000;

type Handler = (request: IncomingMessage, response: ServerResponse) => void;
type Pair = readonly [IncomingMessage, ServerResponse];

/**
 * The requests of one connection. The entry lives as long as the connection, since a map entry per
 * request is costly (see `InFlightMap`).
 */
interface ConnectionQueue {
  /** The request being handled. */
  current: Pair | undefined;
  readonly waiting: Pair[];
}

/**
 * Handles the requests of each connection one at a time, so that pipelined statements take effect
 * in the order sent.
 */
export class RequestSerializer {
  readonly #handler: Handler;
  readonly #queues = new Map<Socket, ConnectionQueue>();
  #isEnding = false;

  constructor(handler: Handler) {
    this.#handler = handler;
  }

  /** Handles the request now, or queues it behind the connection's earlier ones. */
  enter(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    const queue = this.#queues.get(socket) ?? this.#add(socket);
    if (queue.current === undefined) this.#start(queue, [request, response]);
    else if (queue.waiting.length < MAX_WAITING) queue.waiting.push([request, response]);
    else abortConnection(socket);
  }

  /** Whether this connection has a fully received request that has no response yet. */
  isWorking(socket: Socket): boolean {
    return this.#queues.get(socket)?.current?.[0].complete === true;
  }

  /** Whether a part of a response has been written to this connection, and the rest has not. */
  isMidResponse(socket: Socket): boolean {
    const response = this.#queues.get(socket)?.current?.[1];
    return response !== undefined && response.headersSent && !response.writableEnded;
  }

  /** Aborts all responses that are not complete. */
  abort(): void {
    for (const { current } of this.#queues.values()) current?.[1].destroy();
  }

  /**
   * Closes each connection after its last pending response, which carries `Connection: close` if
   * its headers are still unsent.
   */
  end(): void {
    this.#isEnding = true;
    for (const { current, waiting } of this.#queues.values()) {
      if (current === undefined) continue;
      const [, response] = current;
      // Node.js takes this connection for an idle one, and would close it in order with bytes unsent.
      if (response.writableEnded && !response.writableFinished) response.destroy();
      if (!response.headersSent && waiting.length === 0) response.shouldKeepAlive = false;
    }
  }

  #add(socket: Socket): ConnectionQueue {
    const queue: ConnectionQueue = { current: undefined, waiting: [] };
    this.#queues.set(socket, queue);
    socket.once('close', () => this.#queues.delete(socket));
    socket.once('end', () => {
      if (queue.current !== undefined) watchHalfClosed(socket, () => queue.current?.[1]);
    });
    return queue;
  }

  #start(queue: ConnectionQueue, pair: Pair): void {
    queue.current = pair;
    const [request, response] = pair;
    if (this.#isEnding && queue.waiting.length === 0) response.shouldKeepAlive = false;
    response.on('close', () => this.#next(queue, request.socket));
    this.#handler(request, response);
  }

  #next(queue: ConnectionQueue, socket: Socket): void {
    queue.current = undefined;
    const following = socket.destroyed ? undefined : queue.waiting.shift();
    if (following !== undefined) this.#start(queue, following);
    else if (this.#isEnding) socket.end();
  }
}
