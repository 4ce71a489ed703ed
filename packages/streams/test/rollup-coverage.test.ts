/** What statements say about the history that they cannot reach. */
import { expect, test } from 'vitest';
import { ExpiredHistory, HOUR, ago } from './expired-history.ts';

const HOURLY = 'create tsma hourly on m function(avg(v), max(v)) interval(1h) keep 3650';

async function expired(...more: readonly string[]): Promise<ExpiredHistory> {
  const history = await ExpiredHistory.open(HOURLY, ...more);
  await history.expire(30);
  return history;
}

test('a newer rollup does not hide what an older one has', async () => {
  const history = await expired();
  await history.run('create tsma wider on m function(max(v), avg(f)) interval(1h) keep 3650');
  expect(await history.whole('select count(*), max(v) from m')).toEqual([60, 9999]);
  expect(await history.warningOf('select count(*), avg(f) from m')).toMatch(
    /rollup hourly, because the rollup does not store avg\(\)/,
  );
  const recent = `select count(*), avg(f) from m where ts >= ${ago(20)}`;
  expect(await history.whole(recent)).toEqual([20, null]);
  expect(await history.warningOf('select count(*), avg(f) from b')).toBeUndefined();

  await history.run('drop tsma hourly');
  expect(await history.warningOf('select count(*) from m')).toContain('was created after');
  expect(String(await history.server.sql('show create tsma wider'))).toMatch(/keep 3650 from \d+$/);
});

test('a longer keep brings neither removed rows back, nor silence', async () => {
  const history = await expired('create table o (ts timestamp, v int)');
  await history.server.sql('alter stable m keep 365');
  for (const sql of [
    'select count(*) from m where v > 0',
    'insert into o select _wstart, min(v) from a interval(1d)',
    'delete from o where v > (select min(v) from m)',
    `select count(*) from a where ts > ${ago(50)}`,
  ])
    expect(await history.warningOf(sql), sql).toMatch(/rows of d\.[ma] from before 2023-10-0/);
  expect(await history.whole('select count(*) from m')).toEqual([60]);
  expect(await history.whole(`select min(v) from m where ts >= ${ago(20)}`)).toEqual([10]);
});

test('a correction names the statement that removes the windows it cannot reach', async () => {
  const history = await expired('create recursive tsma weekly on hourly interval(7d) keep 3650');
  for (const sql of [
    `update m set v = v where ts >= ${ago(20)}`,
    'update b set v = 1 where v > 0',
    'update m set g = 1 where g = 1',
    `delete from a where v > 1000 and ts < ${ago(70)}`,
  ])
    expect((await history.warningOf(sql)) ?? '', sql).not.toContain('rollup');
  expect(await history.warningOf('delete from m where v > 1000')).toContain(
    "delete from d.m where ts < '2023-10-02T",
  );

  const warning = await history.warningOf(`update m set v = 10 where g = 1 and ts = ${ago(60)}`);
  const remedy = /delete from [^<]*< '[^']*'/.exec(warning!)![0];
  expect(remedy).toContain("(g = 1) and ts >= '2023-09-02T00:00:00.000");
  await history.run(remedy);
  expect(await history.whole('select count(*), max(v) from m')).toEqual([59, 10]);
});

test('a late row names the statement that removes its window, if that is stored', async () => {
  const history = await expired();
  const insert = (table: string, time: number): string =>
    `insert or replace into ${table} (ts, v) values (${time}, 10)`;
  for (const sql of [insert('b', ago(60)), insert('a', ago(59) + HOUR), insert('a', ago(20))])
    expect(await history.warningOf(sql), sql).toBeUndefined();

  const late = insert('a', ago(60) + 1);
  await expect(history.warningOf(late, { missingHistory: 'error' })).rejects.toThrow('missing');
  const remedy = /delete from d\.a .*/.exec((await history.warningOf(late))!)![0];
  await history.run(remedy);
  expect(await history.warningOf(late)).toBeUndefined();
  await history.run();
  expect(await history.whole('select count(*), max(v) from m')).toEqual([62, 10]);
});

test('with missing_history error, a correction changes nothing', async () => {
  const history = await expired('alter user root missing_history error');
  await expect(history.server.sql('update m set v = 0 where v = 10')).rejects.toThrow('missing');
  expect(await history.whole(`select min(v) from m where ts >= ${ago(20)}`)).toEqual([10]);
});

