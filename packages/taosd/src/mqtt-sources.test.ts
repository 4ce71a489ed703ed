/** Sources on a server in memory, with a scripted broker: the faults that a real one cannot be made to have. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import { sourceRunner } from '@tdnode/mqtt';
import { ManualClock, until } from '@tdnode/testkit';
import { generate, parser, type Packet } from 'mqtt-packet';
import { expect, onTestFinished, test } from 'vitest';
import { openServer } from '../test/stream-server.ts';

/** Speaks only MQTT 3.1.1, so every test also falls back to it. */
async function scriptedBroker(granted: number) {
  const acknowledged: number[] = [];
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
          sessionPresent: true,
          returnCode: packet.protocolVersion === 4 ? 0 : 1,
        });
      if (packet.cmd === 'subscribe')
        send({ cmd: 'suback', messageId: packet.messageId!, granted: [granted] });
      if (packet.cmd === 'puback') acknowledged.push(packet.messageId!);
      if (packet.cmd === 'disconnect') socket.end();
    });
    socket.on('data', (chunk) => packets.parse(chunk)).on('error', () => socket.destroy());
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  const flags = { cmd: 'publish', topic: 'p/a', qos: 1, dup: false, retain: false } as const;
  return {
    url: `mqtt://127.0.0.1:${(listener.address() as AddressInfo).port}`,
    acknowledged,
    unsentBytes: () => client.writableLength,
    publish: (payloads: string[]) =>
      send(...payloads.map((payload) => ({ ...flags, payload, messageId: ++lastId }))),
    untilAcknowledged: () => until(() => acknowledged.length === lastId),
  };
}

async function setUp(clauses = '', { granted = 1, options = '' } = {}) {
  const clock = new ManualClock();
  const { server } = await openServer(clock, options, undefined, true);
  onTestFinished(() => server.close());
  const broker = await scriptedBroker(granted);
  const seen = { state: '', problem: '', error: '', failure: '', failedWrites: 0 };
  const fullDatabases = new Set<string>();
  const data = server.newCoordinator();
  const write = data.writePoints.bind(data);
  data.writePoints = (db, ...rest) => {
    if (!fullDatabases.has(db)) return write(db, ...rest);
    seen.failedWrites++;
    return Promise.reject(new TaosError(ErrorCode.VND_NO_DISKSPACE));
  };
  /** Starts the source as a new process would, and returns the function that stops it. */
  const start = async () => {
    const abort = new AbortController();
    const brokers = () => [
      {
        name: 'b',
        url: broker.url,
        version: undefined,
        ca: undefined,
        cert: undefined,
        key: undefined,
      },
    ];
    const sql = `create source s from b topic 'p/{d}' into r ${clauses}`;
    const stored = {
      sql,
      user: 'root',
      sessionDb: 'd',
      timezone: 'UTC',
      dialect: 2,
      created: 0,
    } as const;
    const running = sourceRunner({ data, clock, brokers })({
      definition: {
        ...stored,
        kind: 'source',
        name: 's',
        db: 'd',
        uid: 1,
        clusterId: 'c',
        isPaused: false,
      },
      signal: abort.signal,
      setState: (state) => (seen.state = state),
      setProblem: (problem = '') => (seen.problem = problem),
      noteError: (error) => (seen.error = error),
      setLag: () => {},
      count: () => {},
    }).catch((error: unknown) => void (seen.failure = errorMessageOf(error)));
    const stop = () => (abort.abort(), running);
    onTestFinished(stop);
    await until(() => seen.state === 'running' || seen.failure !== '');
    return stop;
  };
  const column = async (sql: string) => (await server.sql(sql)).flat();
  const deliver = (...payloads: string[]) => (broker.publish(payloads), broker.untilAcknowledged());
  return { broker, clock, seen, fullDatabases, start, stop: await start(), column, deliver };
}

const numbers = (length: number) => Array.from({ length }, (_, i) => i + 1);

test('a refused and a downgraded subscription are reported', async () => {
  expect((await setUp('', { granted: 128 })).seen.failure).toContain(
    'broker b: it refused the subscription to p/+',
  );
  expect((await setUp('', { granted: 0 })).seen.problem).toContain('grants only QoS 0');
});

test.each(['d', 'mqtt_log'])(
  'while %s cannot be written, nothing is acknowledged and reading stops',
  async (db) => {
    const { broker, seen, fullDatabases, column } = await setUp();
    fullDatabases.add(db);
    broker.publish(['bad', ...numbers(100).map((i) => String(i).padEnd(500_000))]);
    await until(() => seen.failedWrites >= 3);
    expect(seen.problem).toContain('messages wait to be stored');
    expect(broker.acknowledged).toEqual([]);
    expect(broker.unsentBytes()).toBeGreaterThan(0);
    fullDatabases.clear();
    await broker.untilAcknowledged();
    expect(broker.acknowledged).toEqual(numbers(101));
    expect(await column('select value from r')).toEqual(numbers(100));
    expect(await column('select payload from mqtt_log.rejected')).toEqual(['bad']);
    expect(seen.problem).toBe('');
  },
);

