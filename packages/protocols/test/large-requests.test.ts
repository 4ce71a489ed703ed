/** A request that does not fit is stored in parts, or gets a status after which its sender goes on. */
import { gzipSync } from 'node:zlib';
import { startDnode } from '@tdnode/testcluster';
import { isFull } from '@tdnode/testkit';
import { PbfWriter } from 'pbf';
import { beforeAll, expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const MIB = 1024 * 1024;
const MS = 1_700_000_000_000;
const many = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

let client: ProtocolClient;
let metricsUrl: string;

beforeAll(async () => {
  const dnode = await startDnode({ memoryLimit: 256 });
  client = new ProtocolClient(dnode);
  metricsUrl = `${dnode.rest}/metrics`;
});

test('sparse lines that exceed the memory are stored, and refused lines keep their numbers', async () => {
  const lines = many(4500, (i) => `opcua,plc=a node${i % 1000}=1.5 ${MS + i}`);
  lines[10] = `opcua,plc=a note="two\nlines" ${MS + 10}`;
  lines[4490] = 'opcua,plc=a node0=';
  expect(await client.write('plant', lines, '&precision=ms')).toEqual([
    expect.stringMatching(/^4492: unable to parse/u),
  ]);
  expect(await client.sql('select count(*), count(node999) from plant.opcua')).toEqual([[4499, 4]]);
  expect(await (await fetch(metricsUrl)).text()).toMatch(/^tdnode_query_memory_bytes 0$/mu);
});

test.each(isFull ? ([1, 2] as const) : [])(
  'remote write %i.0 is stored in parts',
  async (version) => {
    // A long key takes twice its bytes until its series has a table, which these never get.
    const refused = many(700, (i) => ({
      labels: { __name__: 'm', i: String(i), q: '"'.repeat(40_000) },
      samples: [[1, MS] as const],
      extra: [version === 1 ? 3 : 4],
    }));
    const samples = many(200_000, (i) => [i, MS + i] as const);
    const long = { labels: { __name__: 'n' }, samples };
    const reply = await client.remoteWrite(`v${version}`, version, long, ...refused, {
      ...long,
      labels: { __name__: 'n', a: 'b' },
      samples: samples.slice(0, 1),
    });
    expect(reply.text).toContain('700 samples are refused, the others are stored: series 2:');
    expect(reply.headers.get('x-prometheus-remote-write-samples-written')).toBe('200001');
  },
);

test('remote write gets 400 for a body that is too large, since vmagent would repeat it after a 413', async () => {
  const { status, text } = await client.post(
    '/api/v1/write?db=d',
    gzipSync(Buffer.alloc(33 * MIB)),
    { 'content-encoding': 'gzip' },
  );
  expect([status, text]).toEqual([400, expect.stringContaining('limited to 33554432 bytes')]);
});

function message(field: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const writer = new PbfWriter();
  writer.writeBytesField(field, Buffer.concat(parts));
  return writer.finish();
}

/** A gauge whose points are padded with an unknown field. A point at time 0 is invalid. */
function otlpRequest(times: readonly number[], paddingBytes: number): Uint8Array {
  const padding = message(15, Buffer.alloc(paddingBytes));
  const points = times.map((ms) => {
    const numbers = Buffer.alloc(18, 0x21);
    numbers[0] = 0x19;
    numbers.writeBigUInt64LE(BigInt(ms) * 1_000_000n, 1);
    numbers.writeDoubleLE(1, 10);
    return message(1, numbers, padding);
  });
  const gauge = message(5, Buffer.concat(points));
  return message(1, message(2, message(2, message(1, Buffer.from('load')), gauge)));
}

test('OTLP takes 32 MiB, and counts the refused points of all its chunks', async () => {
  const times = many(12_000, (i) => (i === 10_500 || i === 11_000 ? 0 : MS + i));
  const body = otlpRequest(times, 2750);
  expect(Math.ceil(body.length / MIB)).toBe(32);
  const { status, text } = await client.post('/otlp/otel/v1/metrics', body);
  expect([status, text]).toEqual([
    200,
    expect.stringContaining('2 points are refused: point 10501:'),
  ]);
  expect(await client.sql('select count(*) from otel.`load`')).toEqual([[11_998]]);
  const tooLarge = gzipSync(Buffer.alloc(32 * MIB + 1));
  expect(
    (await client.post('/otlp/otel/v1/metrics', tooLarge, { 'content-encoding': 'gzip' })).status,
  ).toBe(413);
});

test("OTLP's JSON gets 413 if its objects can never fit", async () => {
  const body = `{"resourceMetrics":[${'{},'.repeat(3 * MIB)}{}]}`;
  const { status, text } = await client.post('/otlp/otel/v1/metrics', body, {
    'content-type': 'application/json',
  });
  expect([status, text]).toEqual([413, expect.stringContaining('alone needs')]);
});

test("/api/v2/write has its reasons where InfluxDB 2's clients look", async () => {
  const refusal = async (path: string, body: string): Promise<unknown> =>
    JSON.parse((await client.post(path, body)).text);
  expect(await refusal('/api/v2/write?bucket=home', 'room v=')).toMatchObject({
    code: 'invalid',
    message: expect.stringContaining("unable to parse 'room v='"),
    error: expect.stringContaining('partial write'),
  });
  expect(await refusal('/api/v2/write', 'room v=1')).toMatchObject({
    code: 'invalid',
    message: 'database is required',
  });
  expect(await refusal('/write', 'room v=1')).toEqual({ error: 'database is required' });
});
