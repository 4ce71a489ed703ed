/** A pipe to a target that has only version 1 of the calls, and so knows its copies by name. */
import { Level } from '@tdnode/contracts';
import { startCluster, startDnode } from '@tdnode/testcluster';
import { FastClock, refusal, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { T } from './meters.ts';
import { fails, pipeToken, targets } from './pipe-harness.ts';
import { beginOn } from './small-pipe.ts';

const clock = new FastClock();
const centre = (await startCluster({ level: Level.pipeIds - 1, clock })).first;
const target = `centre ${centre.rest} token=${await pipeToken(centre)}`;
const plant = await startDnode(targets(target), clock);
const begin = beginOn(plant, centre);

test('it gets tags, deletes and drops, and keeps its own rows and tables', async () => {
  const { here, there, settles, column, end } = await begin('d', 'with deletes');
  await there(`insert into own using m tags (9) values (${T}, 9, 9)`);
  await here(
    `insert into b using m tags (2) values (${T}, 3, 30)`,
    'alter table a set tag site = 5',
  );
  await settles('equal');
  expect(await column('v, site from m order by v')).toEqual([0, 5, 1, 5, 2, 5, 3, 2, 9, 9]);
  await here(`delete from a where ts = ${T}`, 'drop table b');
  await settles('equal');
  expect(await column('v from m order by v')).toEqual([0, 2, 9]);
  await end();
});

test('a repair sends missing rows, but neither deletes nor fetches any', async () => {
  const { there, repair, column, end } = await begin('e');
  for (const clause of ['with deletes', 'from target'])
    expect(await refusal(plant, `repair pipe e ${clause}`)).toContain('Target is too old');
  await there(`delete from a where ts = ${T}`);
  await repair();
  expect(await column('v from a')).toEqual([0, 1, 2]);
  await end();
});

test('it gets nothing if it treats duplicates differently', async () => {
  await sql(centre, 'create database f update 0');
  await sql(plant, 'create database f update 1');
  await sql(plant, 'create table f.n (ts timestamp, v int)');
  await sql(plant, 'create pipe f from database f to centre');
  await fails(plant, 'f', 'was created with update 1');
  expect(await sql(centre, 'show f.tables')).toEqual([]);
});
