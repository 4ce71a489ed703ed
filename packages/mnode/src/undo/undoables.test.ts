/** Which changes are listed, and who may end them. */
import { expect, test } from 'vitest';
import { DELETED, SampleCatalog } from '../testing/sample-catalog.ts';

const CHANGE = {
  db: 'd',
  table: { uid: 1, name: 's' },
  schemaUid: 1,
  user: 'root',
  sql: '',
  effect: DELETED,
};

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

test('a short disk refuses the changes that reach one of its vgroups, while it is online', async () => {
  const catalog = await SampleCatalog.open();
  const { harness } = catalog;
  const begin = (...vgIds: number[]) => catalog.mnode.feed.beginUndoable({ ...CHANGE, vgIds });
  const second = await catalog.addDnode();
  second.load = { ...second.load, disk: 100 };
  await harness.report(second);
  expect(await begin(2)).toMatchObject({ kind: 'listed' });
  expect(await begin(2, 3)).toEqual({
    kind: 'refused',
    reason: 'the disk of dnode 2 has less than minimalDataDirGB free',
  });
  second.isUp = false;
  await harness.run(15);
  expect(await begin(2, 3)).toMatchObject({ kind: 'listed' });
});

test('a purge of several kinds of change discards the values of each', async () => {
  const catalog = await SampleCatalog.open();
  await catalog.begin();
  await catalog.run('alter table s drop column v');
  expect(await catalog.sentTo(2, () => catalog.run('purge dropped'))).toMatchObject([
    { kind: 'keepColumns', columns: [] },
    { kind: 'trimUndoLog', keptIds: [] },
  ]);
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
