/** While an older dnode may be in the cluster, nothing is written that it cannot read. Afterwards none is admitted. */
import { BUILD_LEVEL, Level, versionWithLevel } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import type { FakeDnode } from '../testing/fake-cluster.ts';

const NEW = versionWithLevel('2.1.2.0');
const OLD = '2.1.2.0+35';

/** The feature level in the response to a dnode's report, or why there is no such response. */
async function levelFor(harness: ClusterHarness, dnode: FakeDnode): Promise<number | string> {
  const answer = await harness.mnode.onStatus(harness.cluster.reportOf(dnode));
  return answer.kind === 'welcome' ? (answer.featureLevel ?? 0) : answer.detail;
}

test('the level rises when every dnode is upgraded and online', async () => {
  const harness = await ClusterHarness.open();
  const { first } = harness;
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = OLD));
  const third = await harness.join('h3:6030', (dnode) => (dnode.version = NEW));
  first.version = NEW;
  await harness.run(2);
  expect(await levelFor(harness, first)).toBe(Level.base);
  // An offline dnode may come back with the old build, also after the mnode has restarted.
  third.isUp = false;
  await harness.run(5);
  second.version = NEW;
  expect(await levelFor(harness, second)).toBe(Level.base);
  await harness.restartMnode();
  await harness.run(5);
  expect(await levelFor(harness, first)).toBe(Level.base);
  third.isUp = true;
  expect(await Promise.all([third, first].map((one) => levelFor(harness, one)))).toEqual([
    BUILD_LEVEL,
    BUILD_LEVEL,
  ]);
});

test('a cluster of three releases rises to the level of its oldest dnode at each step', async () => {
  const harness = await ClusterHarness.open();
  const { first } = harness;
  const previous = versionWithLevel('2.1.2.0', BUILD_LEVEL - 1);
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = previous));
  const third = await harness.join('h3:6030', (dnode) => (dnode.version = OLD));
  first.version = NEW;
  await harness.run(2);
  expect(await levelFor(harness, first)).toBe(Level.base);
  third.version = NEW;
  expect(await levelFor(harness, third)).toBe(BUILD_LEVEL - 1);

  // An offline dnode neither lowers nor raises the level.
  second.isUp = false;
  await harness.restartMnode();
  await harness.run(5);
  expect(await levelFor(harness, first)).toBe(BUILD_LEVEL - 1);
  second.isUp = true;
  second.version = OLD;
  expect(await levelFor(harness, second)).toContain(`enabled feature level ${BUILD_LEVEL - 1}`);
  second.version = previous;
  expect(await levelFor(harness, second)).toBe(BUILD_LEVEL - 1);
  second.version = NEW;
  expect(await levelFor(harness, second)).toBe(BUILD_LEVEL);
});

test('the level survives a crash and a checkpoint, and keeps older builds out', async () => {
  const harness = await ClusterHarness.open();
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

test('a dnode of release 0.2.0 that reports level 34 is treated as having the base level', async () => {
  const harness = await ClusterHarness.open();
  const old = await harness.join('h2:6030', (dnode) => (dnode.version = '2.1.2.0+34'));
  harness.first.version = NEW;
  await harness.run(2);
  expect(await levelFor(harness, old)).toBe(Level.base);
  await harness.sql("create user u pass 'x'");
  expect(await harness.responseTo('grant read on *.* to u')).toMatchObject({ status: 'succ' });
});

test.each([34, 35])('maxFeatureLevel %d reports the base level', (maxLevel) => {
  expect(versionWithLevel('2.1.2.0', maxLevel)).toBe(OLD);
});