test('an added function keeps the history of the others', async () => {
  const history = await expired('create recursive tsma daily on hourly interval(1d) keep 3650');
  await history.server.sql('alter tsma hourly add function(min(v), count(f), max(v))');
  const recent = `select min(v), count(f), count(*) from m where ts >= ${ago(20)}`;
  expect(await history.whole(recent)).toEqual([10, 0, 20]);
  await history.run();
  expect((await history.server.query(`explain analyze ${recent}`)).rows.join()).toContain(
    'rollup daily',
  );

  await history.expire(10);
  expect(await history.whole(recent)).toEqual([10, 0, 20]);
  expect(await history.whole('select count(*), max(v) from m')).toEqual([60, 9999]);
  const { rows, warning } = await history.server.query('select count(*), count(f), min(v) from m');
  expect(rows[0]!.map(Number)).toEqual([60, 0, 10]);
  expect(warning).toContain('was added after');

  const [[, shown]] = (await history.server.sql('show create tsma hourly')) as [[string, string]];
  expect(shown).toMatch(/function\(avg\(v\), max\(v\), min\(v\) from \d+, count\(f\)/);
  const copied = `${shown.replace('hourly', 'other')} from ${ago(5)}`;
  await history.run(copied);
  expect(await history.server.sql('show create tsma other')).toEqual([['other', copied]]);
});

test('a function that is added before any removal has all windows', async () => {
  const history = await ExpiredHistory.open(
    HOURLY,
    'create recursive tsma daily on hourly interval(1d) keep 3650',
  );
  await expect(history.server.sql('alter tsma daily add function min(v)')).rejects.toThrow();
  await history.server.sql('alter tsma hourly add function first(v)');
  await history.expire(30);
  expect(await history.whole('select first(v), count(*) from m')).toEqual([9999, 60]);
});

test('a recursive rollup follows its base, and holds no raw rows', async () => {
  const history = await expired(
    'create recursive tsma daily on hourly interval(1d) keep 3650',
    'create recursive tsma yearly on daily interval(1y) keep 3650',
  );
  await history.run(`insert into a (ts, v) values (${ago(45) + HOUR}, 10)`);
  expect(await history.server.sql('select sum(s0) from `$tsma$daily`')).toEqual([[61]]);
  expect(await history.whole('select count(*) from m')).toEqual([61]);
});

test('an open window outlasts the keep of the raw rows and of its base', async () => {
  const history = await ExpiredHistory.open(
    'create tsma hourly on m function(max(v)) interval(1h) keep 40',
  );
  await history.run('create recursive tsma yearly on hourly interval(1y) keep 3650');
  await history.expire(7);
  expect(await history.whole('select count(*), max(v) from m')).toEqual([60, 9999]);

  await history.server.advanceUntil(24 * HOUR, async () => {
    await history.server.sql('flush database d');
    return (await history.removedBefore('$tsma$hourly')) > ago(0);
  });
  expect(await history.whole('select count(*), max(v) from m')).toEqual([60, 9999]);
});

test('a sum that overflows fails only the queries that need it', async () => {
  const most = 2n ** 63n - 1n;
  const day = ago(50);
  const history = await ExpiredHistory.open(
    'alter stable m add column n bigint',
    `insert into b (ts, n) values (${day}, ${most}) (${day + 1}, ${most}) (${day + HOUR}, ${-most})
      (${ago(40)}, 5)`,
    'create tsma hourly on m function(sum(n), max(v)) interval(1h) keep 3650',
    'create recursive tsma daily on hourly interval(1d) keep 3650',
  );
  const sumOf = async (where: string): Promise<string> =>
    String(await history.server.sql(`select sum(n) from m where ${where}`));
  expect(await sumOf(`ts < ${ago(45)}`)).toBe(String(most));

  await history.expire(30);
  expect(await history.whole('select count(*), count(n), max(v) from m')).toEqual([64, 4, 9999]);
  expect(await sumOf(`ts >= ${ago(45)}`)).toBe('5');
  await expect(sumOf('1 = 1')).rejects.toThrow('sum out of range');
});
