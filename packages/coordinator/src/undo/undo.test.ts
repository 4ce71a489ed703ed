/** Who may undo a change, what is refused, and when the change stays listed. */
import { ErrorCode, grantedRights, type Right } from '@tdnode/common';
import { expect, test } from 'vitest';
import { A, B, DELETED, S, UndoFakes, pageOf, withDetail } from '../../test/undo-fakes.ts';

const TAGS = { kind: 'tags', tagIds: [1], tables: [] } as const;
const droppedColumns = [{ id: 9, name: 'x' }];
const on = (db: string, ...rights: Right[]) => ({ db, ...grantedRights(rights) });

test.each([
  ['', [on('d', 'write')], true],
  ['', [on('d', 'read', 'insert')], false],
  ['', [on('e', 'write')], false],
  ['into saved', [on('d', 'read', 'write')], true],
  ['into saved', [on('d', 'read')], false],
  ['into saved', [on('d', 'write')], false],
  ['into e.saved', [on('d', 'read'), on('e', 'write')], true],
  ['into e.saved', [on('d', 'write'), on('e', 'read', 'write')], false],
  ['into e.saved', [on('d', 'read', 'write'), on('e', 'read', 'insert')], false],
])('"undo %s" with %j is allowed: %s', async (clause, grants, isAllowed) => {
  const fakes = new UndoFakes({ grants });
  const result = await fakes.undo(clause).catch((error: unknown) => error);
  expect(result).toMatchObject(isAllowed ? { rows: 2 } : { code: ErrorCode.MND_NO_RIGHTS });
  expect(fakes.writes.length > 0).toBe(isAllowed);
});

test.each<[string, string, Partial<UndoFakes>]>([
  ['change 7 is no dropped column', 'as x', {}],
  ['return only to their own tables', 'into saved', { effect: TAGS }],
  ['column x is dropped; first run undo 9', '', { droppedColumns }],
  ['table old is dropped; undrop it first', '', { names: { 500: 'old' } }],
  ['database d was dropped or renamed meanwhile', '', { hasDatabase: false }],
  ['d.a exists', 'into a', {}],
])('a refusal changes nothing: %s', async (detail, clause, changed) => {
  const fakes = new UndoFakes(changed);
  await expect(fakes.undo(clause)).rejects.toMatchObject(withDetail(detail));
  expect(fakes).toMatchObject({ isListed: true, writes: [], statements: [] });
});

test('the mnode undoes a dropped column', async () => {
  const fakes = new UndoFakes({ effect: { kind: 'column' } });
  expect(await fakes.undo('as x')).toMatchObject({ rows: 0, warning: 'from the mnode' });
  expect(fakes.statements).toEqual(['undo 7 as x']);
});

test.each<[string, Partial<UndoFakes>]>([
  ['all rows are back', {}],
  ['more rows were deleted than counted', { effect: { ...DELETED, rows: 1 } }],
  ['a rollup had the other rows', { effect: { ...DELETED, rows: 9 }, rollups: [{ sourceUid: S }] }],
  ['a vgroup had no rows', { pages: { 2: [pageOf(A, B)], 3: [] } }],
  [
    'a vgroup had no part in it',
    { pages: { 2: [pageOf(A, B)] }, effect: { ...DELETED, isInEachVgroup: false } },
  ],
  ['it set tags, even beside a dropped column', { effect: TAGS, droppedColumns }],
])('a change ends without a warning if %s', async (_, changed) => {
  const fakes = new UndoFakes(changed);
  expect(await fakes.undo()).not.toHaveProperty('warning');
  expect(fakes.isListed).toBe(false);
});

test.each<[string, number, Partial<UndoFakes>]>([
  ['1 rows belong to dropped tables', 1, { names: { [S]: 's', [A]: 'a' } }],
  ['only 2 of 3 rows were found: the vgroups', 2, { effect: { ...DELETED, rows: 3 } }],
  ['only 1 of 2 rows were found: vgroup 3', 1, { pages: { 2: [pageOf(A)] } }],
  ['only 0 of 2 rows were found: vgroup 2, 3', 0, { pages: {}, rollups: [{ sourceUid: S }] }],
])('a change stays listed if %s', async (warning, rows, changed) => {
  const fakes = new UndoFakes(changed);
  const result = await fakes.undo();
  expect([result.rows, result.warning.slice(0, warning.length)]).toEqual([rows, warning]);
  expect(fakes.isListed).toBe(true);
});

test.each<[string, Partial<UndoFakes>]>([
  ['1 rows have been changed since', { outcomes: [{ discarded: 1 }] }],
  ['1 rows are older than keep', { outcomes: [{ rows: 0, expired: 1 }] }],
])('a copy warns if %s', async (warning, changed) => {
  expect(await new UndoFakes(changed).undo('into saved')).toMatchObject({
    rows: 1,
    warning: expect.stringContaining(warning),
  });
});

test.each<[string, boolean, Partial<UndoFakes>]>([
  ['every vgroup has answered without rows', true, { pages: { 2: [], 3: [] } }],
  ['some rows were found', false, { pages: { 2: [pageOf(A)], 3: [] } }],
  ['a vgroup has lost its rows', false, { pages: { 2: [] } }],
])('if %s, a lost contact is named as a cause: %s', async (_, isNamed, changed) => {
  const { warning } = await new UndoFakes(changed).undo();
  expect(warning).toContain('of 2 rows were found');
  expect(warning.includes('the statement lost contact with the mnode')).toBe(isNamed);
});

test('a refused row fails the undo, which says how far it came', async () => {
  const fakes = new UndoFakes({
    outcomes: [{}, { refusals: [{ table: 'b', reason: 'too long' }] }],
  });
  await expect(fakes.undo()).rejects.toMatchObject({
    detail: '1 rows were brought back before the error: a row of table b was refused: too long',
  });
  expect(fakes.isListed).toBe(true);
});
