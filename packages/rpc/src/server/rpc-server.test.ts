/** Tests calls over loopback sockets: responses, refusals and disconnects. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { blob, encode, struct, text, type Shape } from '@tdnode/codec';
import { TaosError, type Logger } from '@tdnode/common';
import { BUILD_LEVEL, NetworkError, RedirectError, call, stream } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { TEST_KEY, listeningServer, newClient, type NodeSettings } from '../../test/nodes.ts';
import { hashOf } from '../auth/authenticator.ts';
import { MAX_CALLS_IN_FLIGHT, MAX_CLOCK_SKEW_MS } from '../limits/limits.ts';
import { PROTOCOL_VERSION } from '../wire/version.ts';
import type { RpcServer } from './rpc-server.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

/** The boot id of each test server, which raw requests must name. */
const bootIds = new Map<string, string>();

async function serve(
  register: (server: RpcServer) => void,
  settings?: NodeSettings,
): Promise<string> {
  const { server, endPoint, start } = await listeningServer(register, settings);
  bootIds.set(endPoint, start);
  closing.push(() => server.close());
  return endPoint;
}

function client(settings?: NodeSettings): ReturnType<typeof newClient> {
  const made = newClient(settings);
  closing.push(() => made.client.close());
  return made;
}

const word: Shape<{ word: string }> = struct<{ word: string }>({ word: text(100) });
const echo = call({ name: 'test.echo', request: word, response: word, isIdempotent: true });
const joinRequest = call({ ...echo, name: 'test.knock', cluster: 'any' });
const small = call({
  name: 'test.small',
  request: struct<{ bytes: Uint8Array }>({ bytes: blob(1_000_000) }),
  response: word,
  isIdempotent: false,
  maxBytes: 1000,
});
const rows = stream({ name: 'test.rows', request: word, isIdempotent: true });

function refusalOf(promise: Promise<unknown>): Promise<TaosError> {
  return promise.then(
    () => expect.unreachable(),
    (error: TaosError) => error,
  );
}

test('concurrent calls each get their response', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request));
  const { client: rpcClient } = client();
  const words = Array.from({ length: 300 }, (_, i) => ({ word: `w${i}` }));
  expect(await Promise.all(words.map((w) => rpcClient.call(endPoint, echo, w)))).toEqual(words);
});

test('a stream that is refused at the limit of pending calls does not block later calls', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request));
  const { client: rpcClient } = client();
  const limits = { signal: AbortSignal.abort() };
  const pending = Array.from({ length: MAX_CALLS_IN_FLIGHT }, () =>
    refusalOf(rpcClient.call(endPoint, echo, { word: 'cancelled' }, limits)),
  );
  const refused = rpcClient.stream(endPoint, rows, { word: 'over the limit' });
  const error = await refusalOf(refused[Symbol.asyncIterator]().next());
  expect(error.detail).toContain('already pending');
  await Promise.all(pending);
  expect(await rpcClient.call(endPoint, echo, { word: 'later' })).toEqual({ word: 'later' });
});

test('errors and redirect targets arrive unchanged', async () => {
  const endPoint = await serve((server) =>
    server.handle(echo, async ({ word: what }) => {
      if (what === 'redirect') throw new RedirectError(['h2:6030', 'h3:6030']);
      if (what === 'bug') throw new Error('oops');
      throw new TaosError(534, 'Syntax error in SQL', { detail: 'near "x"', position: 7 });
    }),
  );
  const { client: rpcClient } = client();
  const ask = (what: string): Promise<TaosError> =>
    refusalOf(rpcClient.call(endPoint, echo, { word: what }));
  const { code, message, detail, position } = await ask('error');
  expect({ code, message, detail, position }).toEqual({
    code: 534,
    message: 'Syntax error in SQL',
    detail: 'near "x"',
    position: 7,
  });
  const redirect = await ask('redirect');
  expect(redirect).toBeInstanceOf(RedirectError);
  expect((redirect as RedirectError).where).toEqual(['h2:6030', 'h3:6030']);
  expect(await ask('bug')).toMatchObject({ code: 12, detail: 'oops' });
});

