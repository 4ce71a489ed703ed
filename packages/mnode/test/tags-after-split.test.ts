import { startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const TAGS = [0, 1, 2, 3, 4, 5];

test('right after a split, a tag that was set earlier still finds its table', async () => {
  const cluster = await startCluster({ settings: { sqlDialect: 3, balance: 0, splitGrace: 1 } });
  const run = (text: string) => sql(cluster.first, text);
  await run('create database d vgroups 2');
  await run('create stable d.m (ts timestamp, v int) tags (g int)');
  for (const g of TAGS) await run(`insert into d.t${g} using d.m tags (${g}) values (now, ${g})`);
  // The sets of tag values are built meanwhile.
  await cluster.advance(5000);
  for (const g of TAGS) await run(`alter table d.t${g} set tag g = ${g + 100}`);
  await run('split vgroup 2');
  for (const g of TAGS) expect(await run(`select v from d.m where g = ${g + 100}`)).toEqual([[g]]);
});
