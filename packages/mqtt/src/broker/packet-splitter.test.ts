import { BoundedError } from '@tdnode/common';
import * as fc from 'fast-check';
import { generate, type IPublishPacket } from 'mqtt-packet';
import { expect, test } from 'vitest';
import type { Message } from '../message.ts';
import { PacketSplitter } from './packet-splitter.ts';

function split(bytes: Buffer, version: 4 | 5, chunkBytes: number) {
  const packets: (Message | Buffer)[] = [];
  const add = (packet: Message | Buffer) => void packets.push(packet);
  const splitter = new PacketSplitter(version, { message: add, control: add });
  let held = 0;
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    splitter.push(bytes.subarray(at, at + chunkBytes), 7);
    held = Math.max(held, splitter.heldBytes);
  }
  return { packets, held };
}

function publish(protocolVersion: 4 | 5, parts: Partial<IPublishPacket>): Buffer {
  const plain = {
    topic: 'a/é',
    payload: 'x',
    qos: 1,
    messageId: 9,
    dup: false,
    retain: false,
  } as const;
  return generate({ cmd: 'publish', ...plain, ...parts }, { protocolVersion });
}

test.each([4, 5] as const)('packets of version %i may be cut anywhere', (version) => {
  const payload = Buffer.alloc(200, 'p');
  const ping = generate({ cmd: 'pingresp' });
  const bytes = Buffer.concat([
    publish(version, { payload, messageId: 65_535, properties: { contentType: 'c'.repeat(130) } }),
    ping,
    publish(version, { payload: '', qos: 0, retain: true }),
  ]);
  const shared = { topic: 'a/é', receivedMs: 7 };
  for (let size = 1; size <= bytes.length; size++)
    expect(split(bytes, version, size).packets).toEqual([
      { ...shared, id: 65_535, qos: 1, payload, bytes: 200, isRetained: false },
      ping,
      { ...shared, id: 0, qos: 0, payload: Buffer.alloc(0), bytes: 0, isRetained: true },
    ]);
});

test('of a huge payload or huge properties, only the start is held', () => {
  const userProperties = { a: Array<string>(30).fill('v'.repeat(60_000)) };
  const bytes = Buffer.concat([
    publish(5, { payload: Buffer.alloc(5_000_000), messageId: 1 }),
    publish(5, { properties: { userProperties }, messageId: 2 }),
    publish(5, {}),
  ]);
  const { packets, held } = split(bytes, 5, 65_536);
  expect(held).toBeLessThan(100_000);
  expect(packets).toMatchObject([
    { id: 1, bytes: 5_000_000 },
    { id: 2, bytes: 1, payload: { length: 0 } },
    { id: 9, payload: Buffer.from('x') },
  ]);
});

test('any bytes give packets or an error of its own', async () => {
  const byte = fc.constantFrom(0, 1, 2, 5, 0x30, 0x32, 0x34, 0x80, 0xff);
  await fc.assert(
    fc.property(fc.array(byte), fc.constantFrom(4, 5), (bytes, version) => {
      try {
        split(Buffer.from(bytes), version, 3);
      } catch (error) {
        expect(error).toBeInstanceOf(BoundedError);
      }
    }),
    { numRuns: 3000 },
  );
});
