/** Extracts of files with many pages and pieces. The store's property test covers deletes and duplicates. */
import { crc32 } from 'node:zlib';
import { CorruptionError, SqlType, replaceFile, silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';
import { BlockWriter } from '../segment/block-writer.ts';
import { Store } from '../store/store.ts';
import type { TableFilter } from './filter.ts';

const BASE = 18_000 * DAY;
const TIDS = Array.from({ length: 600 }, (_, i) => i + 1);
const VALUES = [column(2, SqlType.INT), column(3, SqlType.BINARY)];
const COLUMNS = [column(1, SqlType.TIMESTAMP), ...VALUES];
/** Runs of fewer than eight rows share blocks. */
const OPTIONS = { ...testOptions, maxRows: 32, comp: 0 };

function storeWith(files: number, rowsOf: (tid: number) => number) {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  const model = new StoreModel(fs, new ManualClock(BASE), OPTIONS, COLUMNS);
  onTestFinished(() => model.store.close());
  for (let file = 0; file < files; file++) {
    const segments = TIDS.map((tid) => ({
      tid,
      rows: Array.from({ length: rowsOf(tid) }, (_, i) => ({
        ts: BASE + file * 10_000 + (tid < 300 ? i : i * i),
        values: [tid * i, `${tid}/${i}`.padEnd(300)],
      })),
    }));
    model.write({ columns: VALUES, segments });
    model.store.flush();
  }
  return { fs, model };
}

/** Writes an extract to a new store, compares that with the model, and returns its statistics. */
function checkedCopy({ fs, model }: ReturnType<typeof storeWith>, isWanted: TableFilter) {
  const extract = model.store.extract(isWanted);
  const pieces = [...extract.pieces].filter((piece) => piece !== undefined);
  extract.close();
  fs.makeFolder('/copy');
  for (const { name, crc } of pieces.filter((piece) => piece.crc !== undefined)) {
    const bytes = Buffer.concat(pieces.filter((one) => one.name === name).map((one) => one.bytes));
    expect(crc32(bytes)).toBe(crc);
    replaceFile(fs, `/copy/${name}`, bytes);
  }
  const services = { fs, clock: model.clock, logger: silentLogger };
  const copy = Store.open({
    ...services,
    dir: '/copy',
    options: OPTIONS,
    columnsOf: () => COLUMNS,
  });
  onTestFinished(() => copy.close());
  for (const tid of TIDS) {
    const rows = readAll(copy.cursor(tid, model.spec(VALUES, -Infinity, Infinity, false)), VALUES);
    expect(rows.flat()).toEqual(
      isWanted(tid) ? model.expected(tid, VALUES, -Infinity, Infinity) : [],
    );
  }
  return { ...copy.stats(), pieces: pieces.length };
}

const mixedLengths = (tid: number): number => (tid % 5 === 0 ? 35 : 1 + (tid % 7));

test('of a run of neighbours, only the blocks at its ends are encoded again', () => {
  const source = storeWith(1, mixedLengths);
  const encode = vi.spyOn(BlockWriter.prototype, 'write');
  onTestFinished(() => encode.mockRestore());
  expect(checkedCopy(source, (tid) => tid > 52 && tid < 557).pieces).toBeGreaterThan(2);
  expect(encode.mock.calls.length).toBeLessThanOrEqual(2);
});

test.each([2, 13, 31])(
  'an extract without each table whose tid divides by %i has the others',
  (step) => {
    expect(checkedCopy(storeWith(1, mixedLengths), (tid) => tid % step !== 0).files).toBe(1);
  },
);

test('files that the new store would merge at once arrive merged', () => {
  const stats = checkedCopy(
    storeWith(4, () => 9),
    (tid) => tid < 20 || tid > 580,
  );
  expect(stats).toMatchObject({ files: 1, compactionBacklog: 0 });
});

test('a merge that is due in the source too is left to the new store', () => {
  expect(
    checkedCopy(
      storeWith(4, () => 1),
      (tid) => tid > 300,
    ).files,
  ).toBe(4);
});

test('a damaged block is not copied under a new checksum', () => {
  const { fs, model } = storeWith(1, () => 3);
  const handle = fs.open(
    `/v/tsdb/${fs.list('/v/tsdb').find((name) => name.endsWith('.seg'))}`,
    'write',
  );
  handle.write(Uint8Array.of(255), 1000);
  handle.close();
  const extract = model.store.extract(() => true);
  expect(() => [...extract.pieces]).toThrow(CorruptionError);
  extract.close();
});
