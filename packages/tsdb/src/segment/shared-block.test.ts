/**
 * Short runs of many tables share blocks, round-trip exactly, take little space, and are lost only
 * with their own block or page.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  CorruptionError,
  SqlType,
  f64Vector,
  seededRandom,
  storedNanoseconds,
  vectorValue,
} from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { stringVector } from '../../test/string-vector.ts';
import { exampleBlocks } from '../../testdata/example-blocks.ts';
import { corruptParts } from '../integrity/check.ts';
import { FileAppender } from './file-appender.ts';
import { SegmentReader } from './segment-reader.ts';
import type { RowSource } from './segment-types.ts';
import { SegmentWriter, type SegmentWriterOptions } from './segment-writer.ts';
import { allRuns, rowSourceOf } from './table-runs.ts';

const PATH = '/a.seg';
const FIXTURE = new URL('../../testdata/segment-v2.seg', import.meta.url);

type Run = readonly [tid: number, source: RowSource, from: number, to: number];

function write(runs: readonly Run[], options: SegmentWriterOptions): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  const writer = new SegmentWriter(fs, PATH, options);
  for (const run of runs) writer.addRows(...run);
  writer.finish({ maxVersion: 1 });
  return fs;
}

function cell(vector: Vector | undefined, row: number): string {
  const value = vector === undefined ? null : vectorValue(vector, row);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  return Object.is(value, -0) ? '-0' : String(value);
}

function lines(runs: readonly Run[]): string[] {
  return runs.flatMap(([tid, { ts, vectors }, from, to]) =>
    Array.from({ length: to - from }, (_, i) =>
      [tid, ts[from + i], ...vectors.map((vector) => cell(vector, from + i))].join(),
    ),
  );
}

/** The file's rows, with the columns that each table was written with. */
function stored(fs: MemoryFileSystem, written: readonly Run[]): string[] {
  const columns = new Map(written.map(([tid, source]) => [tid, source.columns]));
  return [...allRuns(SegmentReader.open(fs, PATH))].flatMap(({ tid, block, begin, rows }) =>
    lines([[tid, rowSourceOf(block, columns.get(tid)!), begin, begin + rows]]),
  );
}

/** Devices with five random walks each, half of them decimals. */
function fleet(tables: number, rows: number, jitter = 0): Run[] {
  const random = seededRandom(3);
  const types = [SqlType.INT, SqlType.FLOAT, SqlType.BIGINT, SqlType.DOUBLE, SqlType.FLOAT];
  const columns = types.map((type, i) => ({ colId: 2 + i, type }));
  return Array.from({ length: tables }, (_, table): Run => {
    const ts = Float64Array.from(
      { length: rows },
      (_, i) => 1.6e12 + i * 864e5 + Math.floor(random.next() * jitter),
    );
    const vectors = types.map((type) => {
      let level = Math.floor(random.next() * 1000);
      const step = () => (level += Math.floor(random.next() * 7) - 3);
      if (type === SqlType.FLOAT) return f64Vector(ts.map(() => Math.fround(step() / 10)));
      return f64Vector(ts.map(() => (type === SqlType.DOUBLE ? step() / 100 : step())));
    });
    return [table + 1, { schemaVersion: 1, columns, ts, vectors }, 0, rows];
  });
}

/**
 * Three alternating kinds of table: every type, smooth values with NULLs and exceptions, and runs
 * that lack columns or come in parts.
 */
function mixed(): Run[] {
  const every = exampleBlocks()[2]!;
  const wide = { ...every, vectors: every.columns.map(({ vector }) => vector) };
  const sparse = {
    ...wide,
    vectors: wide.vectors.map((vector, i) => (i % 2 === 0 ? vector : undefined)),
  };
  return fleet(45, 12, 50).flatMap(([tid, source, from, to]): Run[] => {
    if (tid % 3 === 1) return [[tid, wide, tid % 7, 20]];
    if (tid % 3 === 2)
      return [
        [tid, sparse, 1, 3],
        [tid, tid % 2 === 0 ? wide : sparse, 5, 9],
      ];
    const [ints, , , doubles] = source.vectors;
    if (ints?.kind === 'f64') ints.data[tid % 12] = NaN;
    if (doubles?.kind === 'f64' && tid % 15 === 0)
      doubles.data[3] = [-0, Math.PI, 1e300][tid / 15 - 1]!;
    return [[tid, source, from, to]];
  });
}

test.each([
  { comp: 0 },
  { comp: 1 },
  { comp: 2 },
  { comp: 2, blockRows: 16 },
  { comp: 2, format: 1 },
] as const)('runs of tables with different columns round-trip: %o', (options) => {
  const fs = write(mixed(), options);
  expect(stored(fs, mixed())).toEqual(lines(mixed()));
  const { blocks } = SegmentReader.open(fs, PATH).info;
  if ('format' in options) expect(blocks).toBe(45);
  else if (!('blockRows' in options)) expect(blocks).toBe(2);
});

