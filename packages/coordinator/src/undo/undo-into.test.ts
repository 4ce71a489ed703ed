import { expect, test } from 'vitest';
import {
  A,
  B,
  COPY,
  DELETED,
  STATES,
  UndoFakes,
  pageOf,
  withDetail,
} from '../../test/undo-fakes.ts';

test.each<[string, Partial<UndoFakes>]>([
  ['a delete', {}],
  ['an update', { effect: { ...DELETED, verb: 'update' } }],
  ['a table with a dropped column', { droppedColumns: [{ id: 9, name: 'x' }] }],
])(
  'the copy of %s has child tables with their tags, and no states of rollups',
  async (_, changed) => {
    const fakes = new UndoFakes({
      pages: { 2: [pageOf(STATES), pageOf(A, B)], 3: [] },
      ...changed,
    });
    expect(await fakes.undo('into e.saved')).toEqual({ kind: 'affected', rows: 2 });
    expect(fakes.statements).toEqual([expect.stringMatching(/ e\.saved .* tags /u)]);
    const tables = [
      { name: 'saved_a', rows: 1, tags: [1, 2, 3] },
      { name: 'saved_b', rows: 1, tags: [4, 5, 6] },
    ];
    expect(fakes.writes).toMatchObject([{ db: 'e', schemaUid: COPY, supertable: 'saved', tables }]);
    expect(fakes.isListed).toBe(true);
  },
);

test('the copy of a child table is a normal table', async () => {
  const fakes = new UndoFakes({ tableUid: A, pages: { 2: [pageOf(A)] } });
  await fakes.undo('into saved');
  expect(fakes.statements).toEqual([expect.not.stringContaining('tags')]);
  expect(fakes.writes).toMatchObject([
    { db: 'd', schemaUid: COPY, tables: [{ name: 'saved', rows: 1 }] },
  ]);
});

test.each([
  ['d.gone was dropped meanwhile', 'into gone', {}],
  ['a was dropped or renamed meanwhile', 'into saved', { tags: {} }],
])('a copy fails if %s', async (detail, clause, changed) => {
  await expect(new UndoFakes(changed).undo(clause)).rejects.toMatchObject(withDetail(detail));
});
