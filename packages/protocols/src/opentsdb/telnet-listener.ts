/**
 * OpenTSDB's telnet protocol: lines over TCP, without a password, so it is off unless a port is given, and on loopback unless
 * told otherwise. Lines of a moment are stored together; a client that is faster than the disk is made to wait.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { sentenceOf } from '@tdnode/common';
import { socketsWithin } from '@tdnode/rpc';
import { readPoints, type Point } from '../add-point.ts';
import type { ListenerOptions } from '../services.ts';
import { INVALID_LINE, linesOf, pointOfLine } from './put.ts';

/** Bytes that a line may have. */
const LINE_MAX = 16_384;
/** Characters of a line that tells of a bad one. */
const REPLY_MAX = 200;
const CONNECTIONS_MAX = 1000;
/** What part of the process' open files these may be, where there are few. */
const SHARE_OF_FILES = 1 / 16;
/** Points that a client may be ahead of the store. */
const WAITING_MAX = 5000;

/** An open port for `put` lines. */
export class TelnetListener {
  readonly #options: ListenerOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(options: ListenerOptions) {
    this.#options = options;
    // A client that has sent everything, as `nc` does, still hears what was wrong.
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#serve(socket));
    this.#server.maxConnections = socketsWithin(CONNECTIONS_MAX, SHARE_OF_FILES);
  }

  /** Opens the port; rejects when it is taken. Resolves with its number. */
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

  /** Reads as fast as points are stored: the loop takes the next piece when the last one is done. */
  async #read(socket: Socket): Promise<void> {
    let rest: Buffer = Buffer.alloc(0);
    try {
      for await (const piece of socket.iterator({
        destroyOnReturn: false,
      }) as AsyncIterable<Buffer>) {
        const bytes = Buffer.concat([rest, piece]);
        const end = bytes.lastIndexOf('\n') + 1;
        rest = bytes.subarray(end);
        await this.#take(socket, linesOf(bytes.subarray(0, end)));
        if (rest.length > LINE_MAX) throw new Error(`a line is longer than ${LINE_MAX} bytes`);
      }
      await this.#take(socket, linesOf(rest));
      socket.end();
    } catch (error) {
      socket.end(`${sentenceOf(error)}\n`).destroySoon();
    }
  }

  async #take(socket: Socket, lines: readonly (string | undefined)[]): Promise<void> {
    let points: Point[] = [];
    const replies: string[] = [];
    for (const line of lines) {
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
    await reply(socket, replies);
  }

  /** Stores points and says what is wrong with some. */
  async #store(points: readonly Point[]): Promise<readonly string[]> {
    const { data, db, user } = this.#options;
    const { refusals } = await data.writePoints(db, readPoints(points), { user });
    return refusals.map(({ reason }) => `put: ${reason}`);
  }
}

/** A client that does not read what is wrong with its lines is not read either, instead of filling the memory. */
async function reply(socket: Socket, lines: readonly string[]): Promise<void> {
  if (lines.length === 0 || socket.destroyed) return;
  const text = lines.map((line) => `${line.slice(0, REPLY_MAX)}\n`).join('');
  if (socket.write(text)) return;
  const waiting = new AbortController();
  const { signal } = waiting;
  await Promise.race([once(socket, 'drain', { signal }), once(socket, 'close', { signal })]);
  waiting.abort();
}
