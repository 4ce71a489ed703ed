import { startCluster } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('undoing one drop tables leaves the tables of another dropped', async () => {
  const { first } = await startCluster({ settings: { sqlDialect: 3 } });
  await sql(first, 'create database d vgroups 2');
  await sql(first, 'create stable d.m (ts timestamp, v int) tags (g int)');
  for (let g = 0; g < 4; g++)
    await sql(first, `insert into d.t${g} using d.m tags (${g}) values (now, 1)`);
  await sql(first, 'drop tables from d.m where g = 1');
  await sql(first, 'drop tables from d.m where g = 2');
  const changes = await objectsOf(first, 'show dropped');
  const second = changes.find((change) => String(change['sql']).endsWith('g = 2'))!;
  await sql(first, `undo ${String(second['id'])}`);
  expect(await sql(first, 'select distinct g from d.m order by g')).toEqual([[0], [2], [3]]);
});
