/** Which changes are listed, and who may end them. */
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { DELETED, GRACE_MS, SampleCatalog } from '../testing/sample-catalog.ts';

test('each change gets a higher id, the time, and 1,000 characters of its text', async () => {
  const catalog = await SampleCatalog.open();
  const first = await catalog.begin();
  const id = await catalog.begin(DELETED, 'a1', ` ${'😀'.repeat(600)}${'x'.repeat(600)}`);
  expect(id).toBeGreaterThan(first);
  expect((await catalog.mnode.feed.findUndoable({ id })).undoable).toMatchObject({
    madeAt: catalog.harness.clock.now(),
    sql: '😀'.repeat(600) + 'x'.repeat(400),
  });
});

test('nothing is listed below the feature level', async () => {
  const harness = await ClusterHarness.open(1, { dropGraceMs: GRACE_MS });
  await harness.fill('d', 1);
  const result = await harness.mnode.feed.beginUndoable({ db: 'd', vgIds: [2] });
  expect(result).toEqual({ kind: 'refused', reason: 'the cluster is not upgraded yet' });
});

test('a full disk refuses only the changes of its own vgroups', async () => {
  const catalog = await SampleCatalog.open();
  const { harness } = catalog;
  const { version } = harness.first;
  const load = { ...harness.first.load, disk: 100 };
  await harness.join('h2:6030', (dnode) => void Object.assign(dnode, { version, load }));
  const id = await catalog.begin();
  expect(await catalog.changeIds()).toEqual([id]);
  harness.first.load = load;
  await harness.report(harness.first);
  await expect(catalog.begin()).rejects.toThrow('the disk of dnode 1 is full');
});

test.each([
  ['write on d.*', 'done'],
  ['read on d.*; insert on d.*', 'refused'],
  ['all on d.s', 'refused'],
  ['all on e.*', 'refused'],
])('with "%s", an undo or a purge is %s', async (grants, outcome) => {
  const catalog = await SampleCatalog.open(grants);
  const drop = await catalog.change('alter table s drop column v');
  const deletion = await catalog.begin();
  expect(await catalog.attempt(`undo ${drop}`)).toBe(outcome);
  expect(await catalog.attempt(`purge change ${deletion}`)).toBe(outcome);
  expect(await catalog.changeIds()).toEqual(outcome === 'done' ? [] : [drop, deletion]);
});

test('a change is not found while its database is dropped', async () => {
  const catalog = await SampleCatalog.open();
  const id = await catalog.begin();
  await catalog.run('drop database d');
  await expect(catalog.mnode.feed.findUndoable({ id })).rejects.toThrow('no such change');
});
