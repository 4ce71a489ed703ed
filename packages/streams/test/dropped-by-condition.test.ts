/** Continuous queries beside `drop tables` and `schema_lock`. */
import { expect, test } from 'vitest';
import { hour, openSite, put, streamOf } from './stream-site.ts';

test.each([3, 1100])(
  'totals take late rows again once a drop of %i tables is undone',
  async (length) => {
    const site = await openSite();
    const select = 'select _wstart as ts, sum(v) as v from s interval(1d)';
    const tables = Array.from(
      { length },
      (_, i) => `t${i} using s tags (${i}) values (${hour(1)}, 1)`,
    );
    await site.run(
      'create table s (ts timestamp, v int) tags (k int)',
      `insert into ${tables.join(' ')}`,
      streamOf(select),
    );
    const undo = await site.change('drop tables from s where k > 0');
    await site.run(put('t0', [2, 10]));
    expect(await site.rows('select v from r')).toEqual([[length]]);
    await site.run(undo, put('t1', [3, 100]));
    expect(await site.rows('select v from r')).toEqual([[length + 110]]);
  },
);

test('locked results still follow their source', async () => {
  const site = await openSite();
  const select = 'select _wstart as ts, last(v) as v from s partition by tbname interval(1d)';
  await site.run(
    'create table s (ts timestamp, v binary(2)) tags (k int)',
    `insert into t using s tags (1) values (${hour(1)}, 'a')`,
    streamOf(select),
  );
  await site.run(
    'alter stable r schema_lock 1',
    'alter stable s modify column v binary(9)',
    `insert into t values (${hour(2)}, 'longer')`,
  );
  expect(await site.rows('select v from r')).toEqual([['longer']]);
});

test.each(
  ['a', `t_${'0'.repeat(32)}`].flatMap((successor) =>
    ['', 'partition by tbname', 'partition by g'].map((partition) => ({ successor, partition })),
  ),
)(
  'results $partition count a merged successor $successor once',
  async ({ successor, partition }) => {
    const site = await openSite();
    const select = `select _wstart as ts, sum(v) as v from m ${partition} interval(1h)`;
    await site.run(put('a', [0, 1], [1, 2]), streamOf(select));
    const undo = await site.change('drop tables from m where g = 1');
    await site.run(`create table ${successor} using m tags (1)`, put(successor, [1, 20], [5, 30]));
    await site.run(undo);
    await site.run(put('a', [5.5, 4]));
    expect(await site.rows('select v from r order by ts')).toEqual([[1], [20], [34]]);
    expect(await site.health()).toMatchObject({ status: 'running' });
  },
);

test('a rollup has the rows of a merged successor', async () => {
  const site = await openSite();
  await site.run(put('a', [0, 1], [1, 2]), 'create tsma hourly on m function(sum(v)) interval(1h)');
  const undo = await site.change('drop tables from m where g = 1');
  await site.run('create table a using m tags (1)', put('a', [1, 20], [5, 30]));
  const sums = () => site.rows('select sum(v) from m interval(1h)');
  await site.runBriefly(undo);
  expect((await sums()).map((row) => row.at(-1))).toEqual([1, 20, 30]);
  await site.run();
  expect((await sums()).map((row) => row.at(-1))).toEqual([1, 20, 30]);
});