test('a segment of format 2 still opens', () => {
  const fs = write(mixed(), { comp: 2 });
  if (process.env['WRITE_FIXTURE'] === '1') writeFileSync(FIXTURE, fs.readFile(PATH));
  fs.damage(PATH, () => new Uint8Array(readFileSync(FIXTURE)));
  expect(stored(fs, mixed())).toEqual(lines(mixed()));
});

test('a segment of format 3 still opens', () => {
  const fixture = new URL('../../testdata/segment-v3.seg', import.meta.url);
  const long = fleet(1, 600, 8).map(([, ...rest]): Run => [31, ...rest]);
  const runs = [...fleet(30, 12, 50), ...long].map(([tid, source, from, to]): Run => {
    const ticks = source.ts.map((ms, row) => ms - row * (864e5 - 15_000));
    const ts = ticks.map((ms) => storedNanoseconds(BigInt(ms) * 1_000_000n));
    return [tid, { ...source, ts }, from, to];
  });
  const fs = write(runs, { comp: 2, format: 3 });
  expect(fs.readFile(PATH).length).toBeLessThan(
    0.7 * write(runs, { comp: 2 }).readFile(PATH).length,
  );
  expect(stored(fs, runs)).toEqual(lines(runs));
  if (process.env['WRITE_FIXTURE'] === '3') writeFileSync(fixture, fs.readFile(PATH));
  fs.damage(PATH, () => new Uint8Array(readFileSync(fixture)));
  expect(stored(fs, runs)).toEqual(lines(runs));
});

test('a segment of format 4 still opens', () => {
  const fixture = new URL('../../testdata/segment-v4.seg', import.meta.url);
  const texts: readonly ((row: number) => string | null)[] = [
    (row) => (row % 11 === 3 ? null : `/api/items/${(row * row) % 701}`),
    (row) => (row < 300 ? ['run', 'idle', 'fault'][(row >> 5) % 3]! : `step ${row % 7}`),
    (row) => `${(row * 31) % 50} is not a known code of an error`,
    (row) => `${(row * 7919) % 1009} requests were retried`,
    () => 'ok',
  ];
  const ts = Float64Array.from({ length: 600 }, (_, row) => 1.6e12 + row * 1000);
  const source: RowSource = {
    schemaVersion: 1,
    columns: texts.map((_, i) => ({ colId: 2 + i, type: SqlType.BINARY })),
    ts,
    vectors: texts.map((text) => stringVector(Array.from(ts, (_, row) => text(row)))),
  };
  const runs: Run[] = [
    [1, source, 0, 600],
    [2, source, 1, 200],
    [3, source, 250, 450],
  ];
  const fs = write(runs, { comp: 2, format: 4 });
  expect(stored(fs, runs)).toEqual(lines(runs));
  if (process.env['WRITE_FIXTURE'] === '4') writeFileSync(fixture, fs.readFile(PATH));
  fs.damage(PATH, () => new Uint8Array(readFileSync(fixture)));
  expect(stored(fs, runs)).toEqual(lines(runs));
});

test.each([
  [0, 4.5],
  [1000, 6.5],
])(
  'ten rows of each of many devices, with %i ms of jitter, take under %d bytes a row',
  (jitter, most) => {
    const runs = fleet(4500, 10, jitter);
    const fs = write(runs, { comp: 2 });
    expect(fs.readFile(PATH).length / 45_000).toBeLessThan(most);
    expect(SegmentReader.open(fs, PATH).pages.length).toBeGreaterThan(1);
    expect(stored(fs, runs).join('\n') === lines(runs).join('\n')).toBe(true);
  },
);

test('a flipped bit is detected, and exactly the unreadable rows are reported as lost', () => {
  const runs = mixed();
  const fs = write(runs, { comp: 2, blockRows: 64 });
  const whole = fs.readFile(PATH);
  for (let at = 0; at < whole.length; at += 29) {
    fs.damage(PATH, (bytes) => {
      bytes.set(whole);
      bytes[at]! ^= 1 << (at & 7);
    });
    let reader: SegmentReader;
    try {
      reader = SegmentReader.open(fs, PATH);
    } catch (error) {
      if (error instanceof CorruptionError) continue;
      throw error;
    }
    const [bad, ...others] = corruptParts(reader);
    reader.close();
    const within = runs.filter(([tid]) =>
      bad!.parts.some((part) => tid >= part.tidFirst && tid <= part.tidLast),
    );
    expect([others.length, lines(within).length], `byte ${at}`).toEqual([0, bad!.lost.rows]);
  }
});

test("a file's bytes do not depend on the file whose buffer it reuses", () => {
  const bytesOf = (): Uint8Array => {
    const fs = new MemoryFileSystem();
    const writer = new SegmentWriter(fs, PATH, { comp: 2 });
    for (const block of exampleBlocks()) writer.addBlock(block);
    writer.finish({ maxVersion: 1 });
    return fs.readFile(PATH);
  };
  const afterFileOf = (byte: number): Uint8Array => {
    const other = new FileAppender(new MemoryFileSystem(), PATH);
    other.out.reserve(1 << 20);
    other.out.bytes.fill(byte);
    other.end();
    return bytesOf();
  };
  expect(Buffer.compare(afterFileOf(0xff), afterFileOf(0))).toBe(0);
});
