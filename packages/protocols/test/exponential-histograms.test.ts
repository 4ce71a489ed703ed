/** Quantiles of OTLP's exponential histograms, compared with those of the values that they count. */
import { startDnode } from '@tdnode/testcluster';
import { PbfWriter } from 'pbf';
import { expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const TIME = 1_700_000_000_000_000_000;

const client = new ProtocolClient(await startDnode());

/** The buckets of positive values, by the formula of OTLP's data model. */
function bucketsOf(values: readonly number[], scale: number) {
  const indexes = values.map((value) => Math.ceil(Math.log2(value) * 2 ** scale) - 1);
  const offset = values.length === 0 ? 0 : Math.min(...indexes);
  const length = values.length === 0 ? 0 : Math.max(...indexes) - offset + 1;
  const bucketCounts = Array.from({ length }, () => 0);
  for (const index of indexes) bucketCounts[index - offset]!++;
  return { offset, bucketCounts };
}

function pointOf(values: readonly number[], scale: number, host = 'a') {
  const negated = values.filter((value) => value < 0).map((value) => -value);
  return {
    attributes: [{ key: 'host', value: { stringValue: host } }],
    timeUnixNano: String(TIME),
    count: values.length,
    scale,
    zeroCount: values.filter((value) => value === 0).length,
    positive: bucketsOf(
      values.filter((value) => value > 0),
      scale,
    ),
    negative: bucketsOf(negated, scale),
  };
}

async function send(name: string, dataPoints: readonly object[]): Promise<string> {
  const metrics = [{ name, exponentialHistogram: { dataPoints } }];
  const body = JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
  const headers = { 'content-type': 'application/json' };
  return (await client.post('/otlp/d/v1/metrics', body, headers)).text;
}

function spread(from: number, to: number): number[] {
  return Array.from({ length: 1000 }, (_, i) => from + ((to - from) * (i + 0.5)) / 1000);
}

test.each<[string, [values: number[], scale: number][]]>([
  ['narrow', [[spread(1000, 1010), 14]]],
  ['signed', [[[...spread(-900, -100), 0, 0, ...spread(0.01, 0.02)], 5]]],
  [
    'hosts',
    [
      [spread(0.01, 0.5), 4],
      [spread(0.2, 4), 5],
      [spread(1, 1.5), 8],
    ],
  ],
])('the quantiles of %s are within a bucket of the true ones', async (name, hosts) => {
  const points = hosts.map(([values, scale], i) => pointOf(values, scale, `h${i}`));
  expect(await send(name, points)).toBe('{}');
  const sorted = hosts.flatMap(([values]) => values).sort((a, b) => a - b);
  for (const fraction of [0.05, 0.3, 0.7, 0.9, 0.99]) {
    const [[estimate]] = await client.sql(
      `select histogram_quantile(${fraction}, le, value) from d.${name}_bucket`,
    );
    const exact = sorted[Math.floor(fraction * sorted.length)]!;
    expect(Math.abs(Number(estimate) / exact - 1), `at ${fraction}`).toBeLessThan(0.091);
  }
});

test('a change of the scale adds no series', async () => {
  const series = async (scale: number): Promise<unknown> => {
    await send('rescaled', [pointOf(spread(10, 11), scale)]);
    return (await client.sql('select count(tbname) from d.rescaled_bucket'))[0]![0];
  };
  expect(await series(12)).toBe(await series(4));
});

test('invalid buckets refuse their point', async () => {
  const point = { ...pointOf([1], 0), positive: { bucketCounts: ['-1'] } };
  expect(await send('invalid', [point])).toContain('"rejectedDataPoints":1');
});

test('protobuf has the same buckets', async () => {
  const within = (number: number, message: Uint8Array): Uint8Array => {
    const writer = new PbfWriter();
    writer.writeBytesField(number, message);
    return writer.finish();
  };
  const [positive, negative, point] = [new PbfWriter(), new PbfWriter(), new PbfWriter()];
  positive.writeSVarintField(1, -1);
  positive.writePackedVarint(2, [300, 2]);
  negative.writeVarintField(2, 5);
  point.writeFixed64Field(3, TIME);
  point.writeFixed64Field(4, 314);
  point.writeSVarintField(6, -1);
  point.writeFixed64Field(7, 7);
  point.writeBytesField(8, positive.finish());
  point.writeBytesField(9, negative.finish());
  point.writeDoubleField(14, 0.125);
  const name = within(1, Buffer.from('packed'));
  const metric = Buffer.concat([name, within(10, within(1, point.finish()))]);
  const body = within(1, within(2, within(2, metric)));
  await client.post('/otlp/d/v1/metrics', body, { 'content-type': 'application/x-protobuf' });
  const counts = Object.fromEntries(await client.sql('select le, value from d.packed_bucket'));
  expect(counts).toMatchObject({
    '-4': 0,
    '-1': 5,
    '-0.125': 5,
    '0.125': 12,
    '0.25': 12,
    '1': 312,
    '4': 314,
    '+Inf': 314,
  });
});