test('a wrong secret is refused on both sides, with one line in the log', async () => {
  const lines: string[] = [];
  const logger: Logger = {
    error: () => {},
    warn: (_m, line) => lines.push(line),
    info: () => {},
    debug: () => {},
  };
  const handler = vi.fn(async (request: { word: string }) => request);
  const endPoint = await serve((server) => server.handle(echo, handler), { logger });
  const { client: outsider } = client({ key: new Uint8Array(32).fill(8) });
  for (let i = 0; i < 3; i++) {
    const error = await refusalOf(outsider.call(endPoint, echo, { word: 'a' }));
    expect(error).toMatchObject({ code: 3, detail: expect.stringContaining('clusterSecret') });
  }
  expect(handler).not.toHaveBeenCalled();
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain('clusterSecret must be equal on all dnodes');
});

test('a response from a server without the secret is rejected', async () => {
  const endPoint = await serve((server) =>
    server.handleRaw('/rpc/test.echo', async (_q, response) => {
      response.end(encode(word, { word: 'trust me' }));
    }),
  );
  const { client: rpcClient } = client();
  const error = await refusalOf(rpcClient.call(endPoint, echo, { word: 'a' }));
  expect(error).toMatchObject({ code: 3, detail: expect.stringContaining(endPoint) });
});

test('a foreign cluster is refused, except for join requests', async () => {
  const endPoint = await serve((server) => {
    server.handle(echo, async (request) => request);
    server.handle(joinRequest, async (_request, { caller }) => ({ word: caller.clusterId }));
  });
  const { client: foreign } = client({ clusterId: 'c2' });
  const error = await refusalOf(foreign.call(endPoint, echo, { word: 'a' }));
  expect(error.detail).toBe(`asker:6030 belongs to cluster c2, ${endPoint} to cluster c1`);
  expect(await foreign.call(endPoint, joinRequest, { word: '' })).toEqual({ word: 'c2' });
});

test('a name that resolves to the wrong host is reported', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request), {
    endPoint: 'h1:6030',
  });
  const error = await refusalOf(client().client.call(endPoint, echo, { word: 'a' }));
  expect(error.detail).toBe(
    `asker:6030 tried to connect to ${endPoint} but reached h1:6030: that name resolves to the wrong host`,
  );
});

test('clocks may differ by at most five minutes', async () => {
  const clock = new ManualClock();
  const endPoint = await serve((server) => server.handle(echo, async (request) => request), {
    clock,
  });
  const at = (skewMs: number): Promise<unknown> =>
    client({ clock: new ManualClock(clock.now() + skewMs) }).client.call(endPoint, echo, {
      word: 'a',
    });
  await at(MAX_CLOCK_SKEW_MS);
  await at(-MAX_CLOCK_SKEW_MS);
  expect(await refusalOf(at(MAX_CLOCK_SKEW_MS + 1000))).toMatchObject({
    code: 19,
    detail: expect.stringContaining('301 s ahead of the clock of'),
  });
  expect(await refusalOf(at(-MAX_CLOCK_SKEW_MS - 1000))).toMatchObject({ code: 19 });
});

/** Sends a signed request over a raw socket, after `change` has tampered with its header lines. */
function sendTampered(
  endPoint: string,
  change: (lines: string[]) => void,
  body = encode(word, { word: 'a' }),
): Promise<string> {
  const { auth } = newClient();
  const { headers } = auth.sign({
    method: 'POST',
    path: '/rpc/test.echo',
    to: endPoint,
    receiverBootId: bootIds.get(endPoint),
    bodyHash: hashOf(body),
  });
  const lines = [
    'POST /rpc/test.echo HTTP/1.1',
    'host: x',
    `x-td-protocol: ${PROTOCOL_VERSION}`,
    `x-td-level: ${BUILD_LEVEL}`,
    ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
    `content-length: ${body.length}`,
  ];
  change(lines);
  return raw(endPoint, Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), body]));
}

