/** A rename is refused exactly if a stored statement depends on the name. */
import { Cable } from '@tdnode/testcluster';
import { afterAll, expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

/** Nothing answers there. */
const nowhere = await Cable.open();
afterAll(() => nowhere.close());
const REMOTES = {
  mqttBroker: `hall mqtt://127.0.0.1:${nowhere.port}`,
  pipeTarget: `centre http://127.0.0.1:${nowhere.port} token=unused`,
};

async function open(statement: string) {
  const site = await openSite('', REMOTES);
  await site.run(
    'alter user root dialect 3',
    'create database e',
    'create database f',
    'create table n (ts timestamp, v int)',
    'create stable k (ts timestamp, v int) tags (g int)',
    'create stable e.m (ts timestamp, v int) tags (g int)',
    `create ${statement}`,
  );
  return site;
}

test.each<[string, Record<string, string>, string[]]>([
  ['topic t as stable m', { m: 'reads d.m' }, ['a', 'n', 'e.m']],
  ['topic t as select * from a', { a: 'reads d.a' }, ['b', 'n']],
  [
    "alert w every 1m as select max(v) from m where tbname = 'a'",
    { a: 'compares tbname with the name of d.a' },
    ['b'],
  ],
  ["alert w every 1m as select max(v) from m where s = 'a'", { m: 'reads d.m' }, ['a']],
  [
    'table r as select sum(v) from m partition by tbname interval(1m)',
    { r: 'writes d.r', a: 'names a result table after d.a' },
    ['n', 'k'],
  ],
  ['table r as select sum(v) from m interval(1m)', { r: 'writes d.r' }, ['a']],
  ['view w as select * from m', {}, ['a', 'm']],
  ["source s from hall topic 'a/{b}' into m", { m: 'writes d.m' }, ['a', 'k', 'n', 'e.m']],
  [
    "source s from hall topic 'a/{b}' into m table `{b}`",
    { a: 'writes d.a', m: 'writes d.m' },
    ['k'],
  ],
  ["source s from hall topic 'a/{b}' into `m{b}`", { m: 'writes d.m' }, ['k']],
  ["source s from hall topic 'a/{b}' into `{b}k`", { k: 'writes d.k' }, ['m']],
  [
    'pipe p from stable m to centre',
    { m: 'copies d.m', a: 'has not reached a target that follows renames' },
    ['k', 'n', 'e.m'],
  ],
  ['pipe p from database d to centre', { n: 'has not reached a target' }, ['e.m']],
])('create %s', async (statement, refused, allowed) => {
  const { refusal } = await open(statement);
  const rename = (name: string) => refusal(`alter table ${name} rename to ${name}_new`);
  for (const [name, reason] of Object.entries(refused))
    expect(await rename(name), name).toContain(reason);
  for (const name of allowed) expect(await rename(name), name).toBe('accepted');
});

test.each([
  ['alert w every 1m as select max(v) from e.m', ['e']],
  ['table r as select sum(v) from e.m interval(1m)', ['d', 'e']],
  ['topic t as stable m', ['d']],
  ['view w as select * from e.m', []],
])('create %s protects the names of the databases %j', async (statement, names: string[]) => {
  const { refusal } = await open(statement);
  for (const db of ['f', 'e', 'd'])
    expect(await refusal(`alter database ${db} rename to ${db}_new`)).toContain(
      names.includes(db) ? `uses database ${db}` : 'accepted',
    );
});
