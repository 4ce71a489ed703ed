/** Each reader gives the same points in parts as in one piece. */
import { PointBatch, type ReadPoints } from '@tdnode/coordinator';
import { uncompressSync } from 'snappy';
import { expect, test } from 'vitest';
import { writeRequestOf, type Series } from '../test/protocol-client.ts';
import { readPoints } from './add-point.ts';
import { LineParser } from './line-protocol/line-parser.ts';
import { readWriteRequest2 } from './prometheus/write-request-2.ts';
import { readWriteRequest } from './prometheus/write-request.ts';

const LINES = 'm v=1 1\n\n# note\nm s="a\nb" 2\nm v= 3\nm,t=a\\\nb v=4 4\nm v=5 5\nm v=6 6';
const SERIES = Array.from({ length: 7 }, (_, i): Series => ({
  labels: i === 3 ? {} : { __name__: 'm', i: String(i) },
  samples: [
    [1, i * 1000],
    [2, i * 1000 + 60_000],
  ],
}));
const body = (version: 1 | 2): Buffer => uncompressSync(writeRequestOf(version, SERIES)) as Buffer;

const READERS: Readonly<Record<string, ReadPoints>> = {
  'line protocol': (batch) => new LineParser().parse(Buffer.from(LINES), 's', 0, batch),
  'remote write 1.0': (batch) => readWriteRequest(body(1), batch),
  'remote write 2.0': (batch) => readWriteRequest2(body(2), batch),
  objects: readPoints(
    [1, 2, 3, 4, 5].map((time) =>
      time === 3
        ? 'invalid'
        : { measurement: 'm', tags: [], fields: [['v', 1]], time: time * 1000 },
    ),
  ),
};

/** The line of each point, with its time or the reason for refusing it. */
function pointsOf(read: ReadPoints, part: PointBatch['part']): string[] {
  const batch = new PointBatch();
  batch.part = part;
  read(batch);
  const stored = batch.used.flatMap(({ rows, lines, seconds }) =>
    Array.from({ length: rows }, (_, row) => `${lines[row]}: ${seconds[row]}`),
  );
  return [...stored, ...batch.refusals.map(({ line, reason }) => `${line}: ${reason}`)];
}

test.each(Object.entries(READERS))('%s', (_name, read) => {
  const whole = new PointBatch().part;
  const wanted = pointsOf(read, whole).sort();
  expect(whole.next()).toBeUndefined();
  let mostParts = 0;
  for (let first = whole.firstHalf(); first !== undefined; first = first.firstHalf()) {
    const parts: string[][] = [];
    for (let part: typeof first | undefined = first; part !== undefined; part = part.next())
      parts.push(pointsOf(read, part));
    expect(parts.flat().sort()).toEqual(wanted);
    mostParts = parts.length;
  }
  expect(mostParts).toBeGreaterThanOrEqual(5);
});
