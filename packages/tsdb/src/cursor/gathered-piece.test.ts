/** Narrow reads of shared blocks return what was written, as a full decode does. */
import { SqlType, seededRandom, vectorValue } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { DAY, StoreModel, column, plain, readAll, testOptions } from '../../test/store-model.ts';
import type { Value } from '../../test/store-model.ts';

const BASE = 18_000 * DAY;
const TABLES = 150;
const ALL = Array.from({ length: TABLES }, (_, i) => i + 1);

type Below = (limit: number) => number;

/** Values for each numeric encoding, from a table's random walk and the row's number. */
const KINDS: readonly (readonly [SqlType, (walk: number, row: number, below: Below) => Value])[] = [
  [SqlType.INT, (walk) => walk],
  [SqlType.INT, (walk, _, below) => (below(9) === 0 ? null : walk)],
  [SqlType.INT, (_, row, below) => below(2 ** ((row >> 7) % 9))],
  [SqlType.INT, (_, row) => row],
  [SqlType.BIGINT, (_, row) => row * row],
  [SqlType.BIGINT, (walk) => walk * 2 ** 33],
  [SqlType.BIGINT, (walk, _, below) => (below(3000) === 0 ? 2n ** 60n : walk)],
  [SqlType.TINYINT, () => null],
  [SqlType.FLOAT, (walk) => Math.fround(walk / 10)],
  [SqlType.DOUBLE, (walk, _, below) => (below(99) === 0 ? Math.PI : walk / 100)],
  [SqlType.DOUBLE, (_, __, below) => (below(99) === 0 ? Math.E : below(500) / 10)],
  [SqlType.DOUBLE, (_, __, below) => Math.sqrt(2 + below(2)) * 1e20],
];
const columns = KINDS.map(([type], i) => column(2 + i, type));

/** Three files in two partitions. The second file lacks columns, and only the third has irregular times. */
function filledStore(below: Below, comp: number, maxRun: number, tids = ALL): StoreModel {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const options = { ...testOptions, maxRows: 4096, comp };
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), options, all);
  let row = 0;
  for (const file of [0, 1, 2]) {
    const kinds = file === 1 ? KINDS.slice(0, 5) : KINDS;
    const segments = tids
      .filter(() => below(10) > 0)
      .map((tid) => {
        let walk = 1000 + below(5000);
        const rows = Array.from({ length: 1 + below(maxRun) }, (_, i) => {
          walk += below(7) - 3;
          row++;
          const ts = BASE + ((file - 2) * maxRun + i) * 10 + (file === 2 ? below(10) : 0);
          return { ts, values: kinds.map(([, make]) => make(walk, row, below)) };
        });
        return { tid, rows };
      });
    model.write({ columns: columns.slice(0, kinds.length), segments });
    model.store.flush();
  }
  return model;
}

/** The selected rows as sorted lines, and the number of rows in the blocks that held them. */
function scan(model: StoreModel, tids: number[], from: number, to: number) {
  const lines: string[] = [];
  let blockRows = 0;
  for (const batch of model.store.batches(tids, model.spec(columns, from, to, false))!) {
    if (batch === undefined) continue;
    const { block } = batch;
    const runs = batch.runs();
    const vectors = columns.map((_, i) => block.column(i));
    blockRows += block.rows;
    for (let run = 0; run < runs.count; run++)
      for (let row = runs.from[run]!; row < runs.to[run]!; row++) {
        const values = vectors.map((vector) => plain(vectorValue(vector, row)));
        const hidesNull = values.some((value, i) => value === null && vectors[i]!.nullCount === 0);
        lines.push([tids[runs.table[run]!], block.ts()[row], hidesNull, ...values].join());
      }
  }
  return { lines: lines.toSorted(), blockRows };
}

test.each([
  { seed: 1, comp: 2, maxRun: 1 },
  { seed: 2, comp: 2, maxRun: 4 },
  { seed: 3, comp: 0, maxRun: 20 },
  { seed: 4, comp: 1, maxRun: 30 },
  { seed: 5, comp: 2, maxRun: 150 },
])('a few tables of each block read as they were written: %o', ({ seed, comp, maxRun }) => {
  const random = seededRandom(seed);
  const below: Below = (limit) => Math.floor(random.next() * limit);
  const model = filledStore(below, comp, maxRun);
  for (let round = 0; round < 12; round++) {
    const tids = ALL.filter((tid) => tid === round + 1 || below(4 + 3 * round) === 0);
    const from = round % 2 === 0 ? -Infinity : BASE - below(20 * maxRun);
    const to = round % 3 === 0 ? Infinity : BASE + below(10 * maxRun);
    const linesOf = (read: (tid: number) => ReturnType<StoreModel['expected']>): string[] =>
      tids
        .flatMap((tid) => read(tid).map(({ ts, row }) => [tid, ts, false, ...row.values()].join()))
        .toSorted();
    const { lines } = scan(model, tids, from, to);
    expect(lines).toEqual(linesOf((tid) => model.expected(tid, columns, from, to)));
    for (const tid of tids)
      expect(model.latest([tid], columns)).toEqual([model.expectedLatest(tid, columns)]);
    // Adjacent tables leave decoded blocks in the cache, which only the last rounds are to find.
    model.cache.limitBytes = round < 9 ? 0 : Infinity;
    model.cache.limitBytes = Infinity;
    if (round < 9) continue;
    const spec = model.spec(columns, from, to, false);
    expect(lines).toEqual(linesOf((tid) => readAll(model.store.cursor(tid, spec), columns).flat()));
  }
  const { lines, blockRows } = scan(model, [3, 50, 90], -Infinity, Infinity);
  expect(blockRows).toBe(lines.length);
});

test('short time ranges of large blocks read as they were written', () => {
  const random = seededRandom(7);
  const below: Below = (limit) => Math.floor(random.next() * limit);
  const model = filledStore(below, 1, 3000, [1, 2]);
  for (let round = 0; round < 60; round++) {
    const tid = 1 + below(2);
    const from = BASE - 60_000 + below(80_000);
    const to = from + below(2000);
    const cursor = model.store.cursor(tid, model.spec(columns, from, to, false));
    expect(readAll(cursor, columns).flat()).toEqual(model.expected(tid, columns, from, to));
  }
});

test('cursors and compactions read long runs of shared blocks as they were written', () => {
  const random = seededRandom(6);
  const tids = ALL.slice(0, 10);
  const model = filledStore((limit) => Math.floor(random.next() * limit), 2, 511, tids);
  const spec = model.spec(columns, -Infinity, Infinity, false);
  const textOf = (rows: ReturnType<StoreModel['expected']>): string[] =>
    rows.map(({ ts, row }) => [ts, ...row.values()].join());
  const expected = tids.map((tid) => textOf(model.expected(tid, columns, -Infinity, Infinity)));
  const read = () =>
    tids.map((tid) => textOf(readAll(model.store.cursor(tid, spec), columns).flat()));
  model.cache.limitBytes = 0;
  expect(read()).toEqual(expected);
  model.store.compact();
  while (model.store.runSlice(Infinity) === 'more');
  expect(read()).toEqual(expected);
});
