/**
 * Fuzzes each parser with valid inputs whose bytes are changed, cut or duplicated. It must return
 * points or a reason, throw nothing unexpected, and never read out of bounds.
 */
import * as fc from 'fast-check';
import { PbfWriter } from 'pbf';
import { Account, TaosError } from '@tdnode/common';
import { isSyntaxError, parseInfluxQl } from '@tdnode/influxql';
import { PointBatch } from '@tdnode/coordinator';
import { expect, test } from 'vitest';
import { addPoint, type Point } from './add-point.ts';
import { parseJson } from './body-text.ts';
import { pointOfValueList } from './collectd/values.ts';
import { BadRequestError } from './failure.ts';
import { pointOfJson, pointsOfLines } from './opentsdb/put.ts';
import { readReadRequest } from './prometheus/read-request.ts';
import { readRequest as readWriteRequest } from './prometheus/write-routes.ts';
import { StatsdCollector } from './statsd/collector.ts';
import { readPacket } from './statsd/packet.ts';

const batch = new PointBatch();

/** Adds the result of a single-point parser to the batch. */
function add(point: Point | string | undefined): void {
  batch.clear();
  if (typeof point === 'object') addPoint(batch, point, 1);
}

function message(write: (writer: PbfWriter) => void): Uint8Array {
  const writer = new PbfWriter();
  write(writer);
  return writer.finish();
}

/** One series with one sample. */
function writeRequest(): Uint8Array {
  const label = message((writer) => {
    writer.writeStringField(1, '__name__');
    writer.writeStringField(2, 'up');
  });
  const sample = message((writer) => {
    writer.writeDoubleField(1, 1.5);
    writer.writeVarintField(2, 1_700_000_000_000);
  });
  const series = message((writer) => {
    writer.writeBytesField(1, label);
    writer.writeBytesField(2, sample);
  });
  return message((writer) => writer.writeBytesField(1, series));
}

/** One query with one matcher. */
function readRequest(): Uint8Array {
  const matcher = message((writer) => {
    writer.writeVarintField(1, 2);
    writer.writeStringField(2, 'job');
    writer.writeStringField(3, 'a.*');
  });
  const query = message((writer) => {
    writer.writeVarintField(1, 1_700_000_000_000);
    writer.writeVarintField(2, 1_700_000_001_000);
    writer.writeBytesField(3, matcher);
  });
  return message((writer) => writer.writeBytesField(1, query));
}

const collector = new StatsdCollector(new Account());
const collectd = {
  values: [1, 2],
  dsnames: ['rx', 'tx'],
  time: 1.5,
  host: 'h',
  plugin: 'if',
  type: 'octets',
};

/** A valid input for each protocol, and its parser. */
const parsers: Readonly<
  Record<string, readonly [valid: string | Uint8Array, read: (bytes: Buffer) => void]>
> = {
  InfluxQL: [
    `select mean("u") as "a", top(u, 2), u::integer from /c/ where h =~ /^a$/ and time > now() - 1h group by time(1m), * fill(0); show series`,
    (bytes) => void parseInfluxQl(bytes.toString()),
  ],
  "OpenTSDB's lines": [
    'put sys.cpu 1700000000 42.5 host=a cpu=0',
    (bytes) => pointsOfLines(bytes).forEach(add),
  ],
  "OpenTSDB's JSON": [
    '{"metric":"m","timestamp":1,"value":1,"tags":{"a":"b"}}',
    (bytes) => add(pointOfJson(parseJson(bytes))),
  ],
  collectd: [JSON.stringify(collectd), (bytes) => add(pointOfValueList(parseJson(bytes)))],
  StatsD: [
    'a.b:1|c|@0.5|#x:y\nt:3|ms\ns:u|s\ng:+1|g',
    (bytes) => {
      for (const value of readPacket(bytes).values) collector.add(value);
      collector.flush(0).forEach(add);
    },
  ],
  'remote write': [
    writeRequest(),
    (bytes) => {
      batch.clear();
      readWriteRequest('prometheus.WriteRequest', bytes, batch);
    },
  ],
  'remote write 2.0': [
    message((writer) => {
      for (const symbol of ['', '__name__', 'up']) writer.writeStringField(4, symbol);
      writer.writeBytesField(5, Uint8Array.of(0x0a, 2, 1, 2, 0x12, 2, 0x10, 5));
    }),
    (bytes) => {
      batch.clear();
      readWriteRequest('io.prometheus.write.v2.Request', bytes, batch);
    },
  ],
  'remote read': [readRequest(), readReadRequest],
};

const expected = [BadRequestError, TaosError];

test.each(Object.entries(parsers))('%s', async (_name, [valid, read]) => {
  const bytes = Buffer.from(valid);
  const place = fc.nat(bytes.length - 1);
  const change = fc.record({ at: place, byte: fc.nat(255), repeat: fc.nat(3), from: place });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 6 }), (changes) => {
      let text = bytes;
      for (const { at, byte, repeat, from } of changes)
        text = Buffer.concat([
          text.subarray(0, at),
          repeat === 0 ? text.subarray(from, from + 8) : Buffer.alloc(repeat - 1, byte),
          text.subarray(at + 1),
        ]);
      try {
        read(text);
      } catch (error) {
        if (!isSyntaxError(error) && !expected.some((kind) => error instanceof kind)) throw error;
      }
    }),
    { numRuns: 20_000, seed: 1 },
  );
  expect(() => read(bytes)).not.toThrow();
});
