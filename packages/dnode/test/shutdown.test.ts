import { startCluster } from '@tdnode/testcluster';
import { objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const SESSION = { user: 'root', db: 'd', timezone: 'UTC', dialect: 2 } as const;

test('an mnode leader that is cut off stops, although its last change cannot be committed', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  const [leader, ...others] = cluster.dnodes;
  await until(async () => {
    const roles = (await objectsOf(leader, 'show mnodes')).map(({ role }) => role);
    expect(roles).toEqual(['master', 'slave', 'slave']);
  });
  await sql(leader, 'create database d replica 3');
  await sql(leader, 'create table d.first (ts timestamp, v int)');

  for (const other of others) cluster.cut(leader, other);
  // Not over REST, whose running requests a shutdown would wait for first.
  const change = leader.core.dnode.mnode.execute('create table t (ts timestamp, v int)', SESSION);
  const outcome = change.then(
    () => 'done',
    () => 'failed',
  );
  await until(() => !leader.core.dnode.health().peers.some(({ isReachable }) => isReachable));
  await leader.stop();
  expect(await outcome).toBe('failed');
});
