/** Queries on files that are not cached give the same results, and hardly ever block their thread. */
import { DirectServer, copyFiles } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem, SlowDisk, type SlowDiskOptions } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

const DAY = 86_400_000;
const START = 1_600_041_600_000;
const DAYS = 24;
const DEVICES = 600;
const DENSE_TABLES = 6;
const DENSE_ROWS_PER_DAY = 1440;

const list = (length, make) => Array.from({ length }, (_, i) => make(i));
const noise = (n) => (Math.imul(n ^ (n >>> 7), 0x7feb352d) >>> 8) % 100_000;
const valuesOf = (n) =>
  `${noise(n)}, ${noise(n + 1e7) / 7}, ${n % 11 === 0 ? 'null' : noise(n + 2e7) / 3}, 'note ${noise(n)}'`;

let files: MemoryFileSystem;

/** `fleet` has short runs in shared blocks, some of them written late. `dense` has blocks of its own. */
beforeAll(async () => {
  const fs = new MemoryFileSystem();
  const server = await DirectServer.open(fs, new ManualClock(START + DAYS * DAY));
  const columns = '(ts timestamp, a int, b double, c double, s binary(20)) tags (site int)';
  await server.sql('create database d days 2 maxrows 400 minrows 10 update 1 vgroups 1');
  await server.sql(`create table fleet ${columns}`);
  await server.sql(`create table dense ${columns}`);
  await server.sql(
    `create table ${list(DEVICES, (i) => `f${i} using fleet tags (${i % 20})`).join(' ')}`,
  );
  await server.sql(
    `create table ${list(DENSE_TABLES, (i) => `n${i} using dense tags (${i})`).join(' ')}`,
  );
  for (let day = 0; day < DAYS; day++) {
    const rows = (table, count) =>
      list(count, (i) => {
        const time = START + day * DAY + (i * DAY) / count + (table % 2) * (noise(i + table) % 50);
        return `(${time}, ${valuesOf(table * 50_000 + day * count + i)})`;
      }).join('');
    await server.sql(`insert into ${list(DEVICES, (i) => `f${i} values ${rows(i, 6)}`).join(' ')}`);
    for (let i = 0; i < DENSE_TABLES; i++)
      await server.sql(`insert into n${i} values ${rows(i, DENSE_ROWS_PER_DAY)}`);
  }
  await server.sql('flush database d');
  for (let day = 1; day < DAYS; day += 5) {
    const late = (i) => `f${i * 3} values (${START + day * DAY + 7}, ${valuesOf(i)})`;
    await server.sql(`insert into ${list(DEVICES / 3, late).join(' ')}`);
  }
  await server.sql('flush database d');
  await server.close();
  files = fs;
}, 120_000);

/** Starts a server on a copy of the files, none of which is cached. */
async function openCold(options: SlowDiskOptions = {}, fs = copyFiles(files)) {
  const disk = new SlowDisk(fs, { isAutomatic: true, ...options });
  const server = await DirectServer.open(disk.fs, new ManualClock(START + DAYS * DAY));
  disk.evictAll();
  return { disk, server, rows: async (text) => (await server.query(text)).rows };
}

/** Expects the same result as on cached files, and returns what the cold run has read. */
async function compare(text: string, options: SlowDiskOptions = {}) {
  const warm = await DirectServer.open(copyFiles(files), new ManualClock(START + DAYS * DAY));
  const expected = (await warm.query(text)).rows;
  await warm.close();
  const { disk, server, rows } = await openCold(options);
  expect(expected.length).toBeGreaterThan(0);
  expect(await rows(text)).toEqual(expected);
  const { blockingReads, diskBytes, waits } = disk;
  const counts = { blockingReads: blockingReads.length, diskBytes, waits };
  await server.close();
  return counts;
}

const QUERIES = [
  'select avg(b) from f7 interval(1d)',
  'select * from f9',
  'select * from n1',
  'select a from n2 order by ts desc',
  'select count(*) from fleet',
  'select count(*), max(a) from fleet where b > 14000',
  'select max(a) from fleet where site = 3 interval(1d)',
  'select count(c) from fleet group by site order by site',
  'select tbname, max(a) from fleet partition by tbname order by tbname',
  'select count(distinct s) from fleet',
  'select max(a + b) from fleet',
  'select ts, a from fleet where a < 100 order by ts, a',
  'select ts, s from fleet where site = 1 order by ts',
  'select tbname, first(a) from fleet partition by tbname order by tbname',
  'select tbname, last_row(*) from fleet partition by tbname order by tbname',
  'select last(a), last(s) from dense',
  'select stddev(a) from dense',
  'select count(*), sum(a) from dense',
  'select max(a) from dense where a > 99990 interval(1d)',
  'select a from dense order by a desc limit 5',
  'select diff(a) from dense partition by tbname',
  'select twa(b) from fleet partition by tbname',
  `select interp(a) from dense partition by tbname range(${START + DAY}, ${START + 9 * DAY}) every(1h) fill(linear)`,
];

