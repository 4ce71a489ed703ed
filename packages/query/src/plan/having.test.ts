/** `having` over every operator and result type, and its errors. */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, text, type Value, type World } from '../../test/world.ts';

const T = 1_600_000_000_000;

/** Three tables: a of 4 rows (v 1..4), b of 2 (10, NULL), c of 1 (NULL); s is the name, twice. */
const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('v', SqlType.INT, 2, 4),
    column('s', SqlType.BINARY, 3, 8),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    ['a', [1, 2, 3, 4]],
    ['b', [10, null]],
    ['c', [null]],
  ].map(([name, values], i) => ({
    name: name as string,
    tags: [i],
    vgId: 2 + i,
    rows: (values as (number | null)[]).map((v, at) => ({
      ts: T + at,
      values: [v, text(`${name as string}${name as string}`)],
    })),
  })),
  options: { blockRows: 2, hasStats: true, hasNewestRow: false },
};

/** The names of the groups that pass. */
async function groups(having: string): Promise<Value[]> {
  const { rows } = await query(`select count(*) from st group by tbname having ${having}`, world);
  return rows.map((row) => row[1]!).sort();
}

test.each<[string, string[]]>([
  ['count(*) = 2', ['b']],
  ['count(*) <> 2', ['a', 'c']],
  ['count(*) > 1', ['a', 'b']],
  ['count(*) >= 4', ['a']],
  ['count(*) < 2', ['c']],
  ['count(*) <= 2', ['b', 'c']],
  ['sum(v) > 9.5', ['a', 'b']],
  ['avg(v) > 2.4 and avg(v) < 2.6', ['a']],
  ['avg(v) between 2.5 and 10', ['a', 'b']],
  ['max(v) = 4 or max(v) = 10', ['a', 'b']],
  ['max(v) > 100', []],
  ['sum(v) is null', ['c']],
  ['sum(v) is not null', ['a', 'b']],
  ['first(s) = "bb"', ['b']],
  ["last(s) like 'c%'", ['c']],
  ['count(*) > 1 + 1', ['a']],
  ['min(v) > -1 and (count(v) = 1 or count(v) = 4)', ['a', 'b']],
  ['count(*) > max(v) - 1', ['a']],
  ['1 < count(*)', ['a', 'b']],
  ['count(*) + 1 in (2, 3)', ['b', 'c']],
  ["first(s) > 'b' and g < 2", ['b']],
])('having %s', async (clause, names) => {
  expect(await groups(clause)).toEqual(names);
});

test('an aggregate used only in having is not in the result', async () => {
  const { columns, rows } = await query(
    'select max(v) from st group by tbname having count(*) = 4',
    world,
  );
  expect(columns.map(({ name }) => name)).toEqual(['max(v)', 'tbname']);
  expect(rows).toEqual([[4, 'a']]);
});

test('groups removed by having do not count for slimit', async () => {
  const { rows } = await query(
    'select count(*) from st group by tbname having count(*) < 4 slimit 1 soffset 1',
    world,
  );
  expect(rows).toHaveLength(1);
});

test('having tests each window of a group separately', async () => {
  const { rows } = await query(
    'select count(*) from st interval(10a) group by tbname having sum(v) > 9',
    world,
  );
  expect(rows.map((row) => row.slice(1))).toEqual([
    [4, 'a'],
    [2, 'b'],
  ]);
});

test.each([
  ['v > 1', /v is neither aggregated nor grouped/],
  ['count(*)', /having requires conditions/],
  ['rank() over () = 1', /allowed only in the select list, qualify and order by/],
])('refuses %s', async (clause, detail) => {
  const sql = `select count(*) from st group by tbname having ${clause}`;
  await expect(query(sql, world)).rejects.toMatchObject({
    code: 512,
    detail: expect.stringMatching(detail),
  });
});
