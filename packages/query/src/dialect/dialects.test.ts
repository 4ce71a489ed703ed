/** Each difference between the dialects, as the rows that both give for one query. */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../../test/plant.ts';
import { text } from '../../test/world.ts';

test.each([
  ['select max(v) from b interval(30s)', '@0,8;@30,8', '8;8'],
  ['select site, count(*) from st group by site', 'null,1,null;x,8,x', 'null,1;x,8'],
  ['select diff(v) from b', '@20,6;@41,0', '6;0'],
  ['select top(v, 1) from a', '@55,9', '9'],
  ['select count(*), max(v) from e', '', '0,null'],
  ['select _wstart, count(kwh) from b interval(30s)', '@0,2', '@0,2;@30,0'],
  ['select mode, count(*) from b group by mode', 'off,1;on,1;null,1', 'off,1;on,1;null,1'],
  [
    'select tbname, count(*) from st group by tbname order by tbname limit 2 offset 1',
    '',
    'b,3;c,1',
  ],
  [
    'select _wstart, count(*) from st interval(1m) group by tbname order by ts desc limit 1',
    '@0,5;@0,3;@-120,1',
    '@0,5',
  ],
  ["select site from st where tbname in ('b', 'e')", 'x;y', 'x;x;x'],
  ['select count(site) from st', '4', '8'],
  ['select distinct site from st', 'x;y', 'null;x;y'],
  ["select count(*) from st where site <> 'x'", '1', '0'],
  ["select count(*) from st where tbname = 'B'", '3', '0'],
  ['select kwh * 90071992547409 + 1 from a limit 1', '9007199254740901', '9007199254740901'],
  ['select kwh * 900719925474099 % 1000 from a limit 1', '900', '900'],
  ['select v from c union all select v from b order by v desc limit 1', '7;8', '8'],
  ['select v from c union all (select v from b order by v limit 1)', '7;2', '7;2'],
  ['select v from c union select v from b order by v limit 1', '2', '2'],
  ['select mode, count(*) from b group by all', 'off,1;on,1;null,1', 'off,1;on,1;null,1'],
  [
    'select (select count(*) + (select 10) from a where a.mode = b.mode limit 1) from b',
    '12;13;10',
    '12;13;10',
  ],
  [
    'select (select count(*) from a where a.mode = b.mode having count(*) < 3) from b',
    '2;null;0',
    '2;null;0',
  ],
  [
    'select distinct site, exists (select 1 from c where c.v < st.v) from st order by 1, 2',
    'null,0;x,0;x,1',
    'null,0;x,0;x,1',
  ],
])('%s', async (sql, second, third) => {
  expect([await resultOf(sql, plant(2)), await resultOf(sql, plant(3))]).toEqual([second, third]);
});

test.each([
  ["select v from st where mode like '_'", '', '7'],
  ["select v from st where mode like '___' and v = 7", '7', ''],
  ["select v from st where site like '_' and v = 7", '', '7'],
  ["select v from st where tbname like '___'", '7', ''],
  ["select v from (select * from st limit 99) where mode like '_'", '', '7'],
  ["select v from (select v, tbname t from st limit 99) where t like '___'", '7', ''],
  ["select max(v) from st partition by mode having last(mode) like '_'", '', '7'],
  ["select v from st where lower(mode) like '_'", '7', '7'],
  ["select v from (select v, mode like '_' as one from st) where one", '7', '7'],
])('the meaning of _ does not depend on where it is tested: %s', async (sql, second, third) => {
  const resultIn = (dialect: 2 | 3): Promise<string> => {
    const world = plant(dialect);
    const [a, b, c] = world.tables;
    const rows = [{ ...c!.rows[0]!, values: [7, 1, text('中')] }];
    const wide = { ...c!, name: '中', tags: [text('中')], rows };
    return resultOf(sql, { ...world, tables: [a!, b!, wide] });
  };
  expect([await resultIn(2), await resultIn(3)]).toEqual([second, third]);
});

test.each([
  'select diff(v) from st',
  'select twa(v) from st',
  'select count(*) from a interval(1a)',
  'select v from a where v = null',
])('only dialect 2 refuses %s', async (sql) => {
  await expect(resultOf(sql, plant(2))).rejects.toMatchObject({ code: 512 });
  await expect(resultOf(sql, plant(3))).resolves.toBeTypeOf('string');
});
