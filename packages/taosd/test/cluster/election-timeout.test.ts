/**
 * Real processes with a long `electionTimeout`: a paused leader keeps its vgroups, and a dead one
 * still loses them.
 */
import { pause, until, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

/** The gauge lines of a dnode's vnodes that match a pattern. */
async function gauges(dnode: Taosd, pattern: RegExp): Promise<string[]> {
  const page = await (await fetch(`${dnode.rest}/metrics`)).text();
  return page.split('\n').filter((line) => pattern.test(line));
}

test('a pause of three default timeouts causes no election of vnodes or mnodes; a kill does', async () => {
  const cluster = new TestCluster({ electionTimeout: 10_000, adjustMaster: 0, balance: 0 });
  onTestFinished(() => cluster.dispose());
  const [first, second] = [await cluster.join(), await cluster.join(), await cluster.join()];
  await sql(first, 'create database d replica 3 quorum 2');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'insert into d.t values (now - 1m, 1)');
  const mnodeRoles = async (): Promise<unknown[]> =>
    (await sql(second, 'show mnodes')).map((row) => row[2]);
  await until(async () => (await mnodeRoles()).join() === 'master,slave,slave');
  const roles = (): Promise<string[][]> =>
    Promise.all(cluster.dnodes.map((dnode) => gauges(dnode, /^tdnode_vnode_(role|term)\{/)));
  await until(
    async () => (await roles()).flat().filter((line) => line.includes('slave')).length === 2,
  );
  const before = await roles();
  const leader = cluster.dnodes[before.findIndex((lines) => lines.join().includes('master'))]!;

  for (const dnode of new Set([leader, first])) {
    process.kill(dnode.pid, 'SIGSTOP');
    await pause(3000);
    process.kill(dnode.pid, 'SIGCONT');
  }
  await sql(second, 'insert into d.t values (now - 30s, 2)');
  expect(await roles()).toEqual(before);
  expect((await mnodeRoles())[0]).toBe('master');

  await leader.stop('SIGKILL');
  const survivor = cluster.dnodes.find((dnode) => dnode !== leader)!;
  await until(async () => (await survivor.sql('select count(*) from d.t')).data?.[0]?.[0] === 2);
  await sql(survivor, 'insert into d.t values (now, 3)');
});
