/**
 * A reader returns what the writer was given, with statistics that match a full decode. Any damage
 * is a `CorruptionError`, never a wrong value.
 *
 * The tests use a small in-memory segment with every type, truncated at every length and with a bit
 * flipped in every byte, and a longer segment read forwards, backwards and at random.
 */
import { crc32 } from 'node:zlib';
import { readFileSync } from 'node:fs';
import { CorruptionError, SqlType, f64Vector, seededRandom } from '@tdnode/common';
import type { FileSystem, Vector } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { stringVector, valuesOf } from '../../test/string-vector.ts';
import { exampleBlocks } from '../../testdata/example-blocks.ts';
import { ColumnScratch } from '../codec/column-scratch.ts';
import { corruptParts } from '../integrity/check.ts';
import { SegmentReader } from './segment-reader.ts';
import { SegmentWriter } from './segment-writer.ts';
import type {
  BlockSource,
  BlockStats,
  Compression,
  SegmentFormat,
  SegmentInfo,
} from './segment-types.ts';
import type { StoredBlock } from './stored-block.ts';
import { TableRuns, allRuns } from './table-runs.ts';

const PATH = '/a.seg';
const FORMATS = [1, 2, 4] as const;
const fixture = (name: string) => new URL(`../../testdata/${name}.seg`, import.meta.url);
const scratch = new ColumnScratch();

function write(
  fs: FileSystem,
  blocks: readonly BlockSource[],
  comp: Compression,
  format: SegmentFormat = 2,
): SegmentInfo {
  const writer = new SegmentWriter(fs, PATH, { comp, format });
  for (const block of blocks) writer.addBlock(block);
  return writer.finish({ maxVersion: 42 });
}

function segmentOf(
  blocks: readonly BlockSource[],
  comp: Compression,
  format: SegmentFormat = 2,
): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  write(fs, blocks, comp, format);
  return fs;
}

/** All of a block's data and metadata, as plain values. */
function readBlock(block: StoredBlock) {
  const { rows, layout } = block;
  const ts = [...block.readTs(scratch).subarray(0, rows)];
  const columns = columnsOf(block).map((column) => ({
    colId: layout.colIds[column],
    type: layout.types[column],
    values: valuesOf(block.readColumn(column, scratch), rows),
  }));
  return { tid: block.tidFirst, schemaVersion: layout.schemaVersion, rows, ts, columns };
}

const blocksOf = (reader: SegmentReader) => [...allRuns(reader)].map(({ block }) => block);
const columnsOf = (block: StoredBlock) => [...block.layout.colIds.keys()];

function sourceBlock(block: BlockSource) {
  const columns = block.columns.map(({ colId, type, vector }) => ({
    colId,
    type,
    values: valuesOf(vector, block.rows),
  }));
  return { ...block, ts: [...block.ts], columns: columns.sort((a, b) => a.colId - b.colId) };
}

function readAll(reader: SegmentReader) {
  return blocksOf(reader).map(readBlock);
}

test.each(FORMATS.flatMap((format) => ([0, 1, 2] as const).map((comp) => [format, comp] as const)))(
  'a segment of format %i and comp %i round-trips',
  (format, comp) => {
    const blocks = exampleBlocks();
    const fs = new MemoryFileSystem();
    const info = write(fs, blocks, comp, format);
    const reader = SegmentReader.open(fs, PATH);
    // The whole-file checksum is not stored in the file.
    expect({ ...reader.info, crc: info.crc }).toEqual(info);
    expect(info).toEqual({
      sizeBytes: fs.readFile(PATH).length,
      blocks: 4,
      rows: 154,
      tidFirst: 2,
      tidLast: 7,
      tsFirst: 1_499_999_999_999,
      tsLast: 1_500_000_210_240,
      maxVersion: 42,
      crc: crc32(fs.readFile(PATH)),
    });
    expect(readAll(reader)).toEqual(blocks.map(sourceBlock));
    expect(corruptParts(reader)).toEqual([]);
    reader.close();
    expect(fs.openPaths).toEqual([]);
  },
);

