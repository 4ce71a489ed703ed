/** Views in drops and backups, through a dnode that is not the mnode leader. */
import { startCluster } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { createViews, expectOwnViews } from './nested-views.ts';

test('a copy of a database has views that read the copy', async () => {
  const folder = temporaryFolder('views');
  const cluster = await startCluster({ settings: { backupTarget: `file://${folder}` } });
  const dnode = await cluster.join();
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await sql(dnode, text);
  };
  await createViews(dnode);
  await run('backup database d');
  const views = await sql(dnode, 'show d.views');
  await run('drop database d', 'undrop database d as undropped', 'restore database d as restored');
  expect(await sql(dnode, 'show alerts')).toEqual([]);
  await run('restore database d');
  expect(await sql(dnode, 'show alerts')).toHaveLength(1);
  expect(await sql(dnode, 'show d.views')).toEqual(views);
  await expectOwnViews(dnode, ['d', 'undropped', 'restored']);
});