test.each(['ms', 'us', 'ns'])(
  'messages of one instant all stay, also across a restart: %s',
  async (precision) => {
    const { start, stop, seen, column, deliver } = await setUp('', {
      options: `precision '${precision}'`,
    });
    await deliver(...numbers(1500).map(String));
    await stop();
    await start();
    await deliver('[{"value":1501},{"value":1502}]');
    expect(await column('select value from r')).toEqual(numbers(1502));
    expect(seen.error.includes('ahead of the clock')).toBe(precision === 'ms');
  },
);

test('a fault of one message rejects no other of its batch', async () => {
  const { clock, column, deliver } = await setUp('time t as ms');
  const row = (i: number, fields: object) => JSON.stringify({ t: clock.now() + i, ...fields });
  const wide = (prefix: string) => Object.fromEntries(numbers(1023).map((i) => [prefix + i, 1]));
  await deliver(row(0, { 'a\nb': 1 }), row(1, { v: 1 }));
  await deliver(row(-1e12, { w: 'expired' }), row(2, { v: 2, w: 1 }));
  await deliver(row(0, wide('a')), row(0, wide('b')), row(3, { v: 3, x: 1 }));
  await deliver(`[${row(4, { v: 4 })},7,${row(5, { v: 'text' })}]`, row(5, { v: 4.5 }));
  expect(await column('select v from r')).toEqual([1, 2, 3, 4, 4.5]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual(
    [
      /control character/,
      /retention/,
      /no room/,
      /no room/,
      /^row 2: .*\(2 of 3 rows rejected\)/,
    ].map((text) => expect.stringMatching(text)),
  );
});

test('a rejected integer does not decide the type of a new column', async () => {
  const { column, deliver } = await setUp();
  for (const name of ['v', 'w'])
    await deliver(`{"${name}":18446744073709551615}`, `{"${name}":21.5}`);
  expect(await column('select v, w from r')).toEqual([21.5, null, null, 21.5]);
});

test('a row from a fast clock does not move the times of arrival', async () => {
  const { clock, seen, column, deliver } = await setUp("table 'own'");
  await column('create table r (ts timestamp, `value` double) tags (d binary(8))');
  await column("insert into own using r tags ('a') values (now + 5m, 0)");
  await deliver('1');
  expect(await column('select ts from r where value = 1')).toEqual([clock.now() + 1]);
  expect(seen.error).toBe('');
});

test('a message that is too sparse for any write is rejected alone', async () => {
  const { column, deliver } = await setUp();
  await deliver('1', JSON.stringify(numbers(20_000).map((i) => ({ [i % 1000]: 1 }))), '2');
  expect(await column('select value from r')).toEqual([1, 2]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual([
    expect.stringContaining('256 MiB'),
  ]);
});

test('a string column takes a bare number as it was sent', async () => {
  const { column, deliver } = await setUp('format value');
  await deliver('ON', '0.50', 'TRUE');
  expect(await column('select value from r')).toEqual(['ON', '0.50', 'TRUE']);
});

test('the log of rejected messages is bounded, and comes back after a drop', async () => {
  const { column, deliver } = await setUp();
  for (const round of numbers(4)) await deliver(...numbers(900).map((i) => `x${round}.${i}`));
  const kept = await column('select payload from mqtt_log.rejected');
  expect(kept.length).toBeGreaterThanOrEqual(1000);
  expect(kept.length).toBeLessThanOrEqual(2000);
  expect(kept.at(-1)).toBe('x4.900');
  await column('drop database mqtt_log');
  await deliver(`x${'é'.repeat(3000)}`);
  expect(await column('select payload, bytes from mqtt_log.rejected')).toEqual([
    `x${'é'.repeat(2047)}`,
    6001,
  ]);
});

test('a source does not bring back its dropped database, or write to a new one', async () => {
  const { broker, clock, seen, column, deliver } = await setUp();
  await deliver('1');
  await column('drop database d');
  broker.publish(['2']);
  await until(() => expect(seen.problem).toContain('database not found'));
  clock.advance(1);
  await column('create database d');
  await until(() => expect(seen.failure).toContain('dropped and created again'));
  expect(await column('show stables')).toEqual([]);
  expect(broker.acknowledged).toEqual([1]);
});