test.each(FORMATS)('the NULLs of strings in format %i are read without the strings', (format) => {
  const values = Array.from({ length: 300 }, (_, row) => (row % 7 === 0 ? null : `${row % 3}`));
  const variants = [values, values.map((value, row) => value && String.fromCharCode(row % 256))];
  const columns = variants.map((texts, i) => ({
    colId: 2 + i,
    type: SqlType.BINARY,
    vector: stringVector(texts),
  }));
  const ts = Float64Array.from(values.keys());
  const source = { tid: 1, schemaVersion: 1, rows: ts.length, ts, columns };
  const [block] = blocksOf(SegmentReader.open(segmentOf([source], 2, format), PATH));
  for (const column of columnsOf(block!))
    expect(valuesOf(block!.readNulls(column, scratch), ts.length)).toEqual(
      values.map((value) => value && ''),
    );
});

test('columns are found by colId, and strides without reading', () => {
  const blocks = blocksOf(SegmentReader.open(segmentOf(exampleBlocks(), 2), PATH));
  expect([1, 2, 3, 4].map((colId) => blocks[0]!.columnIndex(colId))).toEqual([-1, 0, 1, -1]);
  expect(blocks[2]!.columnIndex(21)).toBe(13);
  expect(blocks.map(({ stride }) => stride)).toEqual([1000, 1000, 0, 0]);
});

test.each(FORMATS)('the runs of a table are found across the pages of format %i', (format) => {
  const random = seededRandom(7);
  const tids = Array.from({ length: 900 }, (_, i) =>
    i < 400 ? 10 + 2 * (i >> 1) : i < 700 ? 500 : i,
  );
  const blocks = tids.map((tid, i) => ({
    tid,
    schemaVersion: 1,
    rows: 2,
    ts: Float64Array.of(10 * i, 10 * i + 5),
    columns: [],
  }));
  const reader = SegmentReader.open(segmentOf(blocks, 0, format), PATH);
  expect(reader.pages.length).toBeGreaterThan(5);
  for (let i = 0; i < 3000; i++) {
    const tid = i % 3 === 0 ? 500 : Math.floor(random.next() * 1000);
    const [from, to] =
      i % 2 === 0 ? [-Infinity, Infinity] : [random.next() * 6000, random.next() * 6000 + 4000];
    const descending = random.next() < 0.5;
    const runs = new TableRuns(reader, tid, { from, to, descending });
    const found = [];
    for (let run = runs.next(); run !== undefined; run = runs.next()) found.push(run.tsFirst);
    const wanted = blocks.filter(
      (one) => one.tid === tid && one.ts[1]! >= from && one.ts[0]! <= to,
    );
    expect(descending ? found.toReversed() : found).toEqual(wanted.map(({ ts }) => ts[0]));
  }
});

test('statistics match a full decode', () => {
  const reader = SegmentReader.open(segmentOf(exampleBlocks(), 2), PATH);
  for (const block of blocksOf(reader)) {
    for (const column of columnsOf(block)) {
      const rows = block.rows;
      const vector = block.readColumn(column, scratch);
      const values = valuesOf(vector, rows);
      const into: BlockStats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };
      const has = block.stats(column, into);
      expect(into.nullCount).toBe(values.filter((value) => value === null).length);
      expect(vector.nullCount).toBe(into.nullCount);
      expect(has).toBe(vector.kind === 'f64');
      if (!has || into.nullCount === rows) continue;
      const numbers = values.filter((value) => typeof value === 'number');
      expect(into.sum).toBe(numbers.reduce((sum, value) => sum + value, 0));
      expect(into.min).toBe(Math.min(...numbers));
      expect(into.max).toBe(Math.max(...numbers));
      if (into.nullCount > 0) continue;
      expect([into.first, into.last]).toEqual([values[0], values[rows - 1]]);
    }
  }
});

test('a column whose sum may exceed ±2^53 has no statistics, but extreme UINT values do', () => {
  const column = (colId: number, type: SqlType, values: number[]) => {
    const vector: Vector = { kind: 'f64', data: Float64Array.from(values), nullCount: -1 };
    return { colId, type, vector };
  };
  const block: BlockSource = {
    tid: 1,
    schemaVersion: 1,
    rows: 2,
    ts: Float64Array.of(1, 2),
    columns: [
      column(2, SqlType.BIGINT, [2 ** 53, 2 ** 53]),
      column(3, SqlType.UINT, [4294967294, 4294967293]),
      column(4, SqlType.DOUBLE, [Infinity, -Infinity]),
    ],
  };
  const reader = SegmentReader.open(segmentOf([block], 1), PATH);
  const into: BlockStats = { nullCount: 9, sum: 0, min: 0, max: 0, first: 0, last: 0 };
  expect(blocksOf(reader)[0]!.stats(0, into)).toBe(false);
  expect(blocksOf(reader)[0]!.stats(2, into)).toBe(false);
  expect(blocksOf(reader)[0]!.stats(1, into)).toBe(true);
  expect(into).toEqual({
    nullCount: 0,
    sum: 8589934587,
    min: 4294967293,
    max: 4294967294,
    first: 4294967294,
    last: 4294967293,
  });
});

