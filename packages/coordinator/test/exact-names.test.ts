/** Changes by `tbname`, where the names of two tables differ only in case. */
import { SqlScript } from '@tdnode/testcluster';
import { runScript } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

let script: SqlScript;

/** Runs one command of an SQL script, and returns its output. */
async function run(command: string): Promise<string> {
  let output = '';
  await runScript(`${command}\n----\n`, async (parsed) => (output = await script.run(parsed)));
  return output;
}

async function execute(sql: string): Promise<void> {
  expect(await run(`statement\n${sql}`), sql).toBe('');
}

const TABLES = ['SN1', 'sn1', 'sn2'];

/** Gives each table the same row and tag, runs a statement, and lists the tables that it changed. */
async function changedBy(sql: string): Promise<string> {
  const rows = TABLES.map((name) => `('${name}', 0, now, 1)`).join(', ');
  await execute('delete from m where true');
  await execute(`insert into m (tbname, g, ts, v) values ${rows}`);
  await execute('update m set g = 0 where true');
  await execute(sql);
  const sums = await run('statement\nselect tbname, sum(v + g) from m partition by tbname');
  return TABLES.filter((name) => !sums.split('\n').includes(`${name} | 1`)).join(' ');
}

beforeAll(async () => {
  script = await SqlScript.open();
  await execute('create stable m (ts timestamp, v int) tags (g int)');
});
afterAll(() => script.close());

const CHANGES = [
  'delete from m where',
  'delete from d.m where ts <= now and',
  'delete from m where v = 1 and',
  'update m set v = 2 where',
  'update m set g = 2 where',
  'insert into m (tbname, ts, v) select tbname, ts - 1s, v from m where',
];

describe.each([2, 3, 4, 15])('dialect %i', (dialect) => {
  beforeAll(async () => {
    await run(`set dialect=${dialect}`);
  });

  test.each([
    ["tbname = 'SN1'", 'SN1'],
    ["tbname = 'sn1'", 'sn1'],
    ["'SN1' = tbname", 'SN1'],
    ["m.TBNAME = ('SN1')", 'SN1'],
    ["tbname in ('SN1', 'None')", 'SN1'],
    ["tbname in ('SN1', 'sn1')", 'SN1 sn1'],
    ["'SN1' in (tbname)", 'SN1'],
    ["tbname = 'SN1' or tbname = 'sn2'", 'SN1 sn2'],
    ["g = 7 or tbname = 'SN1' and g = 0", 'SN1'],
    ["tbname <> 'SN1'", 'sn1 sn2'],
    ["tbname not in ('SN1')", 'sn1 sn2'],
    ["not (tbname = 'SN1')", 'sn1 sn2'],
    ["not (tbname <> 'SN1')", 'SN1'],
    ["tbname in (select tbname from m where tbname = 'SN1')", 'SN1'],
    ["tbname in (select n from (select tbname n from m where tbname in ('SN1')))", 'SN1'],
    ["tbname in (select n from (select tbname n from m) where n = 'SN1')", 'SN1'],
    // Without such a table, dialect 2 finds the one that `create table SN2` has created.
    ["tbname = 'SN2'", dialect === 2 ? 'sn2' : ''],
    ["tbname in ('SN1', 'SN2')", dialect === 2 ? 'SN1 sn2' : 'SN1'],
  ])('%s changes "%s"', async (condition, tables) => {
    for (const change of CHANGES)
      expect(await changedBy(`${change} (${condition})`), change).toBe(tables);
  });

  test.each([
    ["delete from sn1 where tbname = 'SN1'", ''],
    ["delete from `SN1` where tbname = 'SN1'", 'SN1'],
    ["update m set v = (select sum(v) from m where tbname = 'SN1') where true", ''],
    ["update m set v = case when tbname = 'SN1' then 2 else v end where true", 'SN1'],
  ])('%s changes "%s"', async (sql, tables) => {
    expect(await changedBy(sql)).toBe(tables);
  });

  test('a select finds both tables only in dialect 2', async () => {
    await changedBy("update m set v = 2 where tbname = 'SN1'");
    const found = await run("query sorted\nselect tbname from m where tbname = 'SN1'");
    expect(found).toBe(dialect === 2 ? 'SN1\nsn1' : 'SN1');
  });
});
