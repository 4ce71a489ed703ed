import { PURPOSES, type DiskReport, type DiskUse } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { DiskForecasts } from './disk-forecast.ts';
import { spaceVerdict, type DiskOutlook } from './space-verdict.ts';

const MIB = 1024 ** 2;
const HOUR = 3600;

/** A disk of `totalMib` that has only these bytes, in MiB. */
function diskWith(used: Partial<DiskUse>, totalMib = 1000): DiskReport {
  const use = Object.fromEntries(PURPOSES.map((one) => [one, (used[one] ?? 0) * MIB])) as DiskUse;
  const totalBytes = totalMib * MIB;
  const freeBytes = PURPOSES.reduce((left, one) => left - use[one], totalBytes);
  const account = { use, shortfall: 0, copyFloor: 0, closed: [] };
  const health = { state: 'ok', reason: '', errors: 0, probeMs: 0 } as const;
  return { folder: '/data', totalBytes, freeBytes, account, ...health };
}

/** Returns the hours until the disk is full, after reports for `hours`. */
function hoursLeft(hours: number, diskAt: (hour: number) => DiskReport): number | undefined {
  const forecasts = new DiskForecasts();
  for (let second = 0; second <= hours * HOUR; second += 10)
    forecasts.onReport(1, [diskAt(second / HOUR)], second * 1000);
  const forecast = forecasts.of(1, diskAt(hours));
  return forecast && forecast.fullSeconds / HOUR;
}

test('a steady rate gives the exact time, but only after a minute', () => {
  const steady = (hour: number): DiskReport => diskWith({ live: 10 * hour });
  expect(hoursLeft(50 / HOUR, steady)).toBeUndefined();
  expect(hoursLeft(30, steady)).toBeCloseTo(70);
});

test('what a shortage would give up does not fill a disk', () => {
  const kept = (hour: number): DiskReport =>
    diskWith({ live: 5, retainedWal: Math.round(99 * hour) });
  expect(hoursLeft(2, kept)).toBe(Infinity);
});

test('neither the reserve of a new dnode nor a few small files fill an idle disk', () => {
  const started = (hour: number): DiskReport =>
    diskWith({ reserve: hour === 0 ? 0 : 8, metadata: hour * HOUR < 40 ? 0 : 0.5 });
  expect(hoursLeft(80 / HOUR, started)).toBe(Infinity);
});

test('a new sender shows within ten minutes, after a quiet day', () => {
  const late = (hour: number): DiskReport => diskWith({ live: 100 * Math.max(0, hour - 24) });
  expect(hoursLeft(24.2, late)).toBeCloseTo(9.8);
});

test('a step every four hours shows between the steps', () => {
  const stepwise = (hour: number): DiskReport => diskWith({ live: 40 * Math.floor(hour / 4) });
  expect(hoursLeft(27, stepwise)! / 76).toBeCloseTo(1, 1);
});

test('the rate outlasts the growth of the disk', () => {
  const grown = (hour: number): DiskReport => diskWith({ live: 100 * hour }, hour < 1 ? 500 : 1000);
  expect(hoursLeft(1.5, grown)).toBeCloseTo(8.5);
});

test.each([
  [[Infinity], 'ok', undefined],
  [[900 * HOUR, 200 * HOUR], 'ok', 200 * HOUR],
  [[900 * HOUR, 'unknown'], 'unknown', undefined],
  [['unknown', 100 * HOUR], 'full_soon', 100 * HOUR],
  [[HOUR, 'full'], 'full', 0],
] as const)('disks that are full in %j give %s', (disks, status, seconds) => {
  const outlooks = disks.map((one, dnodeId): DiskOutlook => {
    if (typeof one === 'string') return { dnodeId, kind: one, why: 'is new' } as DiskOutlook;
    const forecast = { roomBytes: MIB, bytesPerSecond: 1, spanSeconds: HOUR, fullSeconds: one };
    return { dnodeId, kind: 'measured', forecast };
  });
  const verdict = spaceVerdict(outlooks, { name: 'd', sizeBytes: 0, maxSize: undefined });
  expect([verdict.status, verdict.seconds]).toEqual([status, seconds]);
});
