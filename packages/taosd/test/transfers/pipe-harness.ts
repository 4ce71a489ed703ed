/** What tests of pipes share: a link that can be cut, and a comparison of both ends by SQL. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { until, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Server } from '../harness.ts';

/** Forwards TCP connections on loopback to a server's REST port. */
export class Cable {
  /** In both directions. */
  bytes = 0;
  to: Server | undefined;
  /** Each connection breaks after this many requests. */
  requestLimit = Infinity;
  #isCut = false;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((near) => {
    if (this.#isCut || this.to === undefined) return void near.destroy();
    const far = connect(this.to.port + 11, '127.0.0.1');
    let requests = 0;
    near.on('data', (data) => {
      if (data.includes('POST /') && ++requests > this.requestLimit)
        near.destroy(new Error('weak link'));
    });
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(one.setNoDelay());
      one.on('data', (data) => (this.bytes += data.length)).pipe(other);
      one.on('error', () => other.destroy());
      one.on('close', () => this.#sockets.delete(one));
    }
  });

  static async open(to?: Server): Promise<Cable> {
    const cable = new Cable();
    cable.to = to;
    await once(cable.#server.listen(0, '127.0.0.1'), 'listening');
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
}

/** Creates a user who may read and write all databases, and returns a token of it. */
export async function pipeToken(server: Server, user = 'plant'): Promise<string> {
  await sql(server, `create user ${user} pass 'Secret-12345'`);
  const [[token]] = await sql(server, `create token ${user} from user ${user}`);
  return String(token);
}

/** The rows of a statement, as objects. */
export async function objectsOf(server: Server, text: string) {
  const { head, data, desc } = await server.sql(text);
  if (data === undefined) throw new Error(`${text}: ${desc}`);
  return data.map((row) => Object.fromEntries(row.map((value, i) => [head[i], value])));
}

/** Waits until `show pipes` has these values for a pipe, and returns its row. */
export async function untilPipe(server: Server, name: string, values = {}) {
  let row;
  await until(async () => {
    row = (await objectsOf(server, 'show pipes')).find((one) => one.name === name);
    expect(row).toMatchObject(values);
  });
  return row;
}

/** The lines of a result in sorted order, with every digit of its numbers. */
export async function linesOf(server: Server, text: string): Promise<string[]> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}`, accept: 'text/csv' };
  const response = await fetch(`${server.rest}/rest/sql?dialect=3`, {
    method: 'POST',
    headers,
    body: text,
  });
  const body = await response.text();
  expect(response.headers.get('content-type'), `${text}: ${body.slice(0, 200)}`).toMatch(
    'text/csv',
  );
  return body.split('\r\n').slice(1, -1).sort();
}
