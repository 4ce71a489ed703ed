/** An MQTT broker on loopback for one client, which publishes on `p/a` what a test tells it to. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { until } from '@tdnode/testkit';
import { generate, parser, type Packet } from 'mqtt-packet';
import { onTestFinished } from 'vitest';

/** Speaks only MQTT 3.1.1, so every test also falls back to it. */
export async function scriptedBroker(granted: number) {
  /** With the retain flag: sent when a session is resumed, and after a subscription. */
  const flagged = { queued: [] as string[], retained: [] as string[] };
  const acknowledged: number[] = [];
  /** The clean flag of each accepted connection, and the filters that were removed. */
  const session = { cleanFlags: [] as boolean[], removed: [] as string[] };
  let client: Socket;
  let lastId = 0;
  const send = (...packets: Packet[]) =>
    client.write(Buffer.concat(packets.map((one) => generate(one))));
  const listener = createServer((socket) => {
    client = socket;
    const packets = parser().on('packet', (packet) => {
      if (packet.cmd === 'connect')
        send({
          cmd: 'connack',
          sessionPresent: flagged.queued.length > 0 || lastId > 0,
          returnCode: packet.protocolVersion === 4 ? 0 : 1,
        });
      if (packet.cmd === 'subscribe')
        send({ cmd: 'suback', messageId: packet.messageId!, granted: [granted] });
      if (packet.cmd === 'connect' && packet.protocolVersion === 4)
        publish(flagged.queued, { retain: true });
      if (packet.cmd === 'subscribe') publish(flagged.retained, { retain: true });
      if (packet.cmd === 'connect' && packet.protocolVersion === 4)
        session.cleanFlags.push(packet.clean!);
      if (packet.cmd === 'unsubscribe') {
        session.removed.push(...packet.unsubscriptions);
        send({ cmd: 'unsuback', messageId: packet.messageId!, granted: [] });
      }
      if (packet.cmd === 'pubrec') send({ cmd: 'pubrel', messageId: packet.messageId! });
      if (packet.cmd === 'puback' || packet.cmd === 'pubcomp') acknowledged.push(packet.messageId!);
      if (packet.cmd === 'disconnect') socket.end();
    });
    socket.on('data', (chunk) => packets.parse(chunk)).on('error', () => socket.destroy());
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  const flags = { cmd: 'publish', topic: 'p/a', qos: 1, dup: false, retain: false } as const;
  const publish = (payloads: string[], more = {}) =>
    send(...payloads.map((payload) => ({ ...flags, ...more, payload, messageId: ++lastId })));
  return {
    url: `mqtt://127.0.0.1:${(listener.address() as AddressInfo).port}`,
    acknowledged,
    unsentBytes: () => client.writableLength,
    flagged,
    session,
    publish,
    untilAcknowledged: () => until(() => acknowledged.length === lastId),
  };
}
