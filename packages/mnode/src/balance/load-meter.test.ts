import type { VnodeReport, VnodeSpace } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { NO_MARKS, emptyDb, type VgroupState } from '../sdb/db-state.ts';
import { LoadMeter } from './load-meter.ts';
import { lopsidedVgroups, vgroupRange } from './split-rule.ts';

const MIB = 2 ** 20;

/** A database with vgroup 2, which has 100 tables. */
function metered() {
  const db = emptyDb('d', 0, defaultMnodeConfig.dbDefaults);
  db.vgroups.push({ vgId: 2, tables: 100, marks: NO_MARKS } as VgroupState);
  const reports = new Map<number, VnodeReport>();
  const newMeter = () => new LoadMeter(({ vgId }) => reports.get(vgId));
  const meter = newMeter();
  const report = (vgId: number, more: Partial<VnodeReport>): void =>
    void reports.set(vgId, { rows: 0, storage: 0, ...reports.get(vgId), ...more } as VnodeReport);
  const write = (seconds: number, rates: Record<number, number>): void => {
    for (let i = 0; i < seconds; i++) {
      for (const { vgId } of db.vgroups) {
        const writtenRows = (reports.get(vgId)?.usage?.writtenRows ?? 0) + (rates[vgId] ?? 0);
        report(vgId, { usage: { writtenRows, memoryRows: 0, memoryBytes: 0 } });
      }
      meter.sample(db, 1000);
      meter.of(db);
    }
  };
  const splitOffQuarter = (): void => {
    Object.assign(db.vgroups[0]!, {
      tables: 75,
      marks: { ...NO_MARKS, lastSplit: 3, hasMovedTables: true },
    });
    db.vgroups.push({
      vgId: 3,
      tables: 25,
      marks: { ...NO_MARKS, parent: 2, needsCompaction: true },
    } as VgroupState);
    report(3, { storage: reports.get(2)!.storage });
  };
  return { db, meter, newMeter, report, write, splitOffQuarter };
}

test('unflushed rows count at their size in files, but a copy needs their WAL', () => {
  const { db, meter, report } = metered();
  report(2, {
    storage: 8000,
    rows: 3000,
    usage: { writtenRows: 0, memoryRows: 1000, memoryBytes: 50_000 },
  });
  expect(meter.of(db)).toMatchObject([{ bytes: 12_000, copyBytes: 58_000 }]);
  // The flushed rows are far wider than the new ones.
  report(2, { storage: 8e6 });
  expect(meter.of(db)).toMatchObject([{ bytes: 8e6 + 50_000 }]);
});

test('the counter of a new leader is not taken for writes', () => {
  const { db, meter, report, write } = metered();
  write(10, { 2: 500 });
  report(2, { term: 2, usage: { writtenRows: 1e9, memoryRows: 0, memoryBytes: 0 } });
  write(2, { 2: 500 });
  expect(meter.of(db)[0]!.recentRowsPerSecond).toBeCloseTo(500);
});

test('a minute of writes counts for a small vgroup, but hardly for a large one', () => {
  const [small, large] = [MIB, 10_000 * MIB].map((storage) => {
    const { db, meter, report, write } = metered();
    report(2, { storage });
    write(60, { 2: 1000 });
    return meter.of(db)[0]!.rowsPerSecond;
  });
  expect(small).toBeGreaterThan(800);
  expect(large).toBeLessThan(10);
});

test('after a split, the rows that both vgroups have count once', () => {
  const { db, meter, newMeter, report, write, splitOffQuarter } = metered();
  report(2, { storage: 1000 });
  write(300, { 2: 400 });
  splitOffQuarter();
  expect(
    meter.of(db).map(({ bytes, rowsPerSecond }) => [bytes, Math.round(rowsPerSecond)]),
  ).toEqual([
    [750, 300],
    [250, 100],
  ]);
  expect(meter.of(db)[1]!.recentRowsPerSecond).toBeCloseTo(100);

  // The vnodes have not measured the moved tables yet.
  write(1, {});
  expect(meter.of(db).map(({ bytes }) => bytes)).toEqual([750, 250]);
  report(2, { storage: 900 });
  report(3, { storage: 300 });
  write(10, {});
  for (const one of [meter, newMeter()])
    expect(one.of(db).map(({ bytes }) => bytes)).toEqual([900, 300]);
});

test('a split by weight is known by its shares, until the vnodes report their live bytes', () => {
  const { db, meter, newMeter, report, write, splitOffQuarter } = metered();
  const reportLive = (vgId: number, live: number): void =>
    report(vgId, { storage: 5000, space: { live } as VnodeSpace });
  const sizesIn = (one: LoadMeter) => one.of(db).map(({ bytes }) => Math.round(bytes));
  reportLive(2, 1000);
  write(300, { 2: 400 });
  meter.expectSplit({ db, vgroup: db.vgroups[0]! }, { byteShare: 0.6, writeShare: 0.5 });
  splitOffQuarter();
  reportLive(3, 650);
  expect(meter.of(db).map(({ rowsPerSecond }) => Math.round(rowsPerSecond))).toEqual([200, 200]);
  write(2, {});
  expect(sizesIn(meter)).toEqual([400, 600]);
  reportLive(2, 450);
  write(10, {});
  for (const one of [meter, newMeter()]) {
    expect(sizesIn(one)).toEqual([450, 650]);
    expect(one.of(db).map(({ isSizeKnown }) => isSizeKnown)).toEqual([true, true]);
  }
});

test('a few tables with half of the load may be split again', () => {
  const { db, meter, write, splitOffQuarter } = metered();
  write(60, { 2: 4000 });
  splitOffQuarter();
  db.vgroups[1]!.tables = 4;
  write(30, { 2: 2000, 3: 2000 });
  expect(lopsidedVgroups(db.vgroups, meter.of(db)).size).toBe(0);
});

test.each([
  [{ 2: 3000, 3: 1000 }, []],
  [{ 2: 3900, 3: 100 }, [2]],
  [{ 2: 100, 3: 3900 }, [3]],
])('with rates of %o after a split, %o are not split again', (rates, lopsided) => {
  const { db, meter, write, splitOffQuarter } = metered();
  write(60, { 2: 4000 });
  splitOffQuarter();
  write(30, rates);
  expect([...lopsidedVgroups(db.vgroups, meter.of(db))]).toEqual(lopsided);
});

test.each([
  [256, 0, 64, { least: 2, most: 16 }],
  [1, 200_000, 64, { least: 8, most: 16 }],
  [100_000, 0, 6, { least: 6, most: 64 }],
  [256, 0, 1, { least: 1, most: 16 }],
])(
  '%i MiB and %i rows per second on %i engines get %o vgroups',
  (mib, sustainedRate, engines, range) => {
    expect(vgroupRange({ bytes: mib * MIB, sustainedRate }, { engines, limit: 64 })).toEqual(range);
  },
);
