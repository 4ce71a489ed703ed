/** A vnode returns to a state from before its split, as when a follower that has missed it takes over. */
import { copyFiles, putVnodeBack, startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('a select waits until the vnode has the split again, and returns no table twice', async () => {
  // An mnode that had restarted too would compare its vgroups before it served a select.
  const cluster = await startCluster({ dnodes: 0, settings: { numOfMnodes: 1 } });
  await cluster.join({ role: 1 });
  const dnode = await cluster.join();
  await sql(dnode, 'create database d');
  await sql(dnode, 'create stable d.m (ts timestamp, v int) tags (g int)');
  for (const v of [1, 2])
    await sql(dnode, `insert into d.t${v} using d.m tags (1) values (now, ${v})`);
  await sql(dnode, 'flush database d');
  const beforeSplit = copyFiles(dnode.fs);
  await sql(dnode, 'split vgroup 2');
  await dnode.stop();
  putVnodeBack(dnode.fs, beforeSplit);
  await dnode.startServing();
  expect(await sql(dnode, 'select v from d.m order by v')).toEqual([[1], [2]]);
});
