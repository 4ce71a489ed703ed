/** What a connection with MQTT 5 asks the broker to keep, and what it warns of. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { Account } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { generate, parser, type Packet } from 'mqtt-packet';
import { expect, onTestFinished, test } from 'vitest';
import { Connection } from '../src/broker/connection.ts';

const VERSION = { protocolVersion: 5 };

/** Subscribes at a broker on loopback, which overrides the session's expiry if `expiry` is given. */
async function subscribe(isPersistent: boolean, qos: 0 | 1, expiry?: number) {
  const received: Packet[] = [];
  const properties = expiry === undefined ? {} : { sessionExpiryInterval: expiry };
  const listener = createServer((socket) => {
    const send = (packet: Packet) => socket.write(generate(packet, VERSION));
    const packets = parser(VERSION).on('packet', (packet) => {
      received.push(packet);
      if (packet.cmd === 'connect')
        send({ cmd: 'connack', sessionPresent: false, reasonCode: 0, properties });
      if (packet.cmd === 'subscribe')
        send({ cmd: 'suback', messageId: packet.messageId!, granted: [qos] });
      if (packet.cmd === 'disconnect') socket.end();
    });
    socket.on('data', (chunk) => packets.parse(chunk)).on('error', () => socket.destroy());
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  const url = `mqtt://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const connection = await Connection.open({
    broker: { name: 'b', url, version: 5, ca: undefined, cert: undefined, key: undefined },
    clientId: 'c',
    isPersistent,
    account: new Account(),
    clock: new ManualClock(),
    signal: new AbortController().signal,
  });
  onTestFinished(() => connection.close());
  const warning = await new Promise((resolve) => connection.subscribe('p/#', qos, resolve));
  return { received, warning };
}

test.each([
  [true, 14 * 86_400],
  [false, 0],
])('a session (persistent: %s) is to last %i s, without old retained messages', async (is, s) => {
  expect((await subscribe(is, 1)).received).toMatchObject([
    { clientId: 'c', clean: !is, properties: { sessionExpiryInterval: s } },
    { subscriptions: [{ topic: 'p/#', qos: 1, rh: 2, rap: false }] },
  ]);
});

test.each([
  [true, 1, 0, expect.stringContaining('broker b keeps no session')],
  [true, 1, 60, undefined],
  [true, 1, undefined, undefined],
  [true, 0, 0, undefined],
  [false, 1, 0, undefined],
] as const)(
  'the warning if persistent is %s, QoS %i and the expiry %s',
  async (is, qos, s, text) => {
    expect((await subscribe(is, qos, s)).warning).toEqual(text);
  },
);
