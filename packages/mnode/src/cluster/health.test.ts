/** How the mnode shows and treats a dnode with a faulty disk. */
import { ErrorCode } from '@tdnode/common';
import type { DiskReport } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';

const FAULTS = ['full', 'failed', 'stalled'] as const;

function disk(state: DiskReport['state']): DiskReport {
  return { folder: '/d', state, reason: 'why', totalBytes: 9, freeBytes: 5, errors: 2, probeMs: 3 };
}

test.for(FAULTS)('a %s disk shows until it is ok again', async (state) => {
  const harness = await ClusterHarness.open();
  const sick = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  sick.disks = [disk(state)];
  await harness.run(5);
  expect(await harness.sql('show cluster alive')).toEqual([[2]]);
  expect(await harness.sql('show cluster disks')).toEqual([[2, '/d', state, 9, 5, 2, 3, 'why']]);
  expect((await harness.sql('show dnodes'))[1]).toEqual(
    expect.arrayContaining(['degraded', `disk ${state}`]),
  );
  const [, , , onlines] = (await harness.sql('show d.vgroups'))[0]!;
  expect(onlines).toBe(2);
  expect((await harness.sql('show cluster vnodes')).map((row) => row.at(-2))).toEqual([1, 1, 1]);

  sick.disks = [disk('ok')];
  await harness.run(5);
  expect(await harness.sql('show cluster alive')).toEqual([[1]]);
  sick.isUp = false;
  await harness.run(5);
  expect((await harness.sql('show cluster disks'))[0]).toContain('unknown');
});

test.for(FAULTS)('a dnode gets no vnodes while its only disk is %s', async (state) => {
  const harness = await ClusterHarness.open(1, oneTableEach);
  const sick = await harness.join('h2:6030', (dnode) => (dnode.disks = [disk(state)]));
  await harness.fill('d', 4);
  await harness.run(10);
  expect(harness.copies()).toEqual({ 1: 4, 2: 0 });
  await harness.sql('create database e replica 2');
  expect(await harness.responseTo('create table e.t (ts timestamp, v int)')).toMatchObject({
    code: state === 'full' ? ErrorCode.VND_NO_DISKSPACE : ErrorCode.MND_NO_ENOUGH_DNODES,
  });

  sick.disks = [disk(state), disk('ok')];
  await harness.run(10);
  expect(harness.copies()[2]).toBeGreaterThan(0);
});

test('a stalled disk purges nothing, unlike a lack of space', async () => {
  const harness = await ClusterHarness.open(1, { dropGraceMs: 3_600_000 });
  await harness.fill('d', 2);
  await harness.sql('drop table d.t0');
  harness.first.disks = [disk('stalled')];
  await harness.run(10);
  expect(await harness.sql('show dropped')).toHaveLength(1);
  harness.first.load = { ...harness.first.load, disk: 100 };
  await harness.run(10);
  expect(await harness.sql('show dropped')).toEqual([]);
});
