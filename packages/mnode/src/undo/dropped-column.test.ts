import {
  COLUMNS_MAX,
  ROW_BYTES_MAX,
  SqlType,
  TAGS_MAX,
  TAG_BYTES_MAX,
  rowBytes,
  type Column,
} from '@tdnode/common';
import { expect, test } from 'vitest';
import { SampleCatalog } from '../testing/sample-catalog.ts';
import { withColumnBack } from './dropped-column.ts';

test.each([
  ['s drop column v', 2, ['keepColumns', 'putSchema']],
  ['s drop column v', 3, ['keepColumns', 'putSchema']],
  ['s drop tag site', 2, ['putSchema']],
  ['plain drop column v', 2, ['keepColumns', 'putSchema']],
  ['plain drop column v', 3, []],
])('"alter table %s" is listed, and sends vgroup %i %j', async (action, vgId, kinds) => {
  const catalog = await SampleCatalog.open();
  const sent = await catalog.sentTo(vgId, () => catalog.run(`alter table ${action}`));
  expect(sent.map(({ kind }) => kind)).toEqual(kinds);
  expect(await catalog.changeIds()).toHaveLength(1);
});

test("vnodes keep each of a table's dropped columns until its own purge", async () => {
  const catalog = await SampleCatalog.open();
  await catalog.run('alter table s add column x int', 'alter table other drop column v');
  const first = await catalog.change('alter table s drop column v');
  const sentBy = async (sql: string) => (await catalog.sentTo(2, () => catalog.run(sql)))[0];
  expect(await sentBy('alter table s drop column w')).toMatchObject({
    columns: [{ name: 'v' }, { name: 'w' }],
  });
  expect(await sentBy(`purge change ${first}`)).toMatchObject({ columns: [{ name: 'w' }] });
});

test('a drop that cannot be undone is carried out, with a warning', async () => {
  const catalog = await SampleCatalog.open('', 0);
  const { warning } = await catalog.execute('alter table s drop column v');
  expect(warning).toBe('this cannot be undone, because dropGrace is 0');
  expect(await catalog.changeIds()).toEqual([]);
});

const BACK: Column = { name: 'back', colId: 1, type: SqlType.BOOL, bytes: 1 };
const many = (length: number): Column[] =>
  Array.from({ length }, (_, i) => ({ ...BACK, name: `c${i}`, colId: i + 2 }));

/** One column that takes exactly these bytes of a row. */
function wide(bytes: number): Column[] {
  const empty = { name: 'wide', colId: 2, type: SqlType.BINARY, bytes: 0 };
  return [{ ...empty, bytes: bytes - rowBytes([empty]) }];
}

test.each([
  ['columns and tags', COLUMNS_MAX, false, (used) => ({ columns: many(used - 1), tags: many(1) })],
  ['tags', TAGS_MAX, true, (used) => ({ columns: [], tags: many(used) })],
  ['bytes of a row', ROW_BYTES_MAX, false, (used) => ({ columns: wide(used), tags: [] })],
  ['bytes of tags', TAG_BYTES_MAX, true, (used) => ({ columns: [], tags: wide(used) })],
])('a column comes back up to the limit of %s', (_, limit, isTag, listsOf) => {
  const back = (used: number) => withColumnBack({ version: 1, ...listsOf(used) }, BACK, isTag);
  expect(back(limit - 1)[isTag ? 'tags' : 'columns'][0]).toBe(BACK);
  expect(() => back(limit)).toThrow('undo failed');
});

test('no tag comes back beside a JSON tag', () => {
  const tags = [{ name: 'info', colId: 2, type: SqlType.JSON, bytes: 100 }];
  expect(() => withColumnBack({ version: 1, columns: [], tags }, BACK, true)).toThrow(
    'invalid data type in tags',
  );
});