function raw(endPoint: string, bytes: Uint8Array): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(Number(endPoint.split(':')[1]), '127.0.0.1', () => socket.write(bytes));
    let answer = '';
    socket.on('data', (piece) => {
      answer += piece.toString('latin1');
      socket.end();
    });
    socket.on('close', () => resolve(answer.split('\r\n')[0]!));
    socket.on('error', reject);
  });
}

test('a request cannot be replayed or modified', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request));
  let first: string[] = [];
  expect(await sendTampered(endPoint, (lines) => (first = [...lines]))).toContain('200');
  const replay = (lines: string[]): void => void lines.splice(0, lines.length, ...first);
  expect(await sendTampered(endPoint, replay)).toContain('401');
  for (const header of ['to', 'from', 'cluster', 'time', 'signer', 'seq', 'start', 'body', 'mac']) {
    const change = (lines: string[]): void => {
      const i = lines.findIndex((line) => line.startsWith(`x-td-${header}:`));
      lines[i] = `${lines[i]!.slice(0, -1)}${lines[i]!.endsWith('1') ? '2' : '1'}`;
    };
    expect(await sendTampered(endPoint, change), header).toContain('401');
    expect(
      await sendTampered(
        endPoint,
        (lines) =>
          void lines.splice(
            lines.findIndex((line) => line.startsWith(`x-td-${header}:`)),
            1,
          ),
      ),
      header,
    ).toContain('401');
  }
  const otherBody = encode(word, { word: 'b' });
  const { auth } = newClient();
  const { headers: forA } = auth.sign({
    method: 'POST',
    path: '/rpc/test.echo',
    to: endPoint,
    receiverBootId: bootIds.get(endPoint),
    bodyHash: hashOf(encode(word, { word: 'a' })),
  });
  const signedForA = (lines: string[]): void => {
    for (const [name, value] of Object.entries(forA))
      lines[lines.findIndex((line) => line.startsWith(`${name}:`))] = `${name}: ${value}`;
  };
  expect(await sendTampered(endPoint, signedForA, otherBody)).toContain('401');
});

test('a request recorded before a restart is rejected after it, and clients recover transparently', async () => {
  const handler = vi.fn(async (request: { word: string }) => request);
  const before = await listeningServer((server) => server.handle(echo, handler));
  bootIds.set(before.endPoint, before.start);
  const { client: rpcClient } = client();
  await rpcClient.call(before.endPoint, echo, { word: 'a' });
  let recorded: string[] = [];
  await sendTampered(before.endPoint, (lines) => (recorded = [...lines]));
  await before.server.close();
  const port = Number(before.endPoint.split(':')[1]);
  const again = await listeningServer((server) => server.handle(echo, handler), {}, port);
  closing.push(() => again.server.close());
  handler.mockClear();
  const replay = (lines: string[]): void => void lines.splice(0, lines.length, ...recorded);
  expect(await sendTampered(before.endPoint, replay)).toContain('401');
  expect(handler).not.toHaveBeenCalled();
  const large = { word: 'b'.repeat(100) };
  expect(await rpcClient.call(before.endPoint, echo, large)).toEqual(large);
  expect(handler).toHaveBeenCalledTimes(1);
});

test('a man in the middle cannot have a request executed twice by faking a rejection', async () => {
  const handler = vi.fn(async (request: { word: string }) => request);
  let isHostile = false;
  let real = '';
  const middle = createServer((request, response) => {
    void (async () => {
      const body = await buffer(request);
      const headers = Object.entries(request.headers).filter(([name]) => name.startsWith('x-td-'));
      const send = (): Promise<Response> =>
        fetch(`http://${real}${request.url}`, { method: 'POST', headers: headers as [], body });
      let answer = await send();
      if (isHostile) answer = await send(); // the replay gets a signed refusal
      response.writeHead(answer.status, {
        'content-type': 'application/octet-stream',
        'x-td-proof': answer.headers.get('x-td-proof')!,
        'x-td-start': bootIds.get(real)!,
      });
      response.end(new Uint8Array(await answer.arrayBuffer()));
    })();
  }).listen(0, '127.0.0.1');
  closing.push(async () => void middle.close());
  await once(middle, 'listening');
  const endPoint = `127.0.0.1:${(middle.address() as AddressInfo).port}`;
  real = await serve((server) => server.handle(echo, handler), { endPoint });
  const { client: rpcClient } = client();
  await rpcClient.call(endPoint, echo, { word: 'a' });
  isHostile = true;
  handler.mockClear();
  await refusalOf(rpcClient.call(endPoint, echo, { word: 'b' }));
  expect(handler).toHaveBeenCalledTimes(1);
});

