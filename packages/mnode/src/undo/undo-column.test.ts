import { expect, test } from 'vitest';
import { SampleCatalog } from '../testing/sample-catalog.ts';

test.each([
  ['column v', ['putSchema', 'keepColumns', 'keepColumns']],
  ['tag site', ['putSchema', 'keepColumns']],
])('the %s returns to its place and id, by the changes %j', async (what, kinds) => {
  const catalog = await SampleCatalog.open();
  const { columns, tags } = (await catalog.table('s')).schema;
  const id = await catalog.change(`alter table s drop ${what}`);
  const sent = await catalog.sentTo(2, async () => {
    expect(await catalog.execute(`undo ${id}`)).not.toHaveProperty('warning');
  });
  expect(sent.map(({ kind }) => kind)).toEqual(kinds);
  expect(sent.at(-1)).toMatchObject({ hasReturned: true });
  expect((await catalog.table('s')).schema).toMatchObject({ columns, tags });
  expect(await catalog.changeIds()).toEqual([]);
});

test('a column whose name is taken returns under another', async () => {
  const catalog = await SampleCatalog.open();
  const id = await catalog.change('alter table s drop column v');
  await catalog.run('alter table s add column v int', `undo ${id} as old`);
  const { columns } = (await catalog.table('s')).schema;
  expect(columns.map(({ name }) => name)).toEqual(['ts', 'old', 'w', 'v']);
});

test.each([
  [['alter table s add column v int'], '', 'the name v is in use'],
  [[], 'as site', 'the name site is in use'],
  [[], `as ${'x'.repeat(70)}`, 'xxx'],
  [[], 'into copy', 'returns to its own table'],
  [['drop table s'], '', 'table s is dropped; undrop it first'],
])(
  'after %j, an undo "%s" is refused, and the change stays',
  async (statements, clause, detail) => {
    const catalog = await SampleCatalog.open();
    const id = await catalog.change('alter table s drop column v');
    await catalog.run(...statements);
    await expect(catalog.run(`undo ${id} ${clause}`)).rejects.toMatchObject({
      detail: expect.stringContaining(detail),
    });
    expect(await catalog.changeIds()).toContain(id);
  },
);

test('the mnode does not undo a delete', async () => {
  const catalog = await SampleCatalog.open();
  await expect(catalog.run(`undo ${await catalog.begin()}`)).rejects.toThrow('undo failed');
});
