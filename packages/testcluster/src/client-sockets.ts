import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

/** Node.js publishes here each connection that a server of this process accepts. */
const CHANNEL = 'net.server.socket';

/** The connections that one server has accepted, so that a kill can end them without a response. */
export class ClientSockets {
  readonly #ports: readonly number[];
  readonly #sockets = new Set<Socket>();
  #isReset = false;

  constructor(ports: readonly number[]) {
    this.#ports = ports;
    subscribe(CHANNEL, this.#onAccepted);
  }

  /** Destroys the open connections, and all later ones. */
  reset(): void {
    this.#isReset = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.reset();
    unsubscribe(CHANNEL, this.#onAccepted);
  }

  readonly #onAccepted = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    if (!this.#ports.includes(socket.localPort ?? 0)) return;
    if (this.#isReset) return void socket.destroy();
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  };
}