test('unauthenticated clients can make only unsigned calls', async () => {
  const open = call({ ...echo, name: 'test.open', cluster: 'unsigned' });
  const endPoint = await serve((server) => {
    server.handle(echo, async (request) => request);
    server.handleUnsigned(open, async (request) => request);
  });
  const keyless = client({ key: undefined }).client;
  expect(await keyless.call(endPoint, open, { word: 'a' })).toEqual({ word: 'a' });
  expect(await refusalOf(keyless.call(endPoint, echo, { word: 'a' }))).toMatchObject({
    detail: 'asker:6030 has no cluster secret yet',
  });
});

test('a wrong protocol version, an unknown call, and a missing or excessive length are refused', async () => {
  const endPoint = await serve((server) => {
    server.handle(echo, async (request) => request);
    server.handle(small, async () => ({ word: '' }));
  });
  expect(
    await sendTampered(endPoint, (lines) => (lines[2] = `x-td-protocol: ${PROTOCOL_VERSION + 1}`)),
  ).toContain('426');
  expect(
    await sendTampered(endPoint, (lines) => (lines[0] = 'POST /rpc/test.other HTTP/1.1')),
  ).toContain('404');
  expect(
    await sendTampered(endPoint, (lines) => (lines[0] = 'GET /rpc/test.echo HTTP/1.1')),
  ).toContain('404');
  expect(
    await sendTampered(
      endPoint,
      (lines) => (lines[lines.length - 1] = 'transfer-encoding: chunked'),
      new Uint8Array(Buffer.from('1\r\na\r\n0\r\n\r\n')),
    ),
  ).toContain('413');
  const error = await refusalOf(
    client().client.call(endPoint, small, { bytes: new Uint8Array(2000) }),
  );
  expect(error.detail).toMatch(/request body of \d+ bytes exceeds the limit of 1000/);
  expect(
    await sendTampered(endPoint, () => {}, new Uint8Array([200, 1]) as Uint8Array<ArrayBuffer>),
  ).toContain('400');
});

test('an incomplete request reaches no handler and does not affect other requests', async () => {
  const handler = vi.fn(async (request: { word: string }) => request);
  const endPoint = await serve((server) => server.handle(echo, handler));
  const half = connect(Number(endPoint.split(':')[1]), '127.0.0.1');
  half.write('POST /rpc/test.echo HTTP/1.1\r\nhost: x\r\ncontent-le');
  await client().client.call(endPoint, echo, { word: 'a' });
  half.destroy();
  expect(handler).toHaveBeenCalledTimes(1);
});

test("a call times out, and its handler's signal is aborted", async () => {
  const { promise: gone, resolve } = Promise.withResolvers<void>();
  const endPoint = await serve((server) =>
    server.handle(echo, (_, { signal }) => {
      signal.addEventListener('abort', () => resolve());
      return new Promise(() => {});
    }),
  );
  const error = await refusalOf(
    client().client.call(endPoint, echo, { word: 'a' }, { deadlineMs: 50 }),
  );
  expect(error).toMatchObject({ code: 9, wasSent: true });
  await gone;
});

test.each([
  [600, 20],
  [4000, 80],
])('with electionTimeout %i, a deadline of 20 ms becomes %i', async (electionTimeoutMs, ms) => {
  const endPoint = await serve((server) => server.handle(echo, () => new Promise(() => {})));
  const calling = client({ electionTimeoutMs }).client.call(
    endPoint,
    { ...echo, deadlineMs: 20 },
    { word: 'a' },
  );
  expect(await refusalOf(calling)).toMatchObject({
    detail: `${endPoint} did not answer test.echo within ${ms} ms`,
  });
});

