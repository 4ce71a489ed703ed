/**
 * A leader is paused (SIGSTOP, like a suspended virtual machine) until the others replace it, and
 * resumes while clients still write to it. Every write that it acknowledges afterwards must
 * survive, even at quorum 1.
 */
import { pause, until, sql, expectEqualReplicas } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

const ROUNDS = 3;
/**
 * Writes sent to the leader as it resumes. They span more time than the others need to reconnect to
 * it.
 */
const WRITES = 20;
const WRITE_EVERY_MS = 25;
/** Long enough for the others to drop their connections to the leader. */
const PAUSE_MS = 3000;
const BEGIN = Date.UTC(2026, 0, 1);

const cluster = new TestCluster({ maxVgroupsPerDb: 1 });
beforeAll(async () => {
  for (let i = 0; i < 3; i++) await cluster.join();
  await sql(cluster.first, 'create database p replica 3 quorum 1');
  await sql(cluster.first, 'create table p.t (ts timestamp, v int)');
});
afterAll(() => cluster.dispose());

/** `show vgroups` has id and role of each replica from the fifth column on. */
async function leader(): Promise<Taosd | undefined> {
  const [vgroup = []] = await sql(cluster.first, 'show p.vgroups');
  if (vgroup[3] !== 3) return undefined;
  return cluster.dnodes[Number(vgroup[vgroup.indexOf('master') - 1]) - 1];
}

test('writes that a leader acknowledges after a pause survive', async () => {
  const acknowledged: number[] = [];
  let next = 0;
  const insert = async (dnode: Taosd): Promise<boolean> => {
    const v = next++;
    const answer = await dnode
      .sql(`insert into p.t values (${BEGIN + v}, ${v})`)
      .catch(() => undefined);
    if (answer?.status !== 'succ') return false;
    acknowledged.push(v);
    return true;
  };
  for (let round = 0; round < ROUNDS; round++) {
    let paused: Taosd | undefined;
    await until(async () => (paused = await leader()) !== undefined);
    const other = cluster.dnodes.find((dnode) => dnode !== paused)!;
    await sql(paused!, 'select last(v) from p.t'); // opens the connection that the writes below take
    process.kill(paused!.pid, 'SIGSTOP');
    try {
      await until(() => insert(other));
      await pause(PAUSE_MS);
    } finally {
      process.kill(paused!.pid, 'SIGCONT');
    }
    const writes: Promise<boolean>[] = [];
    for (let i = 0; i < WRITES; i++) {
      writes.push(insert(paused!));
      await pause(WRITE_EVERY_MS);
    }
    await Promise.all(writes);
  }
  await until(async () => (await leader()) !== undefined);
  const there = new Set((await sql(cluster.first, 'select v from p.t')).map(([v]) => Number(v)));
  expect(acknowledged.filter((v) => !there.has(v))).toEqual([]);
  await expectEqualReplicas(cluster.first, 'p');
});
