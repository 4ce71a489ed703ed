import { Duplex } from 'node:stream';
import type { TaskQueue } from './task-queue.ts';
import { SimulatedTimer } from './timers.ts';

/** What the sockets of one simulation share. */
export interface Wire {
  readonly queue: TaskQueue;
  /** The time that the next packet takes. */
  latencyMs(): number;
  /** Called for each packet of data that arrives. */
  onPacket(fromPort: number, bytes: number): void;
}

type Done = (error?: Error | null) => void;

/** An error as Node.js gives it for a failed system call, such as `ECONNRESET`. */
export function socketError(code: string): Error {
  return Object.assign(new Error(code), { code });
}

/** One end of a connection. It has what servers and HTTP clients use of `net.Socket`, and unlimited buffers. */
export class SimulatedSocket extends Duplex {
  readonly localAddress = '127.0.0.1';
  readonly remoteAddress = '127.0.0.1';
  readonly localPort: number;
  remotePort: number;
  bytesRead = 0;
  bytesWritten = 0;
  timeout: number | undefined;
  readonly #wire: Wire;
  #peer: SimulatedSocket | undefined;
  #lastArrivalMs = 0;
  #idleTimer: SimulatedTimer | undefined;

  constructor(wire: Wire, ports: { local: number; remote: number }, allowHalfOpen = false) {
    super({ allowHalfOpen });
    this.#wire = wire;
    this.localPort = ports.local;
    this.remotePort = ports.remote;
  }

  get connecting(): boolean {
    return this.#peer === undefined;
  }

  join(other: SimulatedSocket): void {
    this.#peer = other;
    other.#peer = this;
  }

  override _read(): void {}

  override _writev(parts: { chunk: Buffer }[], done: Done): void {
    if (this.connecting) return void this.once('connect', () => this._writev(parts, done));
    const packet = Buffer.concat(parts.map(({ chunk }) => chunk));
    this.bytesWritten += packet.length;
    this.#idleTimer?.refresh();
    this.#send((peer) => {
      this.#wire.onPacket(this.localPort, packet.length);
      peer.bytesRead += packet.length;
      peer.#idleTimer?.refresh();
      peer.push(packet);
    });
    done();
  }

  override _final(done: Done): void {
    if (this.connecting) return void this.once('connect', () => this._final(done));
    this.#send((peer) => peer.push(null));
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#idleTimer?.close();
    if (!this.writableFinished) this.#send((peer) => peer.destroy(socketError('ECONNRESET')));
    this.#wire.queue.after(0, () => done(error));
  }

  setTimeout(ms: number, listener?: () => void): this {
    const isOn = ms > 0 && !this.destroyed;
    const expire = (): void => void this.emit('timeout');
    this.timeout = ms;
    this.#idleTimer?.close();
    this.#idleTimer = isOn ? new SimulatedTimer(this.#wire.queue, ms, expire) : undefined;
    if (listener !== undefined) this[isOn ? 'once' : 'off']('timeout', listener);
    return this;
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    return this.destroy();
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  /** Packets arrive in the order in which they were sent. */
  #send(deliver: (peer: SimulatedSocket) => void): void {
    const { queue } = this.#wire;
    const peer = this.#peer;
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, queue.nowMs + this.#wire.latencyMs());
    queue.at(this.#lastArrivalMs, () => {
      if (peer?.destroyed === false) deliver(peer);
    });
  }
}