test('a refused connection is reported as not sent, and a broken socket as possibly sent', async () => {
  const { client: rpcClient } = client();
  const { server, endPoint } = await listeningServer(() => {});
  await server.close();
  expect(
    await refusalOf(rpcClient.call(endPoint, small, { bytes: new Uint8Array(1) })),
  ).toMatchObject({
    wasSent: false,
  });
  const breaking = await serve((s) =>
    s.handleRaw('/rpc/test.small', async (_q, response) => void response.destroy()),
  );
  const error = await refusalOf(rpcClient.call(breaking, small, { bytes: new Uint8Array(1) }));
  expect(error).toBeInstanceOf(NetworkError);
  expect(error).toMatchObject({ wasSent: true });
});

test('only an idempotent call is retried when its socket breaks', async () => {
  let asked = 0;
  const endPoint = await serve((server) => {
    for (const name of ['echo', 'small'])
      server.handleRaw(`/rpc/test.${name}`, async (_q, response) => {
        asked++;
        response.destroy();
      });
  });
  const { client: rpcClient } = client();
  await refusalOf(rpcClient.call(endPoint, echo, { word: 'a' }));
  expect(asked).toBe(2);
  await refusalOf(rpcClient.call(endPoint, small, { bytes: new Uint8Array(1) }));
  expect(asked).toBe(3);
});

test('drop fails the pending calls', async () => {
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  const endPoint = await serve((server) =>
    server.handle(echo, () => {
      resolve();
      return new Promise(() => {});
    }),
  );
  const { client: rpcClient } = client();
  const answer = refusalOf(
    rpcClient.call(endPoint, { ...echo, isIdempotent: false }, { word: 'a' }),
  );
  await reached;
  rpcClient.drop(endPoint);
  expect(await answer).toBeInstanceOf(NetworkError);
});

/** A stream that counts the frames read from it. */
function counted(
  size: number,
  limit: number,
): {
  items: AsyncIterable<Uint8Array> & { cancel(): void };
  produced: () => number;
  cancelled: Promise<void>;
} {
  let produced = 0;
  const { promise, resolve } = Promise.withResolvers<void>();
  const items = {
    async *[Symbol.asyncIterator]() {
      for (; produced < limit; produced++) yield new Uint8Array(size).fill(produced & 255);
    },
    cancel: () => resolve(),
  };
  return { items, produced: () => produced, cancelled: promise };
}

test('a stream delivers its frames in order, in aligned buffers', async () => {
  const { items } = counted(100_003, 50);
  const endPoint = await serve((server) => server.handleStream(rows, () => items));
  let i = 0;
  for await (const frame of client().client.stream(endPoint, rows, { word: '' })) {
    expect(frame.length).toBe(100_003);
    expect(frame.byteOffset % 8).toBe(0);
    expect(frame[100_002]).toBe(i++ & 255);
  }
  expect(i).toBe(50);
});

test('the first item of a stream may come after the deadline of its opening', async () => {
  const late = { ...rows, deadlineMs: 1500 };
  const items = {
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      await new Promise((resolve) => setTimeout(resolve, late.deadlineMs + 100));
      yield new Uint8Array(8);
    },
  };
  // The server's own deadline is short, so that it sends the headers early even on a busy machine.
  const endPoint = await serve((server) =>
    server.handleStream({ ...rows, deadlineMs: 3 }, () => items),
  );
  const lengths: number[] = [];
  for await (const frame of client().client.stream(endPoint, late, { word: '' }))
    lengths.push(frame.length);
  expect(lengths).toEqual([8]);
});

test('a slow reader applies back-pressure, and leaving the loop cancels the sender', async () => {
  const { items, produced, cancelled } = counted(1_000_000, 1000);
  const endPoint = await serve((server) => server.handleStream(rows, () => items));
  const stream = client().client.stream(endPoint, rows, { word: '' });
  for await (const frame of stream) {
    expect(frame.length).toBe(1_000_000);
    break;
  }
  await cancelled;
  expect(produced()).toBeLessThan(100);
});

