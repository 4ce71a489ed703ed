/** Latest values follow writes without another read, and are loaded again after anything else. */
import { SqlType, seededRandom } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, testOptions, type Value } from '../../test/store-model.ts';
import { SegmentFile } from '../manifest/segment-file.ts';
import { MemTable } from '../memtable/memtable.ts';

const BASE = 18_000 * DAY;
const COLUMNS = [column(2, SqlType.INT), column(3, SqlType.BINARY), column(4, SqlType.UBIGINT)];
const TIDS = Array.from({ length: 40 }, (_, i) => i + 1);

afterEach(() => vi.restoreAllMocks());

function newModel(update = 0): StoreModel {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  return new StoreModel(fs, new ManualClock(BASE), { ...testOptions, update }, [
    column(1, SqlType.TIMESTAMP),
    ...COLUMNS,
  ]);
}

function write(model: StoreModel, tid: number, rows: Record<number, Value>): void {
  const listed = Object.entries(rows).map(([at, value]) => ({
    ts: BASE + Number(at),
    values: [value],
  }));
  model.write({ columns: [COLUMNS[0]!], segments: [{ tid, rows: listed }] });
}

function check(model: StoreModel, tids = TIDS): void {
  for (const skipsNulls of [false, true])
    expect(model.latest(tids, COLUMNS, { skipsNulls })).toEqual(
      tids.map((tid) => model.expectedLatest(tid, COLUMNS, { skipsNulls })),
    );
}

test('rows that arrive in order keep them current, through flushes and compactions', () => {
  const model = newModel();
  const random = seededRandom(5);
  const below = (end: number): number => Math.floor(random.next() * end);
  let ts = BASE;
  const writeRound = (): void => {
    const columns = COLUMNS.filter(() => below(4) > 0);
    const valueOf = (type: SqlType): Value => {
      if (below(2) === 0) return null;
      if (type === SqlType.BINARY) return 'x'.repeat(below(16));
      return type === SqlType.UBIGINT && below(2) === 0 ? 2n ** 63n + BigInt(below(99)) : below(99);
    };
    const rowsOf = () =>
      Array.from({ length: 1 + below(3) }, () => ({
        ts: ++ts,
        values: columns.map(({ type }) => valueOf(type)),
      }));
    model.write({
      columns,
      segments: [1, ...TIDS.filter(() => below(2) === 0)].map((tid) => ({ tid, rows: rowsOf() })),
    });
  };
  writeRound();
  model.store.flush();
  check(model);
  const reads = [vi.spyOn(MemTable.prototype, 'newest'), vi.spyOn(SegmentFile.prototype, 'reader')];
  for (let round = 1; round <= 30; round++) {
    writeRound();
    if (round % 5 === 0) model.store.flush();
    if (round % 10 === 0) model.store.compact();
    while (model.store.runSlice(Infinity) === 'more');
    for (const read of reads) read.mockClear();
    check(model);
    for (const read of reads) expect(read).not.toHaveBeenCalled();
  }
  expect(model.compactions).toBeGreaterThan(0);
  model.store.close();
});

test.each([0, 1, 2])(
  'update %i: late rows, repeated times, deletes and expiry are followed',
  (update) => {
    const model = newModel(update);
    const changes = [
      () => write(model, 1, { 10: 1, 30: null }),
      () => write(model, 1, { 20: 2 }),
      () => write(model, 1, { 30: 3 }),
      () => write(model, 1, { 30: null }),
      () => model.store.flush(),
      () => model.deleteRows(1, BASE + 20, BASE + 30),
      () => write(model, 1, { [DAY]: 4 }),
      () => model.expire(BASE / DAY + 1),
      () => model.drop(1),
    ];
    for (const change of changes) {
      change();
      check(model, [1, 2]);
    }
    model.store.close();
  },
);

test.each<[string, (model: StoreModel) => void]>([
  ['a newer value', (model) => write(model, 1, { [200 * DAY]: 2 })],
  ['a late value', (model) => write(model, 1, { [99 * DAY + 1]: 2 })],
  ['a delete of the value', (model) => model.deleteRows(1, BASE, BASE)],
  [
    'an eviction and a write',
    (model) => {
      model.cache.limitBytes = 0;
      model.cache.limitBytes = Infinity;
      write(model, 1, { [200 * DAY]: 2 });
    },
  ],
])('a long search for a value is not misled by %s meanwhile', (_, change) => {
  const model = newModel();
  for (let day = 0; day < 100; day++) write(model, 1, { [day * DAY]: day === 0 ? 1 : null });
  model.store.flush();
  check(model, [2]);
  const between = vi.fn<() => void>().mockImplementationOnce(() => change(model));
  const columns = COLUMNS.slice(0, 1);
  const [found] = model.latest([1], columns, { skipsNulls: true, between });
  expect(between).toHaveBeenCalled();
  expect(Number.isNaN(found!.ts) ? 'left to a cursor' : found).toBeOneOf([
    'left to a cursor',
    model.expectedLatest(1, columns, { skipsNulls: true }),
  ]);
  check(model, [1]);
  model.store.close();
});

test('values that outgrow their share of the cache are answered, and then given up', () => {
  const model = newModel();
  for (const tid of TIDS) write(model, tid, { 0: tid });
  model.cache.limitBytes = 1000;
  check(model);
  expect(model.cache.usedBytes).toBe(0);
  model.cache.limitBytes = 100_000;
  check(model);
  expect(model.cache.usedBytes).toBeGreaterThan(1000);
  model.store.close();
  expect(model.cache.usedBytes).toBe(0);
});
