/** Tests the connections between threads over loopback. All "threads" share the test's. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { silentLogger } from '@tdnode/common';
import type { TlsPem } from '@tdnode/rpc';
import { newCertificate, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { LENIENT_TIMING, openNode, openProxy } from '../../test/transport-helpers.ts';
import type { TransportTiming } from './limits.ts';
import { TICKET_BYTES } from './preamble.ts';
import { ThreadLinks, type LinkSettings, type ThreadLink } from './thread-links.ts';

const KEY = new Uint8Array(32).fill(3);
const ticket = new Uint8Array(TICKET_BYTES).fill(7);

/** Records what happens on its link. */
class Recorder {
  readonly link: ThreadLink;
  readonly frames: string[] = [];
  isBusy = false;
  ending: string | undefined;

  constructor(link: ThreadLink) {
    this.link = link;
  }

  onFrame(vgId: number, bytes: Uint8Array): void {
    this.frames.push(`${vgId} ${Buffer.from(bytes).toString()}`);
  }

  onEnd(reason: string): void {
    this.ending = reason;
  }
}

function engine(index: number) {
  const handlers: Recorder[] = [];
  const warnings: string[] = [];
  const links = new ThreadLinks({
    thread: { kind: 'engine', index },
    logger: { ...silentLogger, warn: (_, text) => void warnings.push(text) },
    handlerOf: (link) => handlers[handlers.push(new Recorder(link)) - 1]!,
  });
  onTestFinished(() => links.close());
  return { links, handlers, warnings };
}

interface Scene {
  readonly pem?: TlsPem;
  readonly timing?: TransportTiming;
  readonly diallerKey?: Uint8Array;
  /** The engine that gets the connections for engine `index`. */
  readonly misroute?: (index: number) => number;
}

/** An engine of dnode 1, and through a proxy the listener and two engines of dnode 2. */
async function open({ pem, timing = LENIENT_TIMING, diallerKey = KEY, misroute }: Scene = {}) {
  const main = await openNode(2, { tls: pem });
  const wire = await openProxy(main.port);
  onTestFinished(() => main.transport.close());
  onTestFinished(() => wire.close());
  const [near, ...far] = [engine(0), engine(0), engine(1)] as const;
  main.transport.shareListener(({ thread: { index } }, socket) => {
    void far[misroute?.(index) ?? index]!.links.adopt(socket);
  });
  const settingsOf = (dnodeId: number, keys: Uint8Array[], engines: number): LinkSettings => {
    const offer = { ticket, threads: { engine: engines, worker: 0 } };
    const peers = [{ dnodeId: 3 - dnodeId, host: 'localhost', port: wire.port, offer }];
    const self = { dnodeId, endPoint: `h${dnodeId}:6030` };
    return { self, clusterId: 'c1', keys, pem, timing, peers };
  };
  const offer = (engines: number): void => near.links.update(settingsOf(1, [diallerKey], engines));
  offer(2);
  for (const { links } of far) links.update(settingsOf(2, [KEY], 0));
  const linkFor = async (vgId: number): Promise<Recorder> => {
    let found: Recorder | undefined;
    await until(() => (found = near.links.to(2, vgId)) !== undefined);
    return found!;
  };
  const lose = (): void => near.links.update({ ...settingsOf(1, [diallerKey], 0), peers: [] });
  return { main, wire, near, far, offer, lose, linkFor };
}

test.each(['tags', 'TLS'])(
  "frames reach their vgroup's engine and return, with %s",
  async (how) => {
    const { near, far, linkFor } = await open(how === 'TLS' ? { pem: newCertificate() } : {});
    expect(near.links.to(2, 4)).toBeUndefined();
    for (const vgId of [4, 5, 7]) (await linkFor(vgId)).link.send(vgId, [Buffer.from('x')], 'live');
    const frames = (): string[][] =>
      far.map(({ handlers }) => handlers.flatMap((one) => one.frames));
    await until(() => expect(frames()).toEqual([['4 x'], ['5 x', '7 x']]));
    far[0].handlers[0]!.link.send(4, [Buffer.from('back')], 'lazy');
    await until(() => expect(near.handlers[0]!.frames).toEqual(['4 back']));
  },
);

test.each(['tags', 'TLS'])(
  "a shared listener still takes a dnode's connection, with %s",
  async (how) => {
    const pem = how === 'TLS' ? newCertificate() : undefined;
    const { main } = await open(pem && { pem });
    const other = await openNode(1, { tls: pem });
    onTestFinished(() => other.transport.close());
    main.transport.setPeers([{ dnodeId: 1, host: '127.0.0.1', port: main.port }]);
    other.transport.setPeers([{ dnodeId: 2, host: 'localhost', port: main.port }]);
    await other.until(() => other.transport.isUp(2));
    other.transport.send(2, 5, [Buffer.from('x')], 'live');
    await main.until(() => main.frames.length === 1);
  },
);

test('a malformed preamble closes the connection', async () => {
  const { main } = await open();
  const socket = connect(main.port, '127.0.0.1').resume();
  socket.write(Buffer.alloc(24, 0xd7));
  await once(socket, 'close');
});

test.each([
  ['has another secret', { diallerKey: new Uint8Array(32) }, /not signed with this cluster's/u],
  ['reaches another thread', { misroute: () => 1 }, /no path .*thread=engine-0/u],
])('a dialler that %s is refused', async (_, scene, reason) => {
  const { near, far } = await open(scene);
  await until(() => near.links.to(2, 0) === undefined && near.warnings.length > 0);
  expect(near.warnings[0]).toMatch(reason);
  expect(far.flatMap(({ handlers }) => handlers)).toEqual([]);
});

test('a link ends at once when its dnode is lost, and is not dialled again', async () => {
  const { near, far, wire, lose, linkFor } = await open();
  const handler = await linkFor(0);
  lose();
  expect(handler.ending).toBe('the replication connection broke');
  expect(near.links.to(2, 0)).toBeUndefined();
  await until(() => far[0].handlers[0]!.ending !== undefined);
  expect(wire.count()).toBe(1);
});

test.each(['forth', 'back'] as const)(
  'a link that is silent %s is avoided, closed later, and replaced',
  async (way) => {
    const timing = { ...LENIENT_TIMING, silenceMs: 200 };
    const { near, wire, linkFor } = await open({ timing });
    const handler = await linkFor(0);
    wire.passes[way] = false;
    await until(() => near.links.to(2, 0) === undefined);
    expect(handler.ending).toBeUndefined();
    await until(() => handler.ending !== undefined);
    wire.passes[way] = true;
    expect(await linkFor(0)).not.toBe(handler);
  },
);

test('a thread that is no longer offered drains once its responses have arrived', async () => {
  const { near, far, offer, linkFor } = await open();
  const handler = await linkFor(0);
  handler.isBusy = true;
  const drained = far[0].links.drain();
  offer(0);
  expect(near.links.to(2, 0)).toBeUndefined();
  far[0].handlers[0]!.link.send(0, [Buffer.from('response')], 'live');
  await until(() => expect(handler.frames).toEqual(['0 response']));
  expect(handler.ending).toBeUndefined();
  handler.isBusy = false;
  await drained;
});
