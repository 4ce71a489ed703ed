/** `tbname` and tags that a continuous query by table selects under other names. */
import { expect, test } from 'vitest';
import { openSite, put, streamOf } from './stream-site.ts';

const SELECT =
  'select _wstart, tbname as device, g as place, g, sum(v) as x from m partition by tbname interval(1h)';

test.each([
  [3, streamOf(SELECT)],
  [2, `create table r as ${SELECT}`],
])('they are columns of a new table, in dialect %i', async (sqlDialect, create) => {
  const site = await openSite('', { sqlDialect });
  await site.run(put('a', [0, 5]), create);
  expect(await site.rows('select device, place, x, g from r')).toEqual([['a', 1, 5, 1]]);
  await expect(site.rows('alter stable r drop column x')).rejects.toThrow('continuous query');
});

test('an existing table does without them', async () => {
  const site = await openSite();
  await site.run('create table r (ts timestamp, x bigint) tags (g int)');
  await site.run(put('a', [0, 5]), streamOf(SELECT));
  expect(await site.rows('select * from r')).toEqual([[expect.anything(), 5, 1]]);
});
