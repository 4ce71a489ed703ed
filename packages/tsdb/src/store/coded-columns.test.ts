/** Which blocks of a store have codes, that these give the values of `column`, and which files have format 4. */
import { SqlType, seededRandom, type Column, type CodedColumn } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import {
  DAY,
  StoreModel,
  column,
  readAll,
  testOptions,
  type Value,
} from '../../test/store-model.ts';
import { valuesOf } from '../../test/string-vector.ts';
import type { ScanBlock } from '../cursor/scan.ts';
import type { SegmentFormat } from '../segment/segment-types.ts';

const BASE = 18_000 * DAY;
const BLOCK_ROWS = 1000;
const FOLDER = '/v/tsdb';

let random = seededRandom(0);
const below = (limit: number): number => Math.floor(random.next() * limit);
const orNull = (value: Value): Value => (below(10) === 0 ? null : value);

const KINDS: readonly (readonly [name: string, type: SqlType, value: () => Value])[] = [
  ['state', SqlType.NCHAR, () => orNull(['运行', 'idle', ''][below(3)]!)],
  ['path', SqlType.BINARY, () => orNull(`/api/items/${below(3000)}`)],
  ['status', SqlType.INT, () => orNull(200 + below(5))],
  ['temperature', SqlType.FLOAT, () => Math.fround((below(20) - 10) / 10)],
  ['version', SqlType.BIGINT, () => 7],
  ['size', SqlType.INT, () => below(100_000)],
  ['price', SqlType.DOUBLE, () => below(5000) / 100],
];
const COLUMNS: readonly Column[] = KINDS.map(([name, type], i) => ({
  ...column(i + 2, type),
  name,
}));
const SHORT = ['state', 'status', 'temperature', 'version'];
const ALL_CODED = ['state', 'path', 'status', 'temperature', 'version'];

interface Site {
  readonly fs: MemoryFileSystem;
  readonly model: StoreModel;
}

/** A store with one file. */
function storeWith(tables: number, rows: number, format: SegmentFormat = 4, first = 0): Site {
  random = seededRandom(1);
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  const columns = COLUMNS.slice(first);
  const options = { ...testOptions, minRows: 200, maxRows: BLOCK_ROWS };
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(fs, new ManualClock(BASE), options, all);
  onTestFinished(() => model.store.close());
  model.format = format;
  const segments = Array.from({ length: tables }, (_, table) => ({
    tid: table + 1,
    rows: Array.from({ length: rows }, (_row, i) => ({
      ts: BASE + 2 * i,
      values: KINDS.slice(first).map(([, , value]) => value()),
    })),
  }));
  model.write({ columns, segments });
  model.store.flush();
  return { fs, model };
}

function rowsOf({ values, size, codes }: CodedColumn, rows: number): unknown[] {
  const dictionary = valuesOf(values, size);
  return Array.from(codes.subarray(0, rows), (code) => dictionary[code]);
}

/** Compares both forms of each column, asked for in either order. Returns the names of the coded ones. */
function codedNames(block: ScanBlock): string[] {
  const { rows } = block;
  return COLUMNS.flatMap(({ name }, i) => {
    const early = below(2) === 0 ? block.column(i) : undefined;
    const coded = block.coded(i);
    const plain = early ?? block.column(i);
    expect(block.coded(i)).toBe(coded);
    if (coded === undefined) return [];
    expect(rowsOf(coded, rows), name).toEqual(valuesOf(plain, rows));
    return [name];
  });
}

function* blocksOf(
  { model }: Site,
  tid: number,
  from = -Infinity,
  to = Infinity,
): Generator<ScanBlock> {
  const cursor = model.store.cursor(tid, model.spec(COLUMNS, from, to, false));
  for (let block = cursor.next(); block !== undefined; block = cursor.next()) yield block;
  cursor.close();
}

function expectRows({ model }: Site, tid: number): void {
  const cursor = model.store.cursor(tid, model.spec(COLUMNS, -Infinity, Infinity, false));
  expect(readAll(cursor, COLUMNS).flat()).toEqual(
    model.expected(tid, COLUMNS, -Infinity, Infinity),
  );
}

/** The format in the header of a segment file. */
function statedFormat(start: Uint8Array): number {
  return Buffer.from(start).readUInt32LE(8);
}

