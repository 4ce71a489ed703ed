/** `ins_stable_cardinality` and `ins_tag_cardinality`. */
import { expect, test } from 'vitest';
import { openService, sendMeters } from './customers.ts';
import { Login, createUser } from './login.ts';

const SUPERTABLES =
  'select stable_name, ntables from information_schema.ins_stable_cardinality order by ntables desc';
const TAGS =
  'select stable_name, tag_name, distinct_values from information_schema.ins_tag_cardinality order by 3 desc, 1, 2';

test('they count tables and tag values over all vgroups, as far as a user may read them', async () => {
  const { dnode, root, north, south } = await openService();
  await sendMeters(north, 5);
  await sendMeters(south, 4, { from: 3 });
  await root.run(
    'create table `Other one` (ts timestamp, v int) tags (`A b` double)',
    'create table empty (ts timestamp, v int) tags (t int)',
    'create table a using `Other one` tags (1.5) b using `Other one` tags (null)',
    "create table gone using m tags ('west', 'w')",
    'drop table gone',
  );
  expect(await root.run(SUPERTABLES)).toEqual([
    ['m', 9],
    ['Other one', 2],
    ['empty', 0],
  ]);
  const all = [
    ['m', 'meter', 7],
    ['m', 'customer', 2],
    ['Other one', 'A b', 1],
    ['empty', 't', 0],
  ];
  expect(await root.run(TAGS)).toEqual(all);
  expect(await south.run(SUPERTABLES)).toEqual([['m', 4]]);
  expect(await south.run(TAGS)).toEqual([
    ['m', 'meter', 4],
    ['m', 'customer', 1],
  ]);
  const reader = await createUser(dnode, 'reader', 'read on d.*');
  expect(await reader.run(TAGS)).toEqual(all);
  const writer = await createUser(dnode, 'writer', 'write on d.*');
  expect((await writer.run(TAGS)).filter(([, , values]) => values !== null)).toEqual([]);
});

test('a condition on the supertable, or a query without the counts, reads no tags of others', async () => {
  const { cluster, root, north } = await openService({ dnodes: 2 });
  await sendMeters(north, 5);
  await root.run('create database e', 'create table e.s (ts timestamp, v int) tags (t int)');
  // With a dnode down, no select of `m` can succeed.
  await cluster.dnodes[1]!.kill();
  const first = new Login(cluster.first, 'root');
  const from = 'from information_schema.ins_tag_cardinality';
  expect(await first.run(`select count(tag_name) ${from} where db_name = 'd'`)).toEqual([[2]]);
  expect(await first.run(`select distinct_values ${from} where stable_name = 's'`)).toEqual([[0]]);
});
