/** A new table of an old name continues the old one's results only if its tags are the same. */
import { expect, test } from 'vitest';
import { openSite, put, streamOf } from './stream-site.ts';

const SELECT = 'select _wstart, sum(v) as x from m partition by tbname';
const HOURLY = streamOf(`${SELECT} interval(1h)`);
const recreate = (tag: number): string[] => [
  'drop table a',
  `create table a using m tags (${tag})`,
];

async function openWithResults(stream = HOURLY, settings = {}) {
  const site = await openSite('', settings);
  await site.run(put('a', [0, 10], [5, 20]), stream);
  const results = async (table = 'r'): Promise<string> =>
    (await site.rows(`select g, x from ${table} order by g, x`))
      .map((row) => row.join(':'))
      .join(' ');
  return { ...site, results };
}

test.each([
  HOURLY,
  streamOf(`${SELECT} session(ts, 30m)`),
  HOURLY.replace('into r', "into r subtable(concat('x_', tbname))"),
  HOURLY.replace('into r', 'into r subtable(cast(g as varchar(4)))'),
  'create table r as select sum(v) as x from m partition by tbname interval(1h)',
])('other tags set the results aside: %s', async (stream) => {
  const site = await openWithResults(stream, { dropGrace: 0 });
  await site.run(...recreate(7), put('a', [0, 1]));
  await site.restart();
  await site.run(put('a', [0.1, 2]));
  expect(await site.results()).toBe('1:10 1:20 7:3');
  expect(await site.health()).toMatchObject({ status: 'running' });
});

test('equal tags continue the results, which then follow set tag', async () => {
  const site = await openWithResults();
  await site.run(...recreate(1));
  await site.restart();
  await site.run('alter table a set tag g = 7', put('a', [0.1, 2], [9, 3]));
  expect(await site.results('r_a')).toBe('7:3 7:10 7:20');
});

test('the same holds for the tables of a new supertable', async () => {
  const site = await openWithResults();
  await site.run(
    'drop table m',
    'create table m (ts timestamp, v int) tags (g int)',
    'create table a using m tags (7)',
    put('a', [9, 1]),
  );
  expect(await site.results()).toBe('1:10 1:20 7:1');
});

test.each([
  [recreate(7), '1:10 1:20'],
  [['alter table a set tag g = 7'], '7:10 7:20'],
])('a new stream takes over existing results after %j', async (changes, results) => {
  const site = await openWithResults();
  await site.run('drop stream r', ...changes, HOURLY);
  expect(await site.results()).toBe(results);
});

test('an undropped table gets its results back, under any name', async () => {
  const site = await openWithResults();
  await site.run(...recreate(7), put('a', [0, 1]));
  await site.run('undrop table a as earlier', put('earlier', [0.5, 5]));
  expect(await site.results()).toBe('1:15 1:20 7:1');
  expect(await site.results('r_earlier')).toBe('1:15 1:20');
});

test('a query of the results follows', async () => {
  const site = await openWithResults();
  await site.run(
    'create table daily as select sum(x) as x from r partition by tbname interval(1d)',
  );
  await site.run(...recreate(7), put('a', [0, 1]));
  await site.run();
  expect(await site.results('daily')).toBe('1:30 7:1');
});

test.each([
  ['drop table a', 'undrop table a as earlier', 'interval(1h)'],
  ['drop table a', 'undrop table a as earlier', 'session(ts, 30m)'],
  ['drop tables from m where g = 1', 'undo last', 'interval(1h)'],
])('inherited results count once after %s and %s, by %s', async (drop, undo, window) => {
  const site = await openWithResults(streamOf(`${SELECT} ${window}`));
  await site.run(drop, 'create table a using m tags (1)', put('a', [9, 1]));
  await site.run(undo);
  expect(await site.results()).toBe('1:1 1:10 1:20');
});

test.each([
  'interval(1h)',
  'session(ts, 30m)',
  'state_window(v)',
  'event_window start with v > 0 end with v > 0',
])('a new table does not make a query fail, by %s', async (window) => {
  const site = await openWithResults(streamOf(`${SELECT} ${window}`));
  await site.runBriefly(...recreate(7), put('a', [0, 1]));
  await site.runBriefly('create table n using m tags (8)', put('n', [0, 2]));
  expect(await site.results()).toBe('1:10 1:20 7:1 8:2');
  expect(await site.health()).toEqual({ status: 'running', error: '' });
});

test("undo last takes the user's drop of a tag, and not the query's that follows it", async () => {
  const site = await openWithResults();
  await site.run('alter table m add tag line int', 'alter table a set tag line = 5');
  await site.run('alter table m drop tag line');
  await site.run('undo last');
  expect(await site.rows('select line from m')).toEqual([[5], [5]]);
  expect(await site.rows('select line from r')).toEqual([[5], [5]]);
});
