/** Aim: while dnodes of an older build are in the cluster nothing is written that they cannot read; afterwards none of them comes back. */
import { expect, test } from 'vitest';
import { toldVersion } from '../sdb/known-kinds.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import type { FakeDnode } from '../testing/fake-cluster.ts';

const NEW = toldVersion('2.1.2.0');
const BEFORE_FORMAT_2 = toldVersion('2.1.2.0', 34);

/** The feature level in the response to a dnode's report, or why there is no such response. */
async function levelFor(harness: ClusterHarness, dnode: FakeDnode): Promise<number | string> {
  const answer = await harness.mnode.onStatus(harness.cluster.reportOf(dnode));
  return answer.kind === 'welcome' ? (answer.featureLevel ?? 0) : answer.detail;
}

test('a new kind of record waits for the last dnode, and then keeps older builds out', async () => {
  const harness = await ClusterHarness.open();
  harness.first.version = NEW;
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = '2.1.2.0'));
  await harness.sql("create user u pass 'x'");
  const grant = 'grant read on *.* to u';
  expect(await harness.answer(grant)).toMatchObject({ code: 256 });
  await harness.sql('alter user u privilege read');
  second.version = NEW;
  await harness.run(2);
  await harness.sql(grant);
  second.version = '2.1.2.0';
  await harness.run(2);
  expect((await harness.sql('show dnodes'))[1]).toContain('version not match');
  expect(await harness.answer('revoke read on *.* from u')).toMatchObject({ status: 'succ' });
});

test('a new master waits for all reports first', async () => {
  const harness = await ClusterHarness.open();
  harness.first.version = BEFORE_FORMAT_2;
  await harness.join('h2:6030', (dnode) => (dnode.version = BEFORE_FORMAT_2));
  await harness.sql("create user u pass 'x'");
  await harness.restartMnode();
  expect(await harness.answer('grant read on *.* to u')).toMatchObject({ code: 828 });
  await harness.run(2);
  await harness.sql('grant read on *.* to u');
});

test('JSON and VARBINARY wait for the last dnode', async () => {
  const harness = await ClusterHarness.open();
  harness.first.version = NEW;
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = '2.1.2.0+31'));
  await harness.sql('create database d');
  await harness.sql('create table d.s (ts timestamp, v int) tags (t int)');
  const statements = [
    'alter table d.s add column raw varbinary(4)',
    'create table d.j (ts timestamp, v int) tags (t json)',
  ];
  for (const sql of statements) expect(await harness.answer(sql)).toMatchObject({ code: 256 });
  second.version = NEW;
  await harness.run(2);
  for (const sql of statements) await harness.sql(sql);
  await harness.restartMnode();
  expect((await harness.sql('describe d.j'))[2]).toEqual(['t', 'JSON', 4095, 'TAG']);
});

test('segment format 2 waits until every dnode is upgraded and online', async () => {
  const harness = await ClusterHarness.open();
  const { first } = harness;
  const second = await harness.join('h2:6030', (dnode) => (dnode.version = BEFORE_FORMAT_2));
  const third = await harness.join('h3:6030', (dnode) => (dnode.version = NEW));
  first.version = NEW;
  await harness.run(2);
  expect(await levelFor(harness, first)).toBe(0);
  // An offline dnode may come back with the old build, also after the mnode has restarted.
  third.isUp = false;
  await harness.run(5);
  second.version = NEW;
  expect(await levelFor(harness, second)).toBe(0);
  await harness.restartMnode();
  await harness.run(5);
  expect(await levelFor(harness, first)).toBe(0);
  third.isUp = true;
  expect(await Promise.all([third, first].map((one) => levelFor(harness, one)))).toEqual([35, 35]);
});

test('segment format 2 stays enabled after a crash and a checkpoint, and keeps older builds out', async () => {
  const harness = await ClusterHarness.open();
  const { first } = harness;
  await harness.sql("create dnode 'never-started:6030'");
  first.version = NEW;
  expect(await levelFor(harness, first)).toBe(35);
  const old = await harness.join('h2:6030', (dnode) => (dnode.version = BEFORE_FORMAT_2));
  for (const isClean of [false, true]) {
    if (isClean) await harness.mnode.close();
    await harness.restartMnode();
    expect(await levelFor(harness, old)).toContain('no maxFeatureLevel below 35');
    expect(await levelFor(harness, first)).toBe(35);
  }
});
