/** A requested compaction on one replica, with drops, restarts and a full disk in between. */
import { silentLogger, type VgId } from '@tdnode/common';
import { encodeChanges, type FlushProgress } from '@tdnode/contracts';
import { FaultyFileSystem, ManualClock, MemoryFileSystem, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../test/test-cluster.ts';
import type { EngineClient } from './engine/engine-client.ts';
import { startLocalEngine } from './engine/local-engine.ts';
import { nodeScheduler } from './engine/port.ts';
import { createMeters, metersConfig, submitMeters } from './fixtures/meters.ts';

const VG = 2 as VgId;
const UIDS = [7, 8, 9];

async function poll(client: EngineClient, version: number): Promise<FlushProgress['kind']> {
  return (await client.vnodes.flush({ vgId: VG, dnodeId: 1, version, compacts: true })).kind;
}

/** Writes one row per table and returns the version. */
async function fill(client: EngineClient, now: number): Promise<number> {
  await client.vnodes.write(VG, 'change', createMeters(UIDS));
  const tables = UIDS.map((uid) => ({ uid, rows: [[now, uid] as const] }));
  return (await client.vnodes.write(VG, 'submit', submitMeters(tables))).version;
}

test('with replicas, a compaction does not wait for the regular flush of a later drop, and survives a restart', async () => {
  const cluster = new TestCluster();
  const replicas = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = { ...metersConfig({ replica: 3 }), replicas };
  for (const { dnodeId } of replicas)
    await cluster.wait((await cluster.start(dnodeId)).client.create(config));
  const leader = await cluster.leader(VG);
  const version = await cluster.wait(fill(leader.client, cluster.clock.now()));
  await cluster.advance(4000);
  for (const { dnodeId } of replicas) await cluster.wait(cluster.node(dnodeId).client.flush(VG));
  await cluster.wait(
    leader.client.vnodes.write(VG, 'change', encodeChanges([{ kind: 'dropTables', uids: [8] }])),
  );
  await cluster.advance(500);

  const follower = (leader.id % 3) + 1;
  expect(await cluster.wait(poll(cluster.node(follower).client, version))).toBe('compacting');
  cluster.kill(follower);
  const { client } = await cluster.start(follower);
  await cluster.advance(2000);
  for (const replica of [client, leader.client]) {
    expect(await cluster.wait(poll(replica, version))).toBe('compacting');
    await cluster.advance(4000);
    expect(await cluster.wait(poll(replica, version))).toBe('done');
    expect(await cluster.wait(replica.vnodes.stats({ vgId: VG }))).toMatchObject({ rows: 2 });
  }
  expect(await cluster.values(leader, VG)).toEqual([7, 9]);
});

test('a compaction that cannot write reports why', async () => {
  const memory = new MemoryFileSystem();
  memory.makeFolder('/data');
  const fs = new FaultyFileSystem(memory);
  const clock = new ManualClock();
  const client = await startLocalEngine({
    place: { fs, dataDir: '/data', keepDropped: false },
    clock,
    logger: silentLogger,
    scheduler: nodeScheduler,
    dnodeId: 1,
    runFragment: () => expect.unreachable(),
  });
  await client.create({ ...metersConfig(), replicas: [{ dnodeId: 1, endPoint: 'h1:6030' }] });
  const version = await fill(client, clock.now());
  await client.flush(VG);
  fs.fail({ operation: 'create', code: 'ENOSPC', times: 100 });
  await until(() =>
    expect(poll(client, version)).rejects.toMatchObject({
      detail: expect.stringContaining('ENOSPC'),
    }),
  );
  fs.heal();
  clock.advance(2000);
  await until(() => expect(poll(client, version)).resolves.toBe('done'));
  expect(await client.vnodes.stats({ vgId: VG })).toMatchObject({ rows: 3 });
  await client.close();
});