function formatsOf({ fs }: Site): unknown[] {
  const names = fs.list(FOLDER).filter((name) => name.endsWith('.seg'));
  return names.map((name) => statedFormat(fs.readFile(`${FOLDER}/${name}`)));
}

function compact({ model }: Site): void {
  model.store.compact();
  while (model.store.runSlice(Infinity) === 'more');
}

test("a table's own blocks have codes, and share the values that are the same", () => {
  const site = storeWith(1, 3 * BLOCK_ROWS);
  const dictionaries = ALL_CODED.map(() => new Set<unknown>());
  for (const block of blocksOf(site, 1)) {
    expect(codedNames(block)).toEqual(ALL_CODED);
    for (const [i, seen] of dictionaries.entries()) seen.add(block.coded(i)!.values);
  }
  expect(dictionaries.map(({ size }) => size)).toEqual([1, 3, 1, 1, 1]);
  expectRows(site, 1);
});

test('a clipped block has codes unless it has fewer rows than values', () => {
  const site = storeWith(1, BLOCK_ROWS);
  expect(Array.from(blocksOf(site, 1, BASE + 25, BASE + 1980), codedNames)).toEqual([ALL_CODED]);
  expect(Array.from(blocksOf(site, 1, BASE + 1001, BASE + 1200), codedNames)).toEqual([SHORT]);
});

test('the strings of a block stay right when late rows cut it into parts', () => {
  const site = storeWith(1, BLOCK_ROWS);
  const rows = [7, 41, 1401].map((offset) => ({
    ts: BASE + offset,
    values: KINDS.map(([, , value]) => value()),
  }));
  site.model.write({ columns: COLUMNS, segments: [{ tid: 1, rows }] });
  expectRows(site, 1);
  site.model.store.flush();
  compact(site);
  expectRows(site, 1);
});

test('shared blocks have codes when they are read whole, and short strings also table by table', () => {
  const site = storeWith(20, 100);
  const { model } = site;
  const tids = Array.from({ length: 20 }, (_, i) => i + 1);
  const found = [];
  for (const batch of model.store.batches(tids, model.spec(COLUMNS, -Infinity, Infinity, false))!)
    if (batch !== undefined) found.push(codedNames(batch.block));
  expect(found).toEqual([ALL_CODED, ALL_CODED]);
  for (const tid of tids) {
    const [names] = Array.from(blocksOf(site, tid), codedNames);
    expect(names).toContain('state');
    expectRows(site, tid);
  }
});

test.each([
  [1, BLOCK_ROWS],
  [1, 2 * BLOCK_ROWS],
  [10, 100],
])('a compaction converts the strings of %i tables with %i rows, once it may', (tables, rows) => {
  const site = storeWith(tables, rows, 3);
  const { model } = site;
  compact(site);
  expect(formatsOf(site)).toEqual([2]);
  const oldBytes = model.store.stats().fileBytes;
  for (const block of blocksOf(site, 1)) expect(codedNames(block)).not.toContain('path');
  model.format = 4;
  compact(site);
  expect(formatsOf(site)).toEqual([4]);
  expect(model.store.stats().fileBytes).not.toBe(oldBytes);
  if (tables === 1)
    for (const block of blocksOf(site, 1)) expect(codedNames(block)).toEqual(ALL_CODED);
  expectRows(site, tables);
});

test('a replica that does not know of format 4 yet copies no sorted strings into an older file', () => {
  const site = storeWith(1, BLOCK_ROWS);
  site.model.format = 3;
  compact(site);
  expect(formatsOf(site)).toEqual([2]);
  expect(Array.from(blocksOf(site, 1), codedNames)).toEqual([SHORT]);
});

test('a file without strings keeps format 2', () => {
  const site = storeWith(1, BLOCK_ROWS, 4, 2);
  expect(formatsOf(site)).toEqual([2]);
  compact(site);
  expect(formatsOf(site)).toEqual([2]);
});

test.each([2, 4] as const)('an extract copies blocks of format %i under that format', (format) => {
  const { model } = storeWith(2, BLOCK_ROWS, format);
  model.format = 4;
  const extract = model.store.extract((tid) => tid === 2);
  const [first] = [...extract.pieces].filter((piece) => piece !== undefined);
  extract.close();
  expect(statedFormat(first!.bytes)).toBe(format);
});
