/**
 * Feeds the parsers inputs in which one or two pieces are repeated. Each must return or throw its
 * own error. At these sizes linear work takes well under a second, and quadratic work takes minutes.
 */
import { Account, BoundedError, seededRandom } from '@tdnode/common';
import { parseInfluxQl } from '@tdnode/influxql';
import { readAuthorization } from '@tdnode/rpc';
import { parseStatement } from '@tdnode/sql';
import { PointBatch } from '@tdnode/coordinator';
import { expect, test } from 'vitest';
import { readPoints } from './add-point.ts';
import { parseJson } from './body-text.ts';
import { keyRewriteOf } from './line-protocol/key-rewrite.ts';
import { LineParser } from './line-protocol/line-parser.ts';
import { pointOfJson, pointsOfLines } from './opentsdb/put.ts';
import { chunksOf } from './otlp/points.ts';
import { readReadRequest } from './prometheus/read-request.ts';
import { readWriteRequest2 } from './prometheus/write-request-2.ts';
import { StatsdCollector } from './statsd/collector.ts';
import { readPacket } from './statsd/packet.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 4711);
const ROUNDS = process.env['TDNODE_FULL'] === '1' ? 200 : 4;
const TIMEOUT_MS = 60_000;

const pump = (piece: string, length: number): string => piece.repeat(length / piece.length);
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

function lines(text: string): void {
  new LineParser().parse(bytesOf(text), 'ns', 1, new PointBatch());
}

function statsd(text: string): void {
  const collector = new StatsdCollector(new Account());
  for (const value of readPacket(bytesOf(text)).values) collector.add(value);
}

function otlp(text: string): void {
  Array.from(chunksOf(parseJson(bytesOf(text)), text.length, { exemplars: 0 }));
}

function histogram(attribute: string, members: string): string {
  const resource = `{"attributes":[{"key":"k","value":{"stringValue":"${attribute}"}}]}`;
  const metric = `{"name":"n","histogram":{"dataPoints":[{"timeUnixNano":1,${members}}]}}`;
  return `{"resourceMetrics":[{"resource":${resource},"scopeMetrics":[{"metrics":[${metric}]}]}]}`;
}

/** A valid input for each parser. */
const samples: Readonly<Record<string, readonly [valid: string, read: (text: string) => unknown]>> =
  {
    Authorization: ['Basic cm9vdDp0YW9z', readAuthorization],
    StatsD: ['a.b:1:2|c|@0.5|#x:y,z\nt:3|ms:1|c', statsd],
    'line protocol': ['m\\ a,t=b f=1.5,g="a\\"\n",h=12i 123\nm\\\n f=L"x"\n', lines],
    "OpenTSDB's lines": [
      'put cpu 17 4.5 host=a\n',
      (text) => readPoints(pointsOfLines(bytesOf(text)))(new PointBatch()),
    ],
    "OpenTSDB's JSON": [
      '{"metric":"m\\"","timestamp":1234567890123456789,"value":1,"tags":[[]]}',
      (text) => pointOfJson(parseJson(bytesOf(text))),
    ],
    OTLP: [histogram('v', '"bucketCounts":[1,[1]],"explicitBounds":[[2]]'), otlp],
    InfluxQL: [
      `select -(u+1), f(u) from /c/ where time > 1h30m or a='\\'' group by a,b`,
      parseInfluxQl,
    ],
    SQL: [
      `select f(a /* ' */, 'b\\''), -(a+1) from (select * from t) where a in (1,2)`,
      (sql) => parseStatement(sql, { dialect: 2 }),
    ],
  };

test.each(Object.entries(samples))('%s with random pieces repeated', (_, [valid, read]) => {
  const random = seededRandom(SEED);
  const below = (n: number): number => Math.floor(random.next() * n);
  for (let round = 0; round < ROUNDS; round++) {
    const first = below(valid.length);
    const second = first + 1 + below(valid.length - first);
    const [a, b] = [first, second].map((at) => valid.slice(at, at + 1 + below(3)) || ' ');
    const parts = [valid.slice(0, first), valid.slice(first, second), valid.slice(second)];
    try {
      read(parts[0] + pump(a!, 100_000) + parts[1] + pump(b!, 100_000) + parts[2]);
    } catch (error) {
      expect(error, `seed ${SEED}, round ${round}`).toBeInstanceOf(BoundedError);
    }
  }
});

test.each<[string, () => unknown]>([
  [
    'StatsD values with one long name',
    () => statsd(`${pump('a', 500_000)}${pump(':1', 100_000)}|c`),
  ],
  ['StatsD metrics with one long name', () => statsd(pump('a', 500_000) + pump(':1|c', 400_000))],
  ['an integer of many digits', () => lines(`m f=${pump('9', 8_000_000)}i`)],
  ['many InfluxQL groups', () => parseInfluxQl(`select a from b group by a${pump(',a', 300_000)}`)],
  [
    'an open quote in a comment',
    () => parseStatement(`select a /* '${pump("\\'", 1_000_000)} */ + b from t`, { dialect: 2 }),
  ],
  [
    'an OTLP member named toString',
    () =>
      otlp(
        histogram(
          'v',
          '"flags":{"toString":1},"bucketCounts":[1],"explicitBounds":[{"toString":1}]',
        ),
      ),
  ],
])('reads %s', (_, read) => expect(read).not.toThrow(), TIMEOUT_MS);

const chain = (inner: string): string => `(${inner}${'+1'.repeat(1000)})`;
/** The symbols `__name__` and one of 60,000 bytes. */
const SYMBOLS = `\x22\x08__name__\x22\xe0\xd4\x03${pump('a', 60_000)}`;

test.each<[string, () => unknown, string]>([
  ['escaped line breaks', () => lines(pump('a\\\n', 1_000_000)), 'invalid line protocol'],
  ['a long table_name_key', () => keyRewriteOf('', pump('k', 513)), 'limited to 512'],
  [
    'an open string in params',
    () => parseInfluxQl('', `"${pump('\\"', 1_000_000)}`),
    'not valid JSON',
  ],
  [
    'a long parameter used often',
    () => parseInfluxQl(pump('$a,', 3000), `{"a":"${pump('a', 3000)}"}`),
    'limited to 1048576',
  ],
  ['a duration of many digits', () => parseInfluxQl(`select ${pump('9', 1000)}s`), 'too large'],
  ['chains within chains', () => parseInfluxQl(`select ${chain(chain('a'))} from b`), 'operators'],
  [
    'deep JSON',
    () => otlp(histogram('v', `"sum":${pump('[', 50_000)}${pump(']', 50_000)}`)),
    'nested more than 256',
  ],
  [
    'a long OTLP attribute of many buckets',
    () => otlp(histogram(pump('v', 60_000), `"bucketCounts":[${pump('0,', 60_000)}0]`)),
    'the labels exceed',
  ],
  [
    'a long symbol of many series',
    () =>
      readWriteRequest2(
        bytesOf(SYMBOLS + pump('\x2a\x04\x0a\x02\x00\x01', 60_000)),
        new PointBatch(),
      ),
    'the labels exceed',
  ],
  [
    'millions of empty queries',
    () => readReadRequest(bytesOf(pump('\x0a\x00', 4_000_000))),
    'limited to 1048576',
  ],
])('refuses %s', (_, read, reason) => expect(read).toThrow(reason), TIMEOUT_MS);
