import { expect, test, vi } from 'vitest';
import { findVgroup, type VgroupPlace } from '../cluster/view.ts';
import { commit, stateOf } from '../context.ts';
import { marksRecord } from '../delivery/marks.ts';
import { Age } from '../shortage/kept-items.ts';
import type { ClusterHarness } from '../testing/cluster-harness.ts';
import { SampleCatalog } from '../testing/sample-catalog.ts';

const sourceOf = ({ context }: ClusterHarness): VgroupPlace => findVgroup(stateOf(context), 2)!;

async function markSplit(harness: ClusterHarness, lastSplit: number): Promise<void> {
  await commit(harness.context, [
    marksRecord(sourceOf(harness), { lastSplit, hasMovedTables: true }),
  ]);
  await harness.run(2);
}

/** Lets a share of `splitGrace` pass, and returns whether the moved tables are still there. */
async function isKeptAfter(harness: ClusterHarness, share: number): Promise<boolean> {
  harness.clock.advance(share * harness.context.config.splitGraceMs);
  await harness.run(10);
  return sourceOf(harness).vgroup.marks.hasMovedTables;
}

test('the grace period counts from the last split, whichever mnode leads', async () => {
  const { harness } = await SampleCatalog.open();
  for (const split of [8, 9]) {
    await markSplit(harness, split);
    expect(await isKeptAfter(harness, 0.6)).toBe(true);
  }
  await harness.restartMnode();
  expect(await isKeptAfter(harness, 0)).toBe(true);
  expect(await isKeptAfter(harness, 0.6)).toBe(false);
});

test('moved tables stay while more parts may follow', async () => {
  const { harness } = await SampleCatalog.open();
  await harness.context.cluster.planner.splits.during(sourceOf(harness).db, async () => {
    await markSplit(harness, 8);
    expect(await isKeptAfter(harness, 2)).toBe(true);
  });
  expect(await isKeptAfter(harness, 0)).toBe(false);
});

test('a shortage ends the grace period early', async () => {
  const catalog = await SampleCatalog.open();
  await markSplit(catalog.harness, 8);
  vi.spyOn(catalog.harness.context.cluster.shortages, 'ofVgroup').mockReturnValue(Age.moved);
  const sent = await catalog.sentTo(2, () => catalog.harness.run(3));
  expect(sent).toEqual([{ kind: 'purgeMoved', upTo: 8 }]);
});

test.each([0, 2000])('with a dropGrace of %d ms, a dropped column is freed', async (graceMs) => {
  const catalog = await SampleCatalog.open('', graceMs);
  const flush = vi.spyOn(catalog.harness.cluster.vnodes, 'flush');
  await catalog.run('alter table s drop column w');
  await catalog.harness.run(6);
  expect(flush.mock.calls.flat()).toMatchObject(
    [2, 3].map((vgId) => ({ vgId, onlyGarbage: true })),
  );
  expect(sourceOf(catalog.harness).vgroup.marks.needsCompaction).toBe(false);
});
