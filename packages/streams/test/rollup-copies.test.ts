/** Rollups in drops and backups, through a dnode that is not the mnode leader. */
import { startCluster, waitForLog } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { createRollups, expectRollupsGoOn } from './outliving-rollups.ts';

const DELAYS = { maxFirstStreamCompDelay: 1000, retryStreamCompDelay: 200 };

test('a copy of a database has the states of its expired rows', async () => {
  const folder = temporaryFolder('rollups');
  const cluster = await startCluster({ settings: { ...DELAYS, backupTarget: `file://${folder}` } });
  const dnode = await cluster.join();
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await sql(dnode, text);
  };
  await createRollups(dnode);
  await run('backup database d');
  await waitForLog(dnode, 'alter tsma hourly keep 300');
  expect(String(await sql(dnode, 'restore stable m as part.m'))).toContain(
    'the states of rollup hourly are left out',
  );
  await run('drop database d', 'undrop database d as undropped', 'restore database d as restored');
  await expectRollupsGoOn(dnode, ['undropped', 'restored']);
});
