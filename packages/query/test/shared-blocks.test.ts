/** Aggregates by window over flushed tables that share blocks, against a plain model. */
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { thresholdAt, withSettings } from './tuning.ts';

const DEVICES = 200;
const SITES = 10;
const WINDOW = 50;

/** Most devices report together. Some are shifted, twice as fast, or irregular. */
function timesOf(device: number): number[] {
  const times = (length: number, at: (i: number) => number): number[] =>
    Array.from({ length }, (_, i) => at(i));
  if (device % 7 === 0) return times(21, (i) => 10 * i + 3);
  if (device % 11 === 0) return times(41, (i) => 5 * i);
  return times(21, (i) => (device === 123 && i === 5 ? 49 : 10 * i));
}

const rows = Array.from({ length: DEVICES }, (_, device) =>
  timesOf(device).map((t) => ({ device, t, v: ((device * 37) % 500) + (t % 13) })),
);
type Row = (typeof rows)[number][number];

const halfOf = ({ device }: Row): number => Number(device >= 90);
const windowOf = ({ t }: Row): number => Math.floor(t / WINDOW);
/** Each key is a number that sorts like the groups. */
const BY_COLUMN: [clause: string, keyOf: (row: Row) => number][] = [
  ['group by v', ({ v }) => v],
  ['group by half, v', (row) => halfOf(row) * 1000 + row.v],
  [`partition by v interval(${WINDOW}a)`, (row) => row.v * 10 + windowOf(row)],
  [
    `partition by v, half interval(${WINDOW}a)`,
    (row) => row.v * 100 + halfOf(row) * 10 + windowOf(row),
  ],
];

function countsAndSums(selected: readonly Row[], keyOf: (row: Row) => number): unknown[][] {
  const keys = [...new Set(selected.map(keyOf))].sort((a, b) => a - b);
  return keys.map((key) => {
    const own = selected.filter((row) => keyOf(row) === key);
    return [own.length, own.length * own[0]!.v];
  });
}

test.each([
  ['ms', 1n],
  ['ns', 1_000_000n],
])('regular and irregular runs are cut into the right windows: %s', async (precision, scale) => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, 'vgroups 1', { compatibleWith: 3 });
  onTestFinished(() => server.close());
  const at = (t: number): bigint => BigInt(clock.now() - (clock.now() % 1000) - 1000 + t) * scale;
  await server.sql(`create database f precision '${precision}' vgroups 1`);
  await server.sql('create table f.m (ts timestamp, v int) tags (site int, half int)');
  const inserts = rows.map((own, device) => {
    const values = own.map(({ t, v }) => `(${at(t)}, ${v})`).join('');
    return `f.d${device} using f.m tags (${device % SITES}, ${device < 90 ? 0 : 1}) values ${values}`;
  });
  await server.sql(`insert into ${inserts.join(' ')}`);
  await server.sql('flush database f');
  const filters: [string, (row: Row) => boolean][] = [
    ['site >= 0', () => true],
    ['site < 6', ({ device }) => device % SITES < 6],
    ['site = 3', ({ device }) => device % SITES === 3],
    ['site = 3 and v > 60', ({ device, v }) => device % SITES === 3 && v > 60],
  ];
  for (const [filter, passes] of filters)
    for (const [from, to] of [
      [0, 300],
      [42, 150],
      [100, 101],
    ] as const) {
      const selected = rows.flat().filter((row) => passes(row) && row.t >= from && row.t < to);
      const expected = [0, 1].flatMap((half) =>
        [0, 1, 2, 3, 4].flatMap((window) => {
          const values = selected
            .filter(
              ({ device, t }) => Number(device >= 90) === half && Math.floor(t / WINDOW) === window,
            )
            .map(({ v }) => v);
          return values.length === 0
            ? []
            : [[values.length, values.reduce((a, b) => a + b), Math.max(...values), half]];
        }),
      );
      const found = await server.sql(
        `select count(*), sum(v), max(v), half from f.m where ${filter} and ts >= ${at(from)} and ts < ${at(to)} partition by half interval(${WINDOW}a)`,
      );
      expect(found, `${filter}, ${from} to ${to}`).toEqual(expected);
      const where = `where ${filter} and ts >= ${at(from)} and ts < ${at(to)}`;
      for (const [clause, keyOf] of BY_COLUMN) {
        const text = `select count(*), sum(v) from f.m ${where} ${clause}`;
        const groups = await server.sql(text);
        expect(groups, text).toEqual(countsAndSums(selected, keyOf));
      }
    }
});

test('expressions and retained values give the results that they give table by table', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, 'vgroups 1', { compatibleWith: 3 });
  onTestFinished(() => server.close());
  const start = clock.now() - 1000;
  await server.sql('create table texts (ts timestamp, v bigint, s binary(900)) tags (site int)');
  // Only the last device has a value that overflows, at one time.
  const inserts = rows.map((own, device) => {
    const values = own.map(({ t, v }) => {
      const isHuge = device === DEVICES - 1 && t === 100;
      return `(${start + t}, ${isHuge ? 2n ** 62n : v}, '${'Ab'.repeat(v % 3 === 0 ? v % 400 : 1)}')`;
    });
    return `text${device} using texts tags (${device % SITES}) values ${values.join('')}`;
  });
  for (const insert of inserts) await server.sql(`insert into ${insert}`);
  const queries = [
    'select v % 7, count(*), sum(v % 5) from texts where site < 6 group by v % 7',
    `select site, max(length(replace(s, 'b', 'cc'))), count(distinct lower(s)) from texts where ts > ${start + 42} group by site`,
    `select _wstart, sum(length(repeat(s, 9))), min(ts) from texts where v % 2 = 0 interval(${WINDOW}a)`,
    `select length(upper(s)), _wstart, median(v) from texts partition by length(upper(s)) interval(${WINDOW}a)`,
    'select hyperloglog(s), percentile(v, 90), bit_or(v) from texts',
    'select sum(v * 4) from texts where site < 9',
    'select sum(v * 4) from texts where v < 1000',
    'select sum(v * 4) from texts where site < 9 or v < 1000',
    `select sum(v * 4) from texts where ts > ${start + 100}`,
    'select sum(v * 4) from texts where site > 2',
  ];
  const results = async (): Promise<unknown[]> => {
    const all = [];
    for (const text of queries) all.push(await server.sql(text).catch(String));
    return all;
  };
  const expected = await withSettings([thresholdAt('MIN_BATCH_TABLES', Infinity)], results);
  expect(expected.map((result) => typeof result === 'string').indexOf(true)).toBe(
    queries.length - 1,
  );
  expect(await results()).toEqual(expected);
  await server.sql('flush database d');
  expect(await results()).toEqual(expected);
});
