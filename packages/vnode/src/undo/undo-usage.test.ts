import { expect, test, vi } from 'vitest';
import { UndoVnode } from '../../test/undo-vnode.ts';
import { usageOf } from './undo-usage.ts';

const link = (undoId: number) => ({ undoId, name: `${undoId}-4-99.seg`, size: 100 });

test('a shared file counts once, for its newest change', () => {
  const rows = { undoId: 1, name: '1-4-4-99.undo', size: 7 };
  const { bytes, byChange } = usageOf([rows, link(1), link(3), link(2)], []);
  expect([bytes, Object.fromEntries(byChange)]).toEqual([107, { 1: 7, 2: 0, 3: 100 }]);
});

test('a file counts as replaced only if none of its links stays', () => {
  const passing = [
    { ...link(2), awaitsExtract: true },
    { ...link(3), isRemoved: true },
  ];
  expect(usageOf(passing, [])).toMatchObject({ bytes: 0, replacedBytes: 100 });
  expect(usageOf([link(1), ...passing], [])).toMatchObject({ bytes: 100, replacedBytes: 0 });
});

test('a link counts when its segment has left the store, and a repeated count reads no disk', () => {
  const host = new UndoVnode({ undoCopiedValues: 0 }).fill(100);
  const { vnode, fs } = host;
  const sizeOf = (suffix: string): number => {
    const names = host.undoFiles().filter((name) => name.endsWith(suffix));
    return names.reduce((sum, name) => sum + fs.readFile(`/v/undo/${name}`).length, 0);
  };
  vnode.flush();
  host.delete(1, 0, Infinity);
  vnode.flush();
  expect(sizeOf('.seg')).toBeGreaterThan(0);
  expect(vnode.undo.usage().bytes).toBe(sizeOf('.undo'));
  vnode.store.runSlice(Infinity);
  expect(vnode.undo.usage()).toMatchObject({
    bytes: sizeOf('.undo'),
    replacedBytes: sizeOf('.seg'),
  });
  // The whole file was deleted, so its link stays.
  vnode.undo.extract(Infinity);
  const all = sizeOf('');
  const open = vi.spyOn(fs, 'open');
  expect(vnode.undo.usage().bytes).toBe(all);
  expect(open).not.toHaveBeenCalled();
});
