/** `explain drop` foretells what the drop then does, on a server in memory. */
import { errorMessageOf } from '@tdnode/common';
import { openWithTables, Cable, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test, afterAll } from 'vitest';

/** Nothing answers there. */
const nowhere = await Cable.open();
afterAll(() => nowhere.close());
const SETTINGS = { pipeTarget: `centre http://127.0.0.1:${nowhere.port} token=unused` };
let server: DirectServer;

beforeEach(async () => {
  ({ server } = await openWithTables(new ManualClock(), '', SETTINGS));
  await run(
    'create database e',
    'create view whole as select * from m',
    'create view one as select count(*) as n from a',
    'create view e.far as select n from one',
    'create table hourly as select count(*) from b interval(1h)',
    'create view e.hours as select * from hourly',
    'create topic news as stable m',
    'create alert hot every 1m as select last(v) as v from whole',
  );
});
afterEach(() => server.close());

async function run(...texts: string[]): Promise<void> {
  for (const text of texts) await server.sql(text);
}

function outcome(text: string, user?: string): Promise<string> {
  return server.sql(text, user).then(() => 'accepted', errorMessageOf);
}

async function namesWith(effect: string, drop: string): Promise<string[]> {
  const rows = await server.sql(`explain ${drop}`);
  return rows.filter((row) => row[0] === effect).map((row) => String(row[2]));
}

test.for<[string, string[], string[]]>([
  ['drop table a', ['d.one', 'e.far'], []],
  ['drop table if exists nosuch, a, b', ['d.hourly', 'd.one', 'e.far'], []],
  ['drop stable m', ['d.hourly', 'news', 'hot', 'd.whole', 'd.one', 'e.far'], []],
  ['drop table hourly', ['e.hours'], ['d.hourly']],
  ['drop view whole', ['hot'], []],
  ['drop view one', ['e.far'], []],
  ['drop view if exists nosuch', [], []],
  ['drop database if exists nosuch', [], []],
  ['drop database d', ['e.far', 'e.hours'], ['d.hourly', 'news', 'hot', 'd.whole', 'd.one']],
])('%s', async ([drop, broken, dropped]) => {
  expect(await namesWith('broken', drop)).toEqual(broken);
  expect(await namesWith('dropped', drop)).toEqual(dropped);
  await run(drop);
  for (const row of await server.sql('show statements')) {
    const name = String(row[1]);
    expect(dropped).not.toContain(name);
    if (row[0] !== 'view') continue;
    const fails = (await outcome(`select * from ${name}`)) !== 'accepted';
    expect(fails, name).toBe(broken.includes(name));
  }
});

test('a rollup blocks the drop, and a pipe with deletes copies it', async () => {
  await run(
    'create tsma minutes on m function(avg(v)) interval(1m)',
    'create pipe mirror from stable m to centre with deletes',
    'create pipe archive from database d to centre',
  );
  expect(await namesWith('blocks', 'drop stable m')).toEqual(['d.minutes']);
  expect(await outcome('drop stable m')).toContain('drop tsma d.minutes');
  expect(await namesWith('blocks', 'drop table a')).toEqual([]);
  expect(await namesWith('copies', 'drop table a')).toEqual(['mirror']);
  expect(await namesWith('copies', 'drop table hourly')).toEqual([]);
  expect(await namesWith('copies', 'drop database d')).toEqual([]);
});

test('it has the rights and errors of the drop, and hides what the user may not list', async () => {
  await run("create user ann pass 'x'", 'revoke all on *.* from ann', 'grant all on d.* to ann');
  expect(await server.sql('explain drop table a', 'ann')).toEqual([
    ['broken', 'view', 'd.one', 'root'],
    ['broken', '', '', 'root'],
  ]);
  for (const object of ['view e.far', 'database d', 'user ann', 'table x', 'table one', 'view a']) {
    const refusal = await outcome(`drop ${object}`, 'ann');
    expect(refusal).not.toBe('accepted');
    expect(await outcome(`explain drop ${object}`, 'ann')).toBe(refusal);
  }
  await server.sql('create alert hers every 1m as select last(v) as v from a', 'ann');
  expect(await namesWith('broken', 'drop user ann')).toEqual(['hers']);
  expect(await outcome('explain drop topic news')).toContain(
    'table, stable, view, database or user',
  );
});
