import { beforeEach, expect, test, vi } from 'vitest';
import { A, B, S, UndoFakes, column, withDetail } from '../../test/undo-fakes.ts';
import { RestoredSeries } from './divided-series.ts';

// The fakes answer no selects, which finding the divided series takes.
beforeEach(() => void vi.spyOn(RestoredSeries.prototype, 'findDivided').mockResolvedValue([]));

/** The update has set room from 30 to 3 and site from NULL to 1 in `a`, and likewise in `b`. */
const effect = {
  kind: 'tags',
  tagIds: [3, 1],
  tables: [
    { uid: A, name: 'a', before: [30, null], after: [3, 1] },
    { uid: B, name: 'b', before: [60, 40], after: [6, 4] },
  ],
} as const;

test.each([
  ['no tag', [1, 2, 3], [null, 2, 30], 2],
  ['another tag', [1, 9, 3], [null, 9, 30], 2],
  ['the site', [9, 2, 3], [9, 2, 3], 1],
  ['the room', [1, 2, null], [1, 2, null], 1],
  ['each tag', [9, 9, 9], [9, 9, 9], 1],
])('if %s was changed since, the tags %j become %j', async (_, now, undone, restored) => {
  const fakes = new UndoFakes({ effect, tags: { a: [...now], b: [4, 5, 6] } });
  const { rows, warning } = await fakes.undo();
  expect(fakes.tags).toEqual({ a: undone, b: [40, 5, 60] });
  expect(rows).toBe(restored);
  const isPartial = restored < effect.tables.length;
  expect(warning).toBe(
    isPartial ? '1 tables have been changed since, and stay as they are' : undefined,
  );
  expect(fakes.isListed).toBe(isPartial);
});

test.each([
  ['was dropped and created anew', { names: { [S]: 's', 103: 'a', [B]: 'b' } }, [1, 2, 3]],
  ['its vnode no longer has', { tags: { b: [4, 5, 6] } }, undefined],
])('a table that %s is left out', async (_, changed, tags) => {
  const fakes = new UndoFakes({ effect, ...changed });
  expect(await fakes.undo()).toMatchObject({
    rows: 1,
    warning: expect.stringContaining('1 tables are dropped'),
  });
  expect(fakes.tags.a).toEqual(tags);
  expect(fakes.isListed).toBe(true);
});

test('a renamed table gets its tags back', async () => {
  const fakes = new UndoFakes({ effect, names: { [S]: 's', [A]: 'x' }, tags: { x: [1, 2, 3] } });
  await fakes.undo();
  expect(fakes.tags).toEqual({ x: [null, 2, 30] });
});

test('a new tag does not stand in for a dropped one of its name', async () => {
  const fakes = new UndoFakes({ effect });
  fakes.schema.tags = fakes.schema.tags.with(2, column('room', 4));
  await expect(fakes.undo()).rejects.toMatchObject(withDetail('undo that drop first'));
});

test.each(['before', 'after'])('too few values %s the change break an invariant', async (side) => {
  const tables = [{ ...effect.tables[0], [side]: [3] }];
  await expect(new UndoFakes({ effect: { ...effect, tables } }).undo()).rejects.toThrow(
    'both values of each tag',
  );
});