test.each([
  [1, 2],
  [2, 2],
  [2, 1],
] as const)('a block is copied from format %i to %i without decoding it', (from, format) => {
  const reader = SegmentReader.open(segmentOf(exampleBlocks(), 2, from), PATH);
  const fs = new MemoryFileSystem();
  const writer = new SegmentWriter(fs, PATH, { comp: 2, format });
  for (const block of [1, 2, 3]) writer.addCopy(blocksOf(reader)[block]!.raw());
  writer.finish({ maxVersion: 1 });
  const copy = SegmentReader.open(fs, PATH);
  expect(readAll(copy)).toEqual(readAll(reader).slice(1));
  const into: BlockStats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };
  const expected = { ...into };
  expect([blocksOf(copy)[0]!.stats(0, into), blocksOf(reader)[1]!.stats(0, expected)]).toEqual([
    true,
    true,
  ]);
  expect(into).toEqual(expected);
});

test('out-of-order blocks are rejected, and an aborted file is removed', () => {
  const fs = new MemoryFileSystem();
  const writer = new SegmentWriter(fs, PATH, { comp: 1 });
  const [first, second] = exampleBlocks() as [BlockSource, BlockSource];
  writer.addBlock(second);
  expect(() => writer.addBlock(first)).toThrow('ascend by table and time');
  expect(() => writer.addBlock({ ...second, tid: 3, ts: new Float64Array(20) })).toThrow('ascend');
  writer.abort();
  writer.abort();
  expect(fs.exists(PATH)).toBe(false);
  expect(fs.openPaths).toEqual([]);
});

test.each(FORMATS)(
  'a segment of format %i that is truncated at any byte is reported as corrupt',
  (format) => {
    const fs = segmentOf(exampleBlocks(), 2, format);
    const whole = fs.readFile(PATH);
    for (let size = 0; size < whole.length; size++) {
      fs.damage(PATH, () => whole.slice(0, size));
      expect(() => SegmentReader.open(fs, PATH)).toThrow(CorruptionError);
    }
    expect(fs.openPaths).toEqual([]);
  },
);

test.each(FORMATS)(
  'a segment of format %i with a bit flipped in any byte is reported as corrupt',
  (format) => {
    const fs = segmentOf(exampleBlocks(), 2, format);
    const whole = fs.readFile(PATH);
    for (let bit = 0; bit < 8 * whole.length; bit += (bit & 7) === 7 ? 1 : 9) {
      fs.damage(PATH, (bytes) => {
        bytes.set(whole);
        bytes[bit >> 3]! ^= 1 << (bit & 7);
      });
      let caught: unknown;
      try {
        caught = corruptParts(SegmentReader.open(fs, PATH))[0]?.error;
      } catch (error) {
        caught = error;
      }
      if (!(caught instanceof CorruptionError)) expect({ bit, caught }).toBe('a CorruptionError');
    }
  },
);

test.each(FORMATS)(
  'a damaged block of format %i is reported with its offset, and other blocks stay readable',
  (format) => {
    const fs = segmentOf(exampleBlocks(), 1, format);
    fs.damage(PATH, (bytes) => void (bytes[16 + 24]! ^= 4));
    const reader = SegmentReader.open(fs, PATH);
    expect(() => blocksOf(reader)[0]!.readColumn(0, scratch)).toThrow(
      `${PATH}: block has a wrong checksum at byte 16`,
    );
    expect(() => blocksOf(reader)[0]!.readColumn(0, scratch)).toThrow(CorruptionError);
    expect(readBlock(blocksOf(reader)[2]!)).toEqual(sourceBlock(exampleBlocks()[2]!));
  },
);

