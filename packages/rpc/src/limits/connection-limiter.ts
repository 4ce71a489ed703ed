import type { Socket } from 'node:net';
import { hostOf } from '../server/client-address.ts';

/** The limit and callbacks of a `ConnectionLimiter`. */
export interface ConnectionLimiterOptions {
  readonly max: number;
  /** Whether a fully received request of this connection is being processed. */
  readonly isWorking: (socket: Socket) => boolean;
  /**
   * Called when a connection is refused or evicted, with the address that has the most connections.
   */
  readonly onFull: (address: string) => void;
}

/**
 * Limits the connections of a port and shares them fairly. One address may use all of them while
 * there is no competition. When the port is full, a new connection evicts one from the address that
 * has the most connections, provided that the evicted one is idle or its request is incomplete. So
 * no client can lock out others by opening sockets, and no running request is interrupted.
 */
export class ConnectionLimiter {
  readonly #options: ConnectionLimiterOptions;
  /** By address, oldest first. */
  readonly #sockets = new Map<string, Set<Socket>>();
  #count = 0;
  #onEmpty: (() => void) | undefined;

  constructor(options: ConnectionLimiterOptions) {
    this.#options = options;
  }

  /**
   * Registers a new connection. At the limit, evicts another connection, or destroys the new one if
   * none can be evicted.
   */
  enter(socket: Socket): void {
    const address = hostOf(socket);
    if (this.#sockets.get(address)?.has(socket) === true) return; // already counted: handed back after an HTTP upgrade request
    if (this.#count >= this.#options.max && !this.#evictOne(address)) return void socket.destroy();
    let sockets = this.#sockets.get(address);
    if (sockets === undefined) this.#sockets.set(address, (sockets = new Set()));
    sockets.add(socket);
    this.#count++;
    socket.once('close', () => this.#leave(address, socket));
  }

  /** Stops counting a connection that stays open. */
  leave(socket: Socket): void {
    this.#leave(hostOf(socket), socket);
  }

  /**
   * Destroys connections that never sent a byte, such as those that browsers open in advance. They
   * would otherwise stay open until they time out.
   */
  endUnused(): void {
    for (const sockets of this.#sockets.values())
      for (const socket of sockets) if (socket.bytesRead === 0) socket.destroy();
  }

  /** Resolves when no connection is open. */
  async allClosed(): Promise<void> {
    if (this.#count > 0) await new Promise<void>((resolve) => (this.#onEmpty = resolve));
  }

  #leave(address: string, socket: Socket): void {
    const sockets = this.#sockets.get(address);
    if (sockets?.delete(socket) !== true) return;
    this.#count--;
    if (this.#count === 0) this.#onEmpty?.();
    if (sockets.size === 0) this.#sockets.delete(address);
  }

  /**
   * Evicts a connection of the address that has the most connections, and returns false if none
   * qualifies. If that address is `newcomer`, the new connection's own, only never-used connections
   * qualify, because a client relies on its keep-alive connections.
   */
  #evictOne(newcomer: string): boolean {
    const own = this.#sockets.get(newcomer)?.size ?? 0;
    let [most, size] = [newcomer, own + 1];
    for (const [address, sockets] of this.#sockets)
      if (sockets.size > size) [most, size] = [address, sockets.size];
    this.#options.onFull(most);
    const { isWorking } = this.#options;
    for (const socket of this.#sockets.get(most) ?? []) {
      if (most === newcomer ? socket.bytesRead > 0 : isWorking(socket)) continue;
      this.#leave(most, socket);
      socket.destroy();
      return true;
    }
    return false;
  }
}
