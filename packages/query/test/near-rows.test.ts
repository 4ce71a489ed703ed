/** An asof or window join with few left rows sends their times to the scan, and finds what a plain search finds. */
import { seededRandom } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const TABLES = 6;
const ROWS = 6000;

interface Reading {
  readonly t: number;
  readonly dev: number;
  readonly v: number;
}

const random = seededRandom(2);
const below = (end: number): number => Math.floor(random.next() * end);

/** Two tables share each device, and no two readings a time. */
const tables = Array.from({ length: TABLES }, (_, table) =>
  Array.from({ length: ROWS }, (_, i): Reading => ({
    t: 1000 + i * 20 + table * 3 + below(3),
    dev: table >> 1,
    v: table * ROWS + i,
  })),
);
const readings = tables.flat().toSorted((a, b) => a.t - b.t);
/** Some have the time of a reading, some lie beyond all, and some have no device. */
const events = [
  { t: 5, dev: 0 },
  ...Array.from({ length: 80 }, (_, i) => ({
    t: readings[i * 440 + below(400)]!.t + (i % 2),
    dev: i % 9 === 0 ? null : i % 4,
  })),
  { t: 900_000, dev: 1 },
];
type Event = (typeof events)[number];

const before = (e: Event) => readings.filter(({ t, dev }) => dev === e.dev && t <= e.t);
const after = (e: Event) => readings.filter(({ t, dev }) => dev === e.dev && t > e.t);

const ON = 'left asof join r on e.dev = r.dev and';
/** The join, whether the scan gets the times, and an event's matches. */
const CASES: [string, boolean, (e: Event) => Reading[]][] = [
  [`${ON} e.ts >= r.ts`, true, (e) => before(e).slice(-1)],
  [
    `${ON} e.ts > r.ts jlimit 3`,
    true,
    (e) =>
      before(e)
        .filter(({ t }) => t < e.t)
        .slice(-3),
  ],
  [`${ON} e.ts < r.ts jlimit 2`, true, (e) => after(e).slice(0, 2)],
  [
    `${ON} r.ts between e.ts - 9a and e.ts`,
    true,
    (e) =>
      before(e)
        .filter(({ t }) => t >= e.t - 9)
        .slice(-1),
  ],
  ['left asof join r on e.ts >= r.ts', true, (e) => readings.filter(({ t }) => t <= e.t).slice(-1)],
  [
    'left asof join (select ts, dev, v from r where v % 5000 < 2) r on e.dev = r.dev and e.ts >= r.ts jlimit 3',
    true,
    (e) =>
      before(e)
        .filter(({ v }) => v % 5000 < 2)
        .slice(-3),
  ],
  [
    'left window join r on e.dev = r.dev window_offset(-30a, 12a)',
    true,
    (e) => readings.filter(({ t, dev }) => dev === e.dev && t >= e.t - 30 && t <= e.t + 12),
  ],
  // A key that is a column, and a further condition, may reject a table's nearest row.
  [
    'left asof join r on e.dev = r.v % 7 and e.ts >= r.ts',
    false,
    (e) => readings.filter(({ t, v }) => v % 7 === e.dev && t <= e.t).slice(-1),
  ],
  [
    `${ON} e.ts >= r.ts and r.v % 9 > e.dev + 4`,
    false,
    (e) =>
      before(e)
        .filter(({ v, dev }) => v % 9 > dev + 4)
        .slice(-1),
  ],
];

test.each([
  ['ms', 1n],
  ['ns', 1_000_000n],
])('precision %s', async (precision, scale) => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, '', {
    compatibleWith: 3,
    maxSQLLength: 1_000_000,
  });
  onTestFinished(() => server.close());
  const at = (t: number): bigint => BigInt(clock.now() - 1_000_000 + t) * scale;
  await server.sql(`create database f precision '${precision}' vgroups 2 maxrows 1000`);
  await server.sql('create table f.r (ts timestamp, v int) tags (dev int)');
  await server.sql('create table f.e (ts timestamp, n int, dev int)');
  await server.sql(
    `insert into f.e values ${events.map(({ t, dev }, n) => `(${at(t)}, ${n}, ${dev})`).join('')}`,
  );
  for (const [i, rows] of tables.entries()) {
    await server.sql(
      `insert into f.r${i} using f.r tags (${i >> 1}) values ${rows.map(({ t, v }) => `(${at(t)}, ${v})`).join('')}`,
    );
    if (i === 3) await server.sql('flush database f');
  }
  for (const [join, isSent, matchesOf] of CASES) {
    const text = `select e.n, r.v from f.e e ${join.replace('join r ', 'join f.r r ').replace('from r ', 'from f.r ')}`;
    const expected = events.flatMap((event, n) => {
      const matches = matchesOf(event);
      return matches.length === 0 ? [`${n},`] : matches.map(({ v }) => `${n},${v}`);
    });
    expect((await server.sql(text)).map(String).toSorted(), text).toEqual(expected.toSorted());
    expect(/near \d+ times/u.test(String(await server.sql(`explain ${text}`))), text).toBe(isSent);
  }
});
