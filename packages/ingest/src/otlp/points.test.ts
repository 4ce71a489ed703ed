/** OpenTelemetry's metrics, from both forms of the protocol. */
import fc from 'fast-check';
import { PbfWriter } from 'pbf';
import { expect, test } from 'vitest';
import { BadRequestError } from '../door/failure.ts';
import { decodeRequest } from './decode.ts';
import { pointsOfRequest } from './points.ts';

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

test('gauges and sums are values, histograms and summaries what Prometheus makes of them', () => {
  const shop: [string, string] = ['service_name', 'shop'];
  const at = 1_700_000_000_123.456;
  const point = (measurement: string, value: number, ...tags: [string, string][]): object => ({
    measurement,
    tags: [...tags, shop].toSorted(([a], [b]) => (a < b ? -1 : 1)),
    fields: [['value', value]],
    time: at,
  });
  expect(pointsOfRequest(request)).toEqual([
    point('http_requests', 3, ['ok', 'true']),
    'http_requests: a point without timeUnixNano',
    point('latency_bucket', 1, ['le', '5']),
    point('latency_bucket', 3, ['le', '+Inf']),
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
  point.writeFixed32Field(8, 1); // flags are passed over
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
  const points = [{ measurement: 'temp', tags: [], fields: [['value', 21.5]], time: 1.7e12 }];
  expect(pointsOfRequest(decodeRequest(packed()))).toEqual(points);
});

test('any bytes at all are points or refused, and any JSON', () => {
  const valid = packed();
  const change = fc.tuple(fc.nat(valid.length - 1), fc.nat(255));
  fc.assert(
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