test.each(QUERIES)('%s', async (text) => {
  const disk = await compare(text);
  // The first miss is how a thread learns that its data is cold.
  expect(disk.blockingReads).toBe(1);
  expect(disk.waits).toBeLessThanOrEqual(12);
});

test.each(QUERIES.slice(0, 7))('if the system does not tell what is cached: %s', async (text) => {
  const disk = await compare(text, { tellsCached: false });
  expect(disk.blockingReads).toBe(1);
});

test('statistics and limits spare most of the bytes', async () => {
  const bytesOf = async (text) => (await compare(text)).diskBytes;
  const table = await bytesOf('select * from n1');
  expect(await bytesOf('select * from dense')).toBeGreaterThan(4 * table);
  expect(await bytesOf('select sum(a) from n1')).toBeLessThan(table / 2);
  expect(await bytesOf('select * from n1 limit 10')).toBeLessThan(table / 5);
  expect(await bytesOf('select * from n1 order by ts desc limit 10')).toBeLessThan(table / 5);
  expect(await bytesOf('select * from dense limit 10')).toBeLessThan(table / 2);
});

test('after one miss, further queries do not block at all', async () => {
  const { disk, rows } = await openCold();
  await rows('select * from n0 limit 1');
  disk.resetCounts();
  await rows('select * from n3');
  await rows('select max(a) from fleet where b > 5');
  expect(disk.blockingReads).toEqual([]);
});

test('columns that the engine has in memory are not loaded again', async () => {
  const { disk, rows } = await openCold();
  const query = (table) => rows(`select ts, a from ${table} where ts < ${START + DAY}`);
  await query('f1');
  disk.evictAll();
  // A query that finds all in memory never turns cold, so this one also reads a later partition.
  await rows(`select ts, a from f5 where ts < ${START + 4 * DAY}`);
  const [first] = segmentsOf(disk.fs);
  expect(disk.requests.length).toBeGreaterThan(0);
  expect(disk.cachedBytes(first)).toBe(0);
});

test('a scan that has begun on cached files turns cold where they end', async () => {
  const { disk, server, rows } = await openCold();
  const text = 'select * from n1 order by ts desc';
  const expected = await rows(text);
  disk.evictAll();
  // Reading whole files caches them, and the thread does not notice.
  for (const path of segmentsOf(disk.fs).slice(-10)) disk.fs.readFile(path);
  disk.resetCounts();
  expect(await rows(text)).toEqual(expected);
  expect(disk.blockingReads.length).toBeLessThanOrEqual(3);
  expect(disk.requests.length).toBeGreaterThan(0);
  await server.close();
});

test('explain analyze tells the bytes from disk, and only if there were some', async () => {
  const { disk, rows } = await openCold();
  const plan = async () => (await rows('explain analyze select stddev(a) from dense')).join('\n');
  const [, bytes] = /(\d+) bytes from disk, [\d.]+ ms waiting for them/u.exec(await plan())!;
  expect(Number(bytes) / disk.diskBytes).toBeCloseTo(1, 1);
  expect(await plan()).not.toContain('from disk');
});

test.each([
  [
    'a damaged block',
    (fs, path) => fs.damage(path, (bytes) => void bytes.fill(7, 100, 9000)),
    /checksum/u,
  ],
  [
    'a damaged root',
    (fs, path) => fs.damage(path, (bytes) => void (bytes[bytes.length - 120] ^= 1)),
    /checksum/u,
  ],
  ['a missing file', (fs, path) => fs.unlink(path), /missing/u],
])('%s fails the query that reaches it, and no other', async (_, damage, reason) => {
  const fs = copyFiles(files);
  const { rows } = await openCold({}, fs);
  damage(fs, segmentsOf(fs).at(-1));
  expect(await rows('select * from f0 limit 30')).toHaveLength(30);
  const error = await rows('select * from f0').catch((cause) => cause);
  expect(`${error.message} ${error.detail}`).toMatch(reason);
});

/** Ascending by partition. */
function segmentsOf(fs: MemoryFileSystem): string[] {
  const folder = '/data/vnode/vnode2/tsdb';
  return fs
    .list(folder)
    .filter((name) => name.endsWith('.seg'))
    .map((name) => `${folder}/${name}`);
}
