/** Writes of a row per table fill chunks, which must not change what a reader has already taken. */
import { SqlType, readSubmit } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  DAY,
  StoreModel,
  column,
  encodeWrite,
  readAll,
  testOptions,
  type Write,
} from '../../test/store-model.ts';
import type { BlockCursor } from '../index.ts';

const BASE = 18_000 * DAY;
const TIME = column(1, SqlType.TIMESTAMP);
const VALUE = column(2, SqlType.DOUBLE);
const SMALL = column(3, SqlType.TINYINT);
const range = (count: number, first = 0): number[] =>
  Array.from({ length: count }, (_, i) => first + i);

function newModel(options = {}): StoreModel {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const columns = [TIME, VALUE, SMALL];
  return new StoreModel(disk, new ManualClock(BASE), { ...testOptions, ...options }, columns);
}

/** A row for each table, whose value is its tick. */
function scrape(tick: number, tables = 3, columns = [VALUE]): Write {
  const rows = [{ ts: BASE + tick, values: columns.map(() => tick) }];
  return { columns, segments: range(tables, 1).map((tid) => ({ tid, rows })) };
}

const specOf = (model: StoreModel) => model.spec([VALUE], -Infinity, Infinity, false);
const valuesOf = (cursor: BlockCursor): unknown[] =>
  readAll(cursor, [VALUE])
    .flat()
    .map(({ row }) => row.get(VALUE.colId));

test('a sample takes little more than its time and its value when the memtable is full', () => {
  const model = newModel({ cache: 1, blocks: 3 });
  let ticks = 0;
  while (!model.store.wantsFlush()) model.write(scrape(ticks++, 1000));
  expect(2 ** 20 / (ticks * 1000)).toBeLessThan(19);
  expect(valuesOf(model.store.cursor(1000, specOf(model)))).toEqual(range(ticks));
});

test.each([1, 2, 5])('writers that change columns every %i rows leave few chunks empty', (turn) => {
  const model = newModel();
  const isSmall = (tick: number): boolean => Math.floor(tick / turn) % 2 === 1;
  for (const tick of range(60)) model.write(scrape(tick, 1000, [isSmall(tick) ? SMALL : VALUE]));
  expect(model.store.memoryBytes / 60_000).toBeLessThan(40);
  const expected = range(60).map((tick) => (isSmall(tick) ? null : tick));
  expect(valuesOf(model.store.cursor(7, specOf(model)))).toEqual(expected);
});

test('cursors and views do not see the rows that later fill their chunks', () => {
  for (const ticks of range(20, 1)) {
    const model = newModel();
    const { store } = model;
    for (const tick of range(ticks)) model.write(scrape(tick));
    const cursor = store.cursor(1, specOf(model));
    const earlier = store.earlierRows(Uint32Array.of(2), specOf(model));
    model.write(scrape(ticks));
    const view = store.view();
    model.write(scrape(ticks + 1));
    expect(valuesOf(cursor)).toEqual(range(ticks));
    expect(valuesOf(earlier.cursor(2, specOf(model)))).toEqual(range(ticks));
    expect(valuesOf(view.cursor(3, specOf(model)))).toEqual(range(ticks + 1));
  }
});

test.each([
  ['in order', range(400)],
  ['after a late row', [1, 0, ...range(398, 2)]],
])('each read and each search finds the row that was just written, %s', (_, ticks) => {
  const model = newModel();
  const { store } = model;
  for (const [count, tick] of ticks.entries()) {
    model.write(scrape(tick));
    if (count === 0) continue;
    // A view ends the segments, so that the chains become long enough to be cached.
    if (count < 100) store.view().close();
    expect(valuesOf(store.cursor(1, specOf(model)))).toEqual(range(count + 1));
    const found = store.rowsAt(2, Float64Array.of(BASE + tick), { columns: [], charge() {} });
    expect(found[0]).toBeDefined();
  }
});

test.each([0, 1, 2])(
  'neighbours in a chunk may repeat or swap their times, with update %i',
  async (update) => {
    const ticks = fc.array(fc.nat(5), { minLength: 1, maxLength: 14 });
    await fc.assert(
      fc.property(ticks, fc.integer({ min: 1, max: 2 }), (sent, tables) => {
        const model = newModel({ update });
        const expected = new Map<number, number>();
        for (const [value, tick] of sent.entries()) {
          const rows = [{ ts: BASE + tick, values: [value] }];
          model.write({
            columns: [VALUE],
            segments: range(tables, 1).map((tid) => ({ tid, rows })),
          });
          if (update !== 0 || !expected.has(tick)) expected.set(tick, value);
        }
        const stored = [...expected].sort(([a], [b]) => a - b);
        const times = Float64Array.from(stored, ([tick]) => BASE + tick);
        const found = model.store.rowsAt(1, times, { columns: [VALUE], charge() {} });
        expect(found).toEqual(stored.map(([, value]) => [value]));
        expect(valuesOf(model.store.cursor(1, specOf(model)))).toEqual(found.flat());
      }),
    );
  },
);

test("a write's buffer may change once it is stored", () => {
  const model = newModel();
  const long = range(10, 1).map((tick) => ({ ts: BASE + tick, values: [tick] }));
  const writes = [scrape(0, 1), { columns: [VALUE], segments: [{ tid: 1, rows: long }] }];
  for (const [i, write] of writes.entries()) {
    const payload = encodeWrite(write);
    model.store.append(i + 1, readSubmit(payload)[0]!, Uint32Array.of(1));
    payload.fill(0xff);
  }
  expect(valuesOf(model.store.cursor(1, specOf(model)))).toEqual(range(11));
});

test.each(['cursor', 'view', 'batches'])(
  "a flushed memtable's memory is not reused while a reader has it: %s",
  (kind) => {
    const tables = 50_000;
    const model = newModel({ maxRows: 4096 });
    const { store } = model;
    const fill = (first: number): void => {
      for (const tick of range(4, first)) model.write(scrape(tick, tables));
    };
    fill(0);
    const spec = specOf(model);
    const cursor = kind === 'cursor' ? store.cursor(tables, spec) : undefined;
    const view = kind === 'view' ? store.view() : undefined;
    const batches = kind === 'batches' ? store.batches(range(tables, 1), spec)! : [];
    let steps = 0;
    let sum = 0;
    const overwrite = (): void => {
      store.flush();
      fill(100);
    };
    for (const batch of batches) {
      for (let row = 0; row < (batch?.block.rows ?? 0); row++)
        sum += batch!.block.ts()[row]! - BASE;
      if (steps++ === 1) overwrite();
    }
    if (kind === 'batches') return expect(sum).toBe(tables * (1 + 2 + 3));
    overwrite();
    expect(valuesOf(cursor ?? view!.cursor(tables, spec))).toEqual(range(4));
  },
);
