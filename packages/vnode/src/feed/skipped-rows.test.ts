/** A reader gets no rows of dropped tables, and gets them all after an undrop. */
import { OTHER_TABLES, SKIPPED_MAX, encodeChanges, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { A, B, METERS, PUMP, PUMPS, creationOf } from '../../test/sole-vnode.ts';
import { Meta } from '../meta/meta.ts';
import { planSkips } from './skipped-rows.ts';

const MANY = Array.from({ length: SKIPPED_MAX + 1 }, (_, i) => A + i);

/** Plans the records 50 to 59, which have rows of all tables. */
function plan(hidden: number[], skipped: number[][], { changes = [] as Change[], ...input } = {}) {
  const meta = new Meta();
  meta.applyAll([...creationOf(...MANY), ...creationOf(PUMP)]);
  meta.apply({ kind: 'hide', isComplete: true, uids: hidden });
  const groups = [
    { schemaUid: METERS, uids: MANY },
    { schemaUid: PUMPS, uids: [PUMP] },
  ];
  const records = [{ version: 50, payload: encodeChanges(changes) }];
  const chunk = { from: 50, next: 60, groups, changes: records };
  const selection = { kind: 'database' };
  const found = planSkips(meta, { selection, skipped, chunk, isLast: false, ...input });
  const replays = found.replays.map(({ from, uids }) => [from, ...uids]);
  return { replays, excluded: [...found.excluded], skipped: found.skipped };
}

test.each([A, METERS])('the rows of the dropped %i are skipped from their first offset', (uid) => {
  expect(plan([uid], [])).toEqual({ replays: [], excluded: [uid], skipped: [[uid, 50]] });
  expect(plan([uid], [[uid, 7]])).toEqual({ replays: [], excluded: [uid], skipped: [[uid, 7]] });
});

test('undropped tables are replayed, oldest first, and purged ones are forgotten', () => {
  const skipped = [A, B, 999].map((uid, i) => [uid, 9 - i]);
  expect(plan([], skipped)).toEqual({
    replays: [
      [8, B],
      [9, A],
    ],
    excluded: [],
    skipped: [],
  });
});

test('a table that is still dropped inherits the offset of its undropped supertable', () => {
  expect(plan([A], [[METERS, 7]])).toEqual({
    replays: [[7, METERS]],
    excluded: [A],
    skipped: [[A, 7]],
  });
});

test('a response without records replays nothing, and forgets nothing', () => {
  const chunk = { from: 50, next: 50, groups: [], changes: [] };
  expect(plan([], [[A, 7]], { chunk })).toEqual({ replays: [], excluded: [], skipped: [[A, 7]] });
});

test('tables that do not fit the list share an entry, which lasts until no undrop can follow', () => {
  const { excluded, skipped } = plan(MANY, []);
  expect([excluded, skipped.length, skipped.at(-1)]).toEqual([
    MANY,
    SKIPPED_MAX,
    [OTHER_TABLES, 50],
  ]);
  const others = [[OTHER_TABLES, 7]];
  expect(plan([B], others, { isLast: true }).skipped).toEqual(others);
  expect(plan([], others, { changes: [{ kind: 'reveal', uid: B, name: 'b' }] })).toMatchObject({
    replays: [[7, B]],
    skipped: others,
  });
  expect(plan([], others, { isLast: true }).skipped).toEqual([]);
});
