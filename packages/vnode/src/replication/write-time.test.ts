/** The WAL's write time must not go back when a replica that got a snapshot leads with a slower clock. */
import { seededRandom, type VgId } from '@tdnode/common';
import { readRecordHeader } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { createMeters, metersConfig } from '../fixtures/meters.ts';

const VG = 2 as VgId;
const WAL = '/data/vnode/vnode2/wal';
const SEGMENT_HEADER_BYTES = 32;

test("a leader that has only a snapshot continues from the snapshot's write time", async () => {
  const cluster = new TestCluster();
  const replicas = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = { ...metersConfig({ replica: 3 }), replicas };
  for (const id of [1, 2, 3]) await cluster.wait((await cluster.start(id)).client.create(config));
  const leader = await cluster.leader(VG);
  await cluster.advance(500);
  cluster.kill(3);
  await cluster.advance(3000);
  const writtenAt = cluster.clock.now();
  await cluster.wait(leader.client.vnodes.write(VG, 'change', createMeters([7])));
  await cluster.advance(4000);
  await cluster.wait(leader.client.flush(VG));
  cluster.clock.jump(-60_000);
  await cluster.start(3);
  await cluster.advance(3000);
  cluster.cutPower(3, seededRandom(1));
  await cluster.start(3);
  await cluster.advance(3000);
  await cluster.wait(leader.client.changeMembers(VG, { kind: 'transfer', replicaId: 3 }));
  await cluster.advance(1000);
  const { id, fs } = await cluster.leader(VG);
  expect(id).toBe(3);
  const first = readRecordHeader(fs.readFile(`${WAL}/${fs.list(WAL)[0]}`), SEGMENT_HEADER_BYTES);
  expect(first).toMatchObject({ type: 0xf0, time: writtenAt });
});
