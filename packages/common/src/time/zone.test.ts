import { expect, test } from 'vitest';
import { seededRandom } from '../random/random.ts';
import { clockShiftMs, localToUtcMs, timeZone } from './zone.ts';

/** Local time of an instant as Intl prints its fields, ms as if it were UTC. */
function oracle(name: string): (epochMs: number) => number {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: name,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
  });
  return (epochMs) => {
    const field: Record<string, number> = {};
    for (const part of format.formatToParts(epochMs)) field[part.type] = Number(part.value);
    const at = (key: string): number => field[key] ?? NaN;
    return Date.UTC(at('year'), at('month') - 1, at('day'), at('hour'), at('minute'), at('second'));
  };
}

const names = [
  'Asia/Shanghai',
  'America/New_York',
  'Europe/Berlin',
  'Africa/Casablanca',
  'Australia/Lord_Howe',
];

test('offsets match Intl at random instants and around every transition of a decade', () => {
  const random = seededRandom(7);
  for (const name of names) {
    const zone = timeZone(name);
    const local = oracle(name);
    for (let i = 0; i < 2000; i++) {
      const instant = Math.floor((random.next() * 160 - 40) * 365 * 86400) * 1000;
      expect(instant + zone.offsetMs(instant), `${name} ${instant}`).toBe(local(instant));
    }
    for (let hour = 0; hour < 10 * 365 * 24; hour += 7) {
      const instant = Date.UTC(2015, 0, 1) + hour * 3_600_000;
      if (zone.offsetMs(instant) === zone.offsetMs(instant + 7 * 3_600_000)) continue;
      for (let minute = 0; minute < 7 * 60; minute++) {
        const near = instant + minute * 60_000;
        expect(near + zone.offsetMs(near), `${name} ${near}`).toBe(local(near));
      }
    }
  }
});

test('a local time converts back to an instant with that local time', () => {
  const random = seededRandom(8);
  for (const name of names) {
    const zone = timeZone(name);
    for (let i = 0; i < 5000; i++) {
      const instant = Math.floor(random.next() * 2e9) * 1000;
      const local = instant + zone.offsetMs(instant);
      const back = localToUtcMs(zone, local);
      expect(back + zone.offsetMs(back)).toBe(local);
      expect(back).toBeLessThanOrEqual(instant);
    }
  }
});

test('an ambiguous time gives the earlier instant, and a skipped time uses the old offset', () => {
  const zone = timeZone('America/New_York');
  expect(localToUtcMs(zone, Date.UTC(2021, 10, 7, 1, 30))).toBe(Date.UTC(2021, 10, 7, 5, 30));
  expect(localToUtcMs(zone, Date.UTC(2021, 2, 14, 2, 30))).toBe(Date.UTC(2021, 2, 14, 7, 30));
});

test('POSIX offsets have an inverted sign, and only the first token counts', () => {
  expect(timeZone('UTC-8').offsetMs(0)).toBe(8 * 3_600_000);
  expect(timeZone('UTC+8').offsetMs(0)).toBe(-8 * 3_600_000);
  expect(timeZone('IST-5:30').offsetMs(0)).toBe(5.5 * 3_600_000);
  expect(timeZone('UTC').offsetMs(0)).toBe(0);
  expect(timeZone('Asia/Shanghai (CST, +0800)').offsetMs(1.6e12)).toBe(8 * 3_600_000);
  expect(timeZone('Asia/Shanghai (CST, +0800)').name).toBe('Asia/Shanghai');
});

test('an offset alone has the sign of ISO 8601', () => {
  const hours = ['-06:00', '+0530', '+08', '-00:00'].map(
    (name) => timeZone(name).offsetMs(0) / 3.6e6,
  );
  expect(hours).toEqual([-6, 5.5, 8, 0]);
});

test('the local times that clocks repeat or skip', () => {
  const shifts = (month: number, day: number) =>
    [119, 120, 179, 180].map(
      (minute) =>
        clockShiftMs(timeZone('Europe/Berlin'), Date.UTC(2024, month, day, 0, minute)) / 3.6e6,
    );
  expect(shifts(9, 27)).toEqual([0, 1, 1, 0]);
  expect(shifts(2, 31)).toEqual([0, -1, -1, 0]);
});

test('an unknown name is an error', () => {
  for (const name of ['', 'Nowhere/City', 'UTC-99', '+24:00', '-06:60', 'x']) {
    expect(() => timeZone(name), name).toThrow('invalid timezone');
  }
});