test("dropping a caller ends its paused stream and its waiting call, and no other caller's", async () => {
  const [lost, kept] = [counted(1_000_000, 1000), counted(1_000_000, 20)];
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  let signal: AbortSignal | undefined;
  let server: RpcServer | undefined;
  const fragment = { ...rows, lane: 'query' } as const;
  const endPoint = await serve((made) => {
    server = made;
    made.handleStream(fragment, ({ word }) => (word === 'lost' ? lost : kept).items);
    made.handle(small, (_, context) => {
      signal = context.signal;
      resolve();
      return new Promise(() => {});
    });
  });
  const open = async (word: string) => {
    const { client: own } = client({ endPoint: `${word}:6030` });
    const frames = own.stream(endPoint, fragment, { word })[Symbol.asyncIterator]();
    await frames.next();
    return { own, frames };
  };
  const waiting = refusalOf(
    (await open('lost')).own.call(endPoint, small, { bytes: new Uint8Array(0) }),
  );
  const { frames } = await open('kept');
  await reached;
  expect(server!.streamReaders()).toEqual(new Set(['lost:6030', 'kept:6030']));

  server!.drop('LOST:6030');
  await lost.cancelled;
  expect(await waiting).toBeInstanceOf(NetworkError);
  expect(signal!.aborted).toBe(true);
  expect(server!.streamReaders()).toEqual(new Set(['kept:6030']));
  let count = 1;
  while ((await frames.next()).done !== true) count++;
  expect(count).toBe(20);
});

test('errors before and during a stream reach the reader', async () => {
  const failing = {
    async *[Symbol.asyncIterator]() {
      yield new Uint8Array(3);
      throw new TaosError(528, 'Query not ready');
    },
    cancel: () => {},
  };
  const endPoint = await serve((server) => {
    server.handleStream(rows, () => failing);
    server.handleStream({ ...rows, name: 'test.refused' }, () => {
      throw new RedirectError(['h2:6030']);
    });
  });
  const { client: rpcClient } = client();
  const read = async (name: string): Promise<void> => {
    for await (const _ of rpcClient.stream(endPoint, { ...rows, name }, { word: '' })) continue;
  };
  expect(await refusalOf(read('test.rows'))).toMatchObject({ code: 528 });
  expect(await refusalOf(read('test.refused'))).toBeInstanceOf(RedirectError);
});

test('keys are compared by value', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request));
  const { client: rpcClient } = client({ key: new Uint8Array(TEST_KEY) });
  expect(await rpcClient.call(endPoint, echo, { word: 'ä' })).toEqual({ word: 'ä' });
});

test('idle connections of one address do not lock out other addresses', async () => {
  const endPoint = await serve((server) => server.handle(echo, async (request) => request), {
    maxSockets: 4,
  });
  const port = Number(endPoint.split(':')[1]);
  const crowd = Array.from({ length: 4 }, () => connect(port, '127.0.0.1'));
  for (const socket of crowd) {
    socket.on('error', () => {}); // may be evicted
    if (socket.connecting) await once(socket, 'connect');
  }
  const other = connect({ port, host: '127.0.0.1', localAddress: '127.0.0.2' });
  other.end('POST /rpc/test.echo HTTP/1.1\r\nhost: x\r\ncontent-length: 0\r\n\r\n');
  expect((await buffer(other)).toString('latin1')).toContain('HTTP/1.1 426');
  for (const socket of crowd) socket.destroy();
});

test('a caller of a release before 0.7.0 is refused', async () => {
  const endPoint = await serve((server) => server.handle(echo, async () => ({ word: '' })));
  expect(await sendTampered(endPoint, (lines) => (lines[3] = 'x-td-level: 39'))).toContain('426');
  expect(await sendTampered(endPoint, (lines) => (lines[3] = 'x-td-level: 40'))).toContain('200');
});
