import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { InputClaim, cutText, errorMessageOf } from '@tdnode/common';
import { socketsWithin } from '@tdnode/rpc';
import type { Point } from '../add-point.ts';
import type { ListenerOptions } from '../services.ts';
import { INVALID_LINE, linesOf, pointOfLine, readMetrics } from './put.ts';

/** Maximum bytes of a line. */
const LINE_MAX = 16_384;
/** Maximum characters of an error reply. */
const REPLY_MAX = 200;
const CONNECTIONS_MAX = 1000;
/** The fraction of the open file limit that these connections may use. */
const SHARE_OF_FILES = 1 / 16;
/** Maximum points buffered before they are written. */
const WAITING_MAX = 5000;
/** The memory of points, for each byte of their lines. */
const BYTES_PER_BYTE = 16;

/**
 * The listener for OpenTSDB's telnet protocol: `put` lines over TCP. It has no authentication, so
 * it is off by default and binds to loopback unless configured otherwise. Lines that arrive
 * together are written together, with back-pressure on the client.
 */
export class TelnetListener {
  readonly #options: ListenerOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(options: ListenerOptions) {
    this.#options = options;
    // A client that half-closes after sending, as `nc` does, still receives the error replies.
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#serve(socket));
    this.#server.maxConnections = socketsWithin(CONNECTIONS_MAX, SHARE_OF_FILES);
  }

  /** Opens the port and resolves with its number. Rejects if it is in use. */
  async listen(): Promise<number> {
    const { port, host } = this.#options;
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(port, host, resolve);
    });
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    void this.#read(socket); // never rejects
  }

  /** Reads the next chunk only after the previous one is stored. */
  async #read(socket: Socket): Promise<void> {
    using account = this.#options.data.openAccount(this.#options.user);
    const claim = new InputClaim(account);
    const handle = async (lines: Buffer): Promise<void> => {
      const replies = await claim.run(lines.length * BYTES_PER_BYTE, () => this.#take(lines));
      await reply(socket, replies);
    };
    let rest: Buffer = Buffer.alloc(0);
    try {
      for await (const piece of socket.iterator({
        destroyOnReturn: false,
      }) as AsyncIterable<Buffer>) {
        const bytes = Buffer.concat([rest, piece]);
        const end = bytes.lastIndexOf('\n') + 1;
        rest = bytes.subarray(end);
        await handle(bytes.subarray(0, end));
        if (rest.length > LINE_MAX) throw new Error(`a line is longer than ${LINE_MAX} bytes`);
      }
      await handle(rest);
      socket.end();
    } catch (error) {
      socket.end(`${errorMessageOf(error)}\n`).destroySoon();
    }
  }

  /** Stores whole lines, and returns the replies. */
  async #take(lines: Buffer): Promise<string[]> {
    let points: Point[] = [];
    const replies: string[] = [];
    for (const line of linesOf(lines)) {
      const point = line === undefined ? INVALID_LINE : pointOfLine(line);
      if (typeof point === 'string') replies.push(point);
      else if (point !== undefined) points.push(point);
      else if (line?.trim() === 'version')
        replies.push('TDnode supports the put command of OpenTSDB');
      if (points.length < WAITING_MAX) continue;
      replies.push(...(await this.#store(points)));
      points = [];
    }
    if (points.length > 0) replies.push(...(await this.#store(points)));
    return replies;
  }

  /** Writes points and returns an error reply for each refused one. */
  async #store(points: readonly Point[]): Promise<readonly string[]> {
    const { data, db, user } = this.#options;
    const { refusals } = await data.writePoints(db, readMetrics(points), { user });
    return refusals.map(({ reason }) => `put: ${reason}`);
  }
}

/**
 * Sends replies and waits for the socket to drain, so that a client that does not read them cannot
 * exhaust memory.
 */
async function reply(socket: Socket, lines: readonly string[]): Promise<void> {
  if (lines.length === 0 || socket.destroyed) return;
  const text = lines.map((line) => `${cutText(line, REPLY_MAX)}\n`).join('');
  if (socket.write(text)) return;
  const waiting = new AbortController();
  const { signal } = waiting;
  await Promise.race([once(socket, 'drain', { signal }), once(socket, 'close', { signal })]);
  waiting.abort();
}