test('a dictionary that contradicts itself is corrupt, although its checksum is right', () => {
  const ts = Float64Array.from({ length: 100 }, (_, row) => row);
  const vector = stringVector(Array.from(ts, (row) => `state ${row % 3}`));
  const columns = [{ colId: 2, type: SqlType.BINARY, vector }];
  const source = { tid: 1, schemaVersion: 1, rows: ts.length, ts, columns };
  const raw = blocksOf(SegmentReader.open(segmentOf([source], 2, 4), PATH))[0]!.raw();
  const bytes = raw.bytes.slice();
  const columnAt = Buffer.from(raw.records).readUInt32LE(4);
  // The header's count of distinct values.
  Buffer.from(bytes.buffer).writeUInt32LE(1e9, columnAt + 4);
  const fs = new MemoryFileSystem();
  const writer = new SegmentWriter(fs, PATH, { comp: 2, format: 4 });
  writer.addCopy({ ...raw, bytes });
  writer.finish({ maxVersion: 1 });
  const [block] = blocksOf(SegmentReader.open(fs, PATH));
  expect(() => block!.readColumn(0, scratch)).toThrow(CorruptionError);
  expect(() => block!.readCoded(0, scratch)).toThrow(CorruptionError);
});

const isSame = (actual: Float64Array, expected: Float64Array) =>
  expected.every((value, i) => Object.is(actual[i], value));

test.each(FORMATS)(
  'a longer segment of format %i reads the same forwards, backwards and at random',
  (format) => {
    const random = seededRandom(7);
    const rows = 500;
    const noise = () => random.next();
    const blocks = Array.from({ length: 700 }, (_, b): BlockSource => {
      const data = Float64Array.from({ length: rows }, noise);
      const vector: Vector = { kind: 'f64', data, nullCount: 0 };
      return {
        tid: 1 + Math.floor(b / 10),
        schemaVersion: 1,
        rows,
        ts: Float64Array.from(
          { length: rows },
          (_v, i) => b * 1e6 + i * 10 + Math.floor(noise() * 9),
        ),
        columns: [{ colId: 2, type: SqlType.DOUBLE, vector }],
      };
    });
    const reader = SegmentReader.open(segmentOf(blocks, 1, format), PATH);
    const stored = blocksOf(reader);
    const check = (b: number) => {
      expect(isSame(stored[b]!.readTs(scratch), blocks[b]!.ts)).toBe(true);
      const vector = stored[b]!.readColumn(0, scratch);
      const expected = blocks[b]!.columns[0]!.vector;
      if (vector.kind !== 'f64' || expected.kind !== 'f64') throw new Error('not doubles');
      expect(isSame(vector.data, expected.data)).toBe(true);
    };
    for (let b = 0; b < blocks.length; b++) check(b);
    for (let b = blocks.length - 1; b >= 0; b--) check(b);
    reader.release();
    for (let k = 0; k < 300; k++) check(Math.floor(noise() * blocks.length));
  },
);

test('the format 1 fixture still opens, and the writer reproduces its size', () => {
  const released = readFileSync(fixture('segment-v1'));
  const fs = segmentOf(exampleBlocks(), 2, 1);
  const written = SegmentReader.open(fs, PATH);
  expect(written.format).toBe(1);
  expect(written.info.sizeBytes).toBe(released.length);
  fs.damage(PATH, () => new Uint8Array(released));
  expect(readAll(SegmentReader.open(fs, PATH))).toEqual(exampleBlocks().map(sourceBlock));
});

test('a long file is synced in chunks, and a failed sync stops the write early', () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  fs.fail({ operation: 'sync', code: 'EIO' });
  const writer = new SegmentWriter(fs, PATH, { comp: 0 });
  const rows = 10_000;
  const ts = Float64Array.from({ length: rows }, (_, i) => i);
  const columns = [{ colId: 2, type: SqlType.DOUBLE, vector: f64Vector(ts.map(Math.sqrt), 0) }];
  const blocks = (16 << 20) / (rows * 8) + 20;
  expect(() => {
    for (let tid = 1; tid <= blocks; tid++)
      writer.addBlock({ tid, schemaVersion: 1, rows, ts, columns });
  }).toThrow('EIO');
  writer.abort();
  expect(fs.exists(PATH)).toBe(false);
});
