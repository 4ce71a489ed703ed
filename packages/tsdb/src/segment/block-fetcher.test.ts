/** How much of a file is read and kept: one table's pages, the wanted columns, and no more memory than the cache allows. */
import { CorruptionError, SqlType, f64Vector, seededRandom } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ColumnScratch } from '../codec/column-scratch.ts';
import { PageCache } from './page-cache.ts';
import { SegmentReader } from './segment-reader.ts';
import type { SegmentFormat } from './segment-types.ts';
import { SegmentWriter } from './segment-writer.ts';
import { TableRuns, allRuns } from './table-runs.ts';

const ALL = { from: -Infinity, to: Infinity };
const scratch = new ColumnScratch();

/** A file of random doubles, which no codec makes smaller, and a count of what is read of it. */
function segment(tables: number, rows: number, width: number, format: SegmentFormat = 2) {
  const fs = new MemoryFileSystem();
  const writer = new SegmentWriter(fs, '/a.seg', { comp: 1, format });
  const random = seededRandom(7);
  const columns = Array.from({ length: width }, (_, i) => ({ colId: 2 + i, type: SqlType.DOUBLE }));
  const ts = Float64Array.from({ length: rows }, (_, row) => row * 1000);
  for (let tid = 1; tid <= tables; tid++) {
    const vectors = columns.map(() => f64Vector(ts.map(() => random.next())));
    writer.addRows(tid, { schemaVersion: 1, columns, ts, vectors }, 0, rows);
  }
  writer.finish({ maxVersion: 1 });
  const bytes = fs.readFile('/a.seg');
  const read = { calls: 0, bytes: 0 };
  const cache = new PageCache();
  const file = {
    path: '/a.seg',
    size: () => bytes.length,
    read: (into: Uint8Array, position: number) => {
      const part = bytes.subarray(position, position + into.length);
      read.calls++;
      read.bytes += part.length;
      into.set(part);
      return part.length;
    },
  };
  return { read, reader: SegmentReader.over(file, cache), bytes, cache };
}

test('opening a file reads a small root, and one table needs one page and one block', () => {
  const { read, reader, bytes } = segment(30_000, 4, 2);
  expect(bytes.length).toBeGreaterThan(1_000_000);
  expect(read.bytes).toBeLessThan(bytes.length / 100);
  Object.assign(read, { calls: 0, bytes: 0 });
  const run = new TableRuns(reader, 17_000, ALL).next()!;
  run.block.readColumn(1, scratch);
  expect(run).toMatchObject({ tid: 17_000, rows: 4 });
  expect(read.calls).toBe(2);
  expect(read.bytes).toBeLessThan(25_000);
});

test('a scan of one column in twelve reads only that', () => {
  const { read, reader, bytes } = segment(60, 600, 12);
  for (const { block } of allRuns(reader)) {
    block.expectColumns(1);
    block.readColumn(5, scratch);
  }
  expect(read.bytes).toBeLessThan(bytes.length / 9);
});

test('small blocks of format 1 are read many at a time', () => {
  const { read, reader } = segment(1000, 10, 2, 1);
  for (const { block } of allRuns(reader)) block.readColumn(0, scratch);
  expect(read.calls).toBeLessThan(150);
});

test.each([1, 2] as const)(
  'reading all of a format %i file stays within the cache limit',
  (format) => {
    const { reader, cache } = segment(20_000, 4, 2, format);
    const buffer = 64 << 10;
    cache.limitBytes = 300_000;
    let rows = 0;
    for (const run of allRuns(reader)) {
      run.block.cachedColumn(0);
      rows += run.rows;
      if (run.tid % 500 === 0) expect(cache.usedBytes).toBeLessThanOrEqual(300_000 + buffer);
    }
    expect(rows).toBe(80_000);
    reader.close();
    cache.limitBytes = 0;
    expect(cache.usedBytes).toBe(buffer);
  },
);

test('a column that is corrupted after it was verified fails when it is read again, and the others do not', () => {
  const { reader, bytes } = segment(2, 600, 12);
  const block = reader.page(0).block(0);
  const read = (column: number) => (): void => {
    reader.release();
    block.readColumn(column, scratch);
  };
  read(0)();
  bytes[2000]! ^= 1;
  expect(read(0)).toThrow(CorruptionError);
  expect(read(1)).not.toThrow();
  bytes[2000]! ^= 1;
  expect(read(0)).not.toThrow();
});

test.each([1, 2] as const)(
  'a format %i page that is corrupted after eviction fails when it is read again',
  (format) => {
    const { reader, bytes, cache } = segment(300, 600, 1, format);
    reader.page(1);
    cache.limitBytes = 0;
    bytes[reader.pages[1]!.offset + 9]! ^= 1;
    expect(() => reader.page(1)).toThrow('index has a wrong checksum');
    expect(reader.page(0).entry.tidFirst).toBe(1);
  },
);
