/** OpenTelemetry's metrics, from both forms of the protocol. */
import * as fc from 'fast-check';
import { PbfWriter } from 'pbf';
import { expect, test } from 'vitest';
import { BadRequestError } from '../failure.ts';
import { decodeRequest } from './decode.ts';
import { chunksOf } from './points.ts';

function pointsOfRequest(message) {
  const unstored = { exemplars: 0 };
  return [...chunksOf(message, 0, unstored)].flatMap(({ points }) => points);
}

const time = '1700000000123456000';
const attribute = (key: string, value: object): object => ({ key, value });
const request = {
  resourceMetrics: [
    {
      resource: { attributes: [attribute('service.name', { stringValue: 'shop' })] },
      scopeMetrics: [
        {
          metrics: [
            {
              name: 'http.requests',
              sum: {
                dataPoints: [
                  {
                    timeUnixNano: time,
                    asInt: '3',
                    attributes: [attribute('ok', { boolValue: true })],
                  },
                  { asInt: '4' },
                ],
              },
            },
            {
              name: 'latency',
              histogram: {
                dataPoints: [
                  {
                    timeUnixNano: time,
                    count: '3',
                    sum: 7.5,
                    bucketCounts: ['1', '2'],
                    explicitBounds: [5],
                  },
                ],
              },
            },
            {
              name: 'size',
              summary: {
                dataPoints: [
                  { timeUnixNano: time, count: '2', quantileValues: [{ quantile: 0.5, value: 9 }] },
                ],
              },
            },
            { name: 'odd' },
          ],
        },
      ],
    },
  ],
};

test('gauges and sums become values, and histograms and summaries follow Prometheus conventions', () => {
  const shop: [string, string] = ['service_name', 'shop'];
  const at = BigInt(time);
  const point = (
    measurement: string,
    value: number | bigint,
    ...tags: [string, string][]
  ): object => ({
    measurement,
    tags: [...tags, shop].toSorted(([a], [b]) => (a < b ? -1 : 1)),
    fields: [['value', value]],
    time: at,
    hasLabels: true,
  });
  expect(pointsOfRequest(request)).toEqual([
    point('http_requests', 3, ['ok', 'true']),
    'http_requests: a point without timeUnixNano',
    point('latency_bucket', 1n, ['le', '5']),
    point('latency_bucket', 3n, ['le', '+Inf']),
    point('latency_sum', 7.5),
    point('latency_count', 3),
    point('size', 9, ['quantile', '0.5']),
    point('size_count', 2),
    'odd: unknown metric type',
  ]);
});

/** One gauge with one point, as protobuf. */
function packed(): Uint8Array {
  const point = new PbfWriter();
  point.writeFixed64Field(3, 1_700_000_000_000_000_000);
  point.writeDoubleField(4, 21.5);
  point.writeFixed64Field(2, 1); // the start time is skipped
  const metric = new PbfWriter();
  metric.writeStringField(1, 'temp');
  metric.writeBytesField(5, within(1, point.finish()));
  return within(1, within(2, within(2, metric.finish())));
}

function within(number: number, message: Uint8Array): Uint8Array {
  const writer = new PbfWriter();
  writer.writeBytesField(number, message);
  return writer.finish();
}

test('protobuf is read as its JSON form', () => {
  const points = [
    {
      measurement: 'temp',
      tags: [],
      fields: [['value', 21.5]],
      time: 17n * 10n ** 17n,
      hasLabels: true,
    },
  ];
  expect(pointsOfRequest(decodeRequest(packed()))).toEqual(points);
});

test('other fields may lie between the messages of a list', () => {
  const attribute = (key: string): Uint8Array =>
    within(7, Buffer.concat([within(1, Buffer.from(key)), within(2, within(1, Buffer.from('x')))]));
  const numbers = new PbfWriter();
  numbers.writeFixed64Field(3, 1000);
  numbers.writeDoubleField(4, 1);
  const point = within(1, Buffer.concat([attribute('a'), numbers.finish(), attribute('b')]));
  const metric = Buffer.concat([
    within(5, Buffer.concat([point, point])),
    within(1, Buffer.from('m')),
  ]);
  const wanted = {
    measurement: 'm',
    tags: [
      ['a', 'x'],
      ['b', 'x'],
    ],
    time: 1000n,
  };
  const body = within(1, within(2, within(2, metric)));
  expect(pointsOfRequest(decodeRequest(body))).toMatchObject([wanted, wanted]);
});

test('arbitrary bytes and arbitrary JSON yield points or refusals', async () => {
  const valid = packed();
  const change = fc.tuple(fc.nat(valid.length - 1), fc.nat(255));
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 5 }), fc.jsonValue(), (changes, value) => {
      const bytes = Uint8Array.from(valid);
      for (const [at, byte] of changes) bytes[at] = byte;
      try {
        pointsOfRequest(decodeRequest(bytes));
      } catch (error) {
        expect(error).toBeInstanceOf(BadRequestError);
      }
      expect(pointsOfRequest({ resourceMetrics: [value] })).toBeInstanceOf(Array);
    }),
    { numRuns: 20_000, seed: 1 },
  );
});

/** The points of one gauge's data point. */
function gauge(dataPoint, { resource = [], scope = {} } = {}) {
  const metrics = [
    { name: 'g', gauge: { dataPoints: [{ timeUnixNano: time, asInt: 1, ...dataPoint }] } },
  ];
  return pointsOfRequest({
    resourceMetrics: [{ resource: { attributes: resource }, scopeMetrics: [{ scope, metrics }] }],
  });
}
const text = (key, stringValue) => attribute(key, { stringValue });

test.each([
  [[text('车间', '1'), text('设备', '2')], {}, { 车间: '1', 设备: '2' }],
  [[text('a_b', '2'), text('a.b', '1')], {}, { a_b: '1;2' }],
  [[text('host', 'x')], { resource: [text('host', 'a')] }, { host: 'x', exported_host: 'a' }],
  [[text('host', 'a')], { resource: [text('host', 'a')] }, { host: 'a' }],
  [
    [],
    { scope: { name: 'lib', version: '2', attributes: [text('k', 'v')] } },
    { otel_scope_name: 'lib', otel_scope_version: '2', otel_scope_k: 'v' },
  ],
  [
    [attribute('l', { arrayValue: { values: [{ stringValue: 'a' }, { intValue: '2' }] } })],
    {},
    { l: '["a",2]' },
  ],
  [
    [
      attribute('m', {
        kvlistValue: { values: [text('y', '1'), attribute('x', { boolValue: false })] },
      }),
    ],
    {},
    { m: '{"x":false,"y":"1"}' },
  ],
])('attributes %j in %j are the tags %j', (attributes, around, tags) => {
  expect(Object.fromEntries(gauge({ attributes }, around)[0].tags)).toEqual(tags);
});

test.each([
  [{ asDouble: 0, flags: 1 }, [['value', null]]],
  [{ asDouble: 'Infinity' }, [['value', Infinity]]],
  [
    { asDouble: 'NaN' },
    [
      ['value', null],
      ['_nan', true],
    ],
  ],
  [{ asInt: '9007199254740993' }, [['value', 9_007_199_254_740_993n]]],
])('%j has the fields %o', (dataPoint, fields) =>
  expect(gauge(dataPoint)[0].fields).toEqual(fields),
);
