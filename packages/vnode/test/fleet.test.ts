/**
 * Many small tables of two supertables, whose rows share blocks, through late and repeated rows, deletes, drops, schema changes, a
 * crash, a new replica, damage and compaction. After each step, aggregates over the fleet equal those of a plain model.
 */
import { LocalCluster, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { until, sql, expectEqualReplicas } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

const DEVICES = 600;
const SITES = 7;
const HOUR = 3_600_000;
const T0 = 1_700_006_400_000;

const cluster = new LocalCluster({ settings: { maxVgroupsPerDb: 1 } });
let first: LocalDnode;
/** The value of each device by hour. */
const model = new Map(
  Array.from({ length: DEVICES }, (_, device) => [device, new Map<number, number>()]),
);

beforeAll(async () => {
  first = await cluster.join();
  await sql(first, 'create database f days 1 keep 36500 update 1');
  await sql(first, 'create table f.m (ts timestamp, v int, note binary(12)) tags (site int)');
  await sql(first, 'create table f.other (ts timestamp, x double) tags (site int)');
  const tables = [...model.keys()].map(
    (device) =>
      `f.d${device} using f.m tags (${device % SITES}) f.o${device} using f.other tags (0)`,
  );
  await sql(first, `create table ${tables.join(' ')}`);
});

async function write(hours: readonly number[], offset: number, every = 1): Promise<void> {
  const parts = [...model]
    .filter(([device]) => device % every === 0)
    .map(([device, values]) => {
      for (const hour of hours) values.set(hour, device + hour + offset);
      const rows = hours.map((hour) => `(${T0 + hour * HOUR}, ${values.get(hour)})`).join('');
      return `f.d${device} (ts, v) values ${rows} f.o${device} values ${rows}`;
    });
  await sql(first, `insert into ${parts.join(' ')}`);
}

const hours = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => from + i);

async function expectModel(): Promise<void> {
  const rows = [...model].flatMap(([device, values]) =>
    [...values].map(([hour, v]) => ({ device, hour, v })),
  );
  const totals = (part: typeof rows): number[] => [
    part.length,
    part.reduce((sum, { v }) => sum + v, 0),
    part.reduce((max, { v }) => Math.max(max, v), -Infinity),
  ];
  const select = 'select count(*), sum(v), max(v) from f.m';
  expect(await sql(first, select)).toEqual([totals(rows)]);
  const some = rows.filter(({ hour, v }) => hour >= 3 && hour < 27 && v > 100);
  expect(
    await sql(
      first,
      `${select} where ts >= ${T0 + 3 * HOUR} and ts < ${T0 + 27 * HOUR} and v > 100 group by site`,
    ),
  ).toEqual(
    hours(0, SITES).map((site) => [
      ...totals(some.filter(({ device }) => device % SITES === site)),
      site,
    ]),
  );
  const ofSite = rows.filter(({ device }) => device % SITES === 2);
  const windows = [...new Set(ofSite.map(({ hour }) => hour >> 2))].toSorted((a, b) => a - b);
  expect(
    (await sql(first, `${select} where site = 2 interval(4h)`)).map((row) => row.slice(1)),
  ).toEqual(windows.map((window) => totals(ofSite.filter(({ hour }) => hour >> 2 === window))));
  const own = [...model.get(300)!].toSorted(([a], [b]) => a - b).map(([, v]) => [v]);
  expect(await sql(first, 'select v from f.d300')).toEqual(own);
  expect(await sql(first, 'select last_row(v) from f.d300')).toEqual([own.at(-1)]);
}

function segments({ fs }: LocalDnode): string[] {
  const folder = '/data/vnode/vnode2/tsdb';
  const names = fs.list(folder).filter((name) => name.endsWith('.seg'));
  return names.toSorted().map((name) => `${folder}/${name}`);
}

test('rows in memory and in several files of a partition, some late and some replaced', async () => {
  await write(
    hours(0, 10).filter((hour) => hour !== 4),
    0,
  );
  await expectModel();
  await sql(first, 'flush database f');
  await write(hours(10, 30), 0);
  await write([4], 0, 5);
  await expectModel();
  await sql(first, 'flush database f');
  await write([2, 29], 1000, 50);
  await expectModel();
});

test('deletes, drops and schema changes, then a crash', async () => {
  await sql(
    first,
    `delete from f.m where site = 2 and ts >= ${T0 + 8 * HOUR} and ts < ${T0 + 13 * HOUR}`,
  );
  for (const [device, values] of model)
    if (device % SITES === 2) for (const hour of hours(8, 13)) values.delete(hour);
  for (const device of [0, 9, 599]) {
    await sql(first, `drop table f.d${device}`);
    model.delete(device);
  }
  await sql(first, 'alter table f.m drop column note');
  await sql(first, 'alter table f.m add column w float');
  await write(hours(30, 34), 0);
  await expectModel();
  await first.kill();
  await first.startServing();
  await until(async () => (await first.sql('select count(*) from f.m')).status === 'succ');
  await expectModel();
});

test('compaction leaves one small file per partition', async () => {
  await sql(first, 'compact database f');
  await expectModel();
  await until(() => Promise.resolve(segments(first).length === 2));
  const bytes = segments(first).reduce((sum, file) => sum + first.fs.readFile(file).length, 0);
  expect(bytes / (2 * DEVICES * 33)).toBeLessThan(4);
});

test('a new replica gets a snapshot, and restores the tables of a damaged shared block', async () => {
  await cluster.join();
  await sql(first, 'alter database f replica 2');
  await until(async () => (await sql(first, 'show f.vgroups'))[0]!.includes('slave'));
  await first.stop();
  const [file] = segments(first);
  first.fs.damage(file!, (bytes) => {
    for (let at = 16; at < 1200; at += 8) bytes[at]! ^= 1;
  });
  await first.startServing();
  await until(async () => (await first.sql('select sum(v) from f.m')).status === 'succ');
  await expectModel();
  await expectEqualReplicas(first, 'f');
  await waitForLog(first, 'corrupt segment');
  await expectModel();
});
