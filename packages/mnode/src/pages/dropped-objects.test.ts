import { runSteps } from '@tdnode/common';
import { expect, test } from 'vitest';
import { DroppedObjects } from './dropped-objects.ts';

const tableOf = (id, fields = {}) => ({
  id,
  what: 'table',
  name: `表${id}`,
  droppedAt: id,
  stableUid: 1,
  tables: 1,
  vgIds: [2],
  records: Uint8Array.of(1, 2, id % 256),
  ...fields,
});
const supertable = tableOf(1, {
  what: 'stable',
  name: 's',
  stableUid: 0,
  tables: 7,
  vgIds: [4, 5],
});
const closed = tableOf(-9, { what: 'vgroup', name: '', stableUid: 0, tables: 0, vgIds: [9] });
const idsOf = (entries) => Array.from(entries, ({ id }) => id);

test('returns each kind of object as it was added, oldest first', () => {
  const dropped = new DroppedObjects();
  const all = [tableOf(2 ** 40, { undoId: 8 }), supertable, tableOf(5, { vgIds: [3] }), closed];
  for (const entry of all) dropped.add(entry);
  for (const one of [dropped, runSteps(DroppedObjects.load(dropped.freeze()))]) {
    expect([...one.values()]).toEqual(all);
    expect(all.map(({ id }) => one.get(id))).toEqual(all);
    expect([one.size, one.countOfChange(8), one.has(6)]).toEqual([4, 1, false]);
    expect(one.vgIds).toEqual(new Set([2, 3, 4, 5]));
  }
  expect(idsOf(dropped.values({ name: '表5' }))).toEqual([5]);
  expect(idsOf(dropped.values({ droppedBy: 1 }))).toEqual([1, -9]);
  expect(idsOf(dropped.values({ accepts: ({ undoId }) => undoId === 8 }))).toEqual([2 ** 40]);
});

test('objects can be deleted while they are listed', () => {
  const dropped = new DroppedObjects();
  for (let id = 1; id <= 10_000; id++) dropped.add(tableOf(id, { undoId: 8, vgIds: [id] }));
  for (const { id } of dropped.values()) if (id % 4000 !== 0) dropped.delete(id);
  expect(idsOf(dropped.values())).toEqual([4000, 8000]);
  expect([dropped.countOfChange(8), dropped.vgIds]).toEqual([2, new Set([4000, 8000])]);
  expect(dropped.get(8000)).toEqual(tableOf(8000, { undoId: 8, vgIds: [8000] }));
});
