import { expect, test } from 'vitest';
import { DELETED, SampleCatalog } from '../testing/sample-catalog.ts';

test.each([
  { rows: DELETED.rows, isInEachVgroup: true },
  { rows: DELETED.rows - 1, isInEachVgroup: false },
])('a statement that ends with another count may have missed a vgroup: %j', async (effect) => {
  const catalog = await SampleCatalog.open();
  const { feed } = catalog.mnode;
  const id = await catalog.begin();
  expect(await feed.endUndoable({ db: 'd', id, rows: effect.rows })).toBe(true);
  expect((await feed.findUndoable({ id })).undoable.effect).toMatchObject(effect);
});

test.each([2, 3])(
  'a forgotten statement is trimmed in vgroup %i, and again when it ends',
  async (vgId) => {
    const catalog = await SampleCatalog.open();
    const { feed } = catalog.mnode;
    const [kept, id] = [await catalog.begin(), await catalog.begin()];
    const trim = { kind: 'trimUndoLog', nextId: id + 1, keptIds: [kept] };
    const forget = () => feed.forgetUndoable({ db: 'd', id });
    const end = async () => expect(await feed.endUndoable({ db: 'd', id, rows: 1 })).toBe(false);
    expect(await catalog.sentTo(vgId, forget)).toEqual([trim]);
    expect(await catalog.sentTo(vgId, forget)).toEqual([]);
    expect(await catalog.sentTo(vgId, end)).toEqual([trim]);
    expect(await catalog.changeIds()).toEqual([kept]);
  },
);

test('a change is found with the dropped columns of its own table', async () => {
  const catalog = await SampleCatalog.open();
  const id = await catalog.begin();
  const drop = await catalog.change('alter table s drop column v');
  await catalog.run('alter table s drop tag site', 'alter table other drop column w');
  const found = await catalog.mnode.feed.findUndoable({ id });
  expect(found).toMatchObject({ db: 'd', droppedColumns: [{ id: drop, name: 'v' }] });
});

test('tables are named by uid, and not taken for new ones of their names', async () => {
  const catalog = await SampleCatalog.open();
  const tables = await Promise.all(['s', 'a1', 'b1'].map((name) => catalog.table(name)));
  await catalog.run(
    'alter table a1 rename to n',
    'drop table b1',
    'create table b1 using s tags (1, 1)',
  );
  expect(await catalog.mnode.feed.tableNames({ db: 'd', tables })).toEqual(['s', 'n', undefined]);
});
