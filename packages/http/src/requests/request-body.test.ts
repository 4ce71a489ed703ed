import { connect, type Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { Account, ResourcePool, ScratchDisk } from '@tdnode/common';
import { MemoryFileSystem, pause, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { RestServer } from '../rest-server.ts';
import { basic, options } from '../testing/rest-harness.ts';

const BYTES = 1_000_000;
const SQL = Buffer.from('rows 1'.padEnd(BYTES));

async function serve(diskBytes: number): Promise<{ pool: ResourcePool; port: number }> {
  const pool = ResourcePool.of({ input: 2 * BYTES, disk: diskBytes });
  const scratch = new ScratchDisk({
    fs: new MemoryFileSystem(),
    folder: '/tmp',
    minimum: { bytes: 0 },
  });
  const service = {
    ...options.service,
    isKnown: () => true,
    openAccount: () => new Account(pool),
    scratch,
  };
  const timeouts = { headersTimeoutMs: 600_000, requestTimeoutMs: 600_000 };
  const server = new RestServer({ ...options, ...timeouts, service, recordSql: false });
  onTestFinished(() => server.close());
  return { pool, port: await server.listen() };
}

/** Sends a request without its last byte. */
function stall(port: number): Socket {
  const socket = connect(port, '127.0.0.1');
  socket.write(
    `POST /rest/sql HTTP/1.0\r\nAuthorization: ${basic}\r\nContent-Length: ${BYTES}\r\n\r\n`,
  );
  socket.write(SQL.subarray(0, -1));
  return socket;
}

async function post(port: number, isCompressed: boolean): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}/rest/sql`, {
    method: 'POST',
    headers: { authorization: basic, 'content-encoding': isCompressed ? 'gzip' : 'identity' },
    body: isCompressed ? gzipSync(SQL) : SQL,
  });
  return response.text();
}

test.each([100 * BYTES, 0])(
  'with %i bytes of disk, bodies pass stalled ones, and none leaves anything behind',
  async (diskBytes) => {
    const { pool, port } = await serve(diskBytes);
    const [slow, ...gone] = [stall(port), stall(port), stall(port)];
    await until(() => pool.takenBytes('disk') + pool.takenBytes('buffers') > 0);
    const responses = await Promise.all(
      Array.from({ length: 8 }, (_, i) => post(port, i % 2 === 0)),
    );
    slow.write(' ');
    responses.push((await slow.toArray()).join(''));
    for (const response of responses) expect(response).toContain('"status":"succ"');
    for (const socket of gone) socket.destroy();
    await until(() => expect(pool.usage()).toEqual([]));
  },
);

test('a short body may arrive in pieces', async () => {
  const { port } = await serve(0);
  await post(port, false);
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  socket.write(`POST /rest/sql HTTP/1.0\r\nAuthorization: ${basic}\r\nContent-Length: 7\r\n\r\n`);
  for (const piece of ['ro', 'ws 1', '2']) {
    await pause();
    socket.write(piece);
  }
  expect((await socket.toArray()).join('')).toContain('"rows":12');
});
