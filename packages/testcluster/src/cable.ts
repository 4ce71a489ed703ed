import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Passage } from './passage.ts';

const LOOPBACK = '127.0.0.1';

/** Forwards TCP connections on loopback. A cut resets them, so that no end waits for a timeout. */
export class Cable {
  /** In both directions. */
  bytes = 0;
  /** The port at the far end. Without one, connections are reset. */
  to: number | undefined;
  /** Each connection breaks after this many POST requests. */
  requestLimit = Infinity;
  /** The ways to the far end, and back. */
  readonly out = new Passage();
  readonly back = new Passage();
  #isCut = false;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((near) => this.#forward(near));

  static async open(to?: number): Promise<Cable> {
    const cable = new Cable();
    cable.to = to;
    await once(cable.#server.listen(0, LOOPBACK), 'listening');
    return cable;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  restore(): void {
    this.#isCut = false;
  }

  close(): void {
    this.cut();
    this.#server.close();
  }

  #forward(near: Socket): void {
    if (this.#isCut || this.to === undefined) return void near.destroy();
    const far = connect(this.to, LOOPBACK);
    let requests = 0;
    near.on('data', (data) => {
      if (data.includes('POST /') && ++requests > this.requestLimit)
        near.destroy(new Error('weak link'));
    });
    this.#join(near, far, this.out);
    this.#join(far, near, this.back);
  }

  #join(one: Socket, other: Socket, passage: Passage): void {
    this.#sockets.add(one.setNoDelay());
    one.on('data', (data) => (this.bytes += data.length));
    one.pipe(passage.newStream()).pipe(other);
    one.on('error', () => passage.send(() => other.destroy()));
    one.on('close', () => this.#sockets.delete(one));
  }
}
