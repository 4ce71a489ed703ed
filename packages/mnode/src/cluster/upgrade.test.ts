/** While an older dnode may be in the cluster, nothing is written that it cannot read. Afterwards none is admitted. */
import { BUILD_LEVEL, OLDEST_LEVEL, versionWithLevel } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import type { FakeDnode } from '../testing/fake-cluster.ts';

const NEW = versionWithLevel('2.1.2.0');
const OLD = versionWithLevel('2.1.2.0', OLDEST_LEVEL);

/** The feature level in the response to a dnode's report, or why there is no such response. */
async function levelFor(harness: ClusterHarness, dnode: FakeDnode): Promise<number | string> {
  const answer = await harness.mnode.onStatus(harness.cluster.reportOf(dnode));
  return answer.kind === 'welcome' ? (answer.featureLevel ?? 0) : answer.detail;
}

test('the level rises when every dnode is upgraded and online', async () => {
  const harness = await ClusterHarness.open(1, {}, OLD);
  const { first } = harness;
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = OLD));
  const third = await harness.join('h3:6030', (dnode) => (dnode.version = NEW));
  first.version = NEW;
  await harness.run(2);
  expect(await levelFor(harness, first)).toBe(OLDEST_LEVEL);
  // An offline dnode may come back with the old build, also after the mnode has restarted.
  third.isUp = false;
  await harness.run(5);
  second.version = NEW;
  expect(await levelFor(harness, second)).toBe(OLDEST_LEVEL);
  await harness.restartMnode();
  await harness.run(5);
  expect(await levelFor(harness, first)).toBe(OLDEST_LEVEL);
  third.isUp = true;
  expect(await Promise.all([third, first].map((one) => levelFor(harness, one)))).toEqual([
    BUILD_LEVEL,
    BUILD_LEVEL,
  ]);
});

test('the level survives a crash and a checkpoint, and keeps older builds out', async () => {
  const harness = await ClusterHarness.open(1, {}, OLD);
  const { first } = harness;
  await harness.sql("create dnode 'never-started:6030'");
  first.version = NEW;
  expect(await levelFor(harness, first)).toBe(BUILD_LEVEL);
  const old = await harness.join('h2:6030', (dnode) => (dnode.version = OLD));
  for (const isClean of [false, true]) {
    if (isClean) await harness.mnode.close();
    await harness.restartMnode();
    expect(await levelFor(harness, old)).toContain(`no maxFeatureLevel below ${BUILD_LEVEL}`);
    expect(await levelFor(harness, first)).toBe(BUILD_LEVEL);
  }
});

test.each(['2.1.2.0+35', '2.1.2.0+39', '2.1.2.0'])(
  'a new cluster refuses a dnode of %s',
  async (version) => {
    const harness = await ClusterHarness.open(1, {}, OLD);
    const old = await harness.join('h2:6030', (dnode) => (dnode.version = version));
    expect(await levelFor(harness, old)).toContain(`enabled feature level ${OLDEST_LEVEL}`);
    expect(await levelFor(harness, harness.first)).toBe(OLDEST_LEVEL);
  },
);
