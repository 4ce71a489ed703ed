/** Which statements the undo log keeps, through trims, flushes, restarts and disk errors. */
import type { Fault } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { A, B } from '../../test/sole-vnode.ts';
import { RESERVE_BYTES, UndoVnode } from '../../test/undo-vnode.ts';

const IDS = [1, 2, 3];

/** Each statement has deleted the row whose time is its id. */
function withDeletes(): UndoVnode {
  const host = new UndoVnode().fill(10);
  for (const id of IDS) host.delete(id, id);
  return host;
}

const STAGES: [string, (host: UndoVnode) => void][] = [
  ['wait for their job', () => {}],
  ['are in unsealed files', (host) => host.save()],
  ['are flushed', (host) => host.vnode.flush()],
];

describe.each(STAGES)('while the rows %s', (_, reachStage) => {
  test.each([
    { nextId: 4, keptIds: [], left: [] },
    { nextId: 4, keptIds: [2], left: [2] },
    { nextId: 4, keptIds: [1, 2, 3], left: [1, 2, 3] },
    { nextId: 3, keptIds: [], left: [3] },
    { nextId: 3, keptIds: [1], left: [1, 3] },
    { nextId: 1, keptIds: [], left: [1, 2, 3] },
  ])('a trim below $nextId that keeps $keptIds leaves $left', ({ nextId, keptIds, left }) => {
    const host = withDeletes();
    reachStage(host);
    host.trim(nextId, keptIds);
    expect(IDS.filter((id) => host.page(id).kind !== 'none')).toEqual(left);
    host.inEveryState(() => {
      expect(IDS.flatMap((id) => host.savedTimes(id) ?? [])).toEqual(left);
      expect([...new Set(host.undoFiles().map((name) => parseInt(name)))]).toEqual(left);
    });
  });

  test('a later record adds to its statement, and a replay repeats no row', () => {
    const host = withDeletes();
    reachStage(host);
    host.delete(1, 5, 6);
    host.inEveryState(() => expect(host.savedTimes(1)).toEqual([1, 5, 6]));
  });

  test('a statement that is given up keeps neither earlier nor later rows', () => {
    const host = withDeletes();
    reachStage(host);
    host.vnode.undo.giveUp(2, 'a reason');
    host.trim(4, IDS);
    host.delete(2, 5);
    host.correct(2, 'erase', [{ at: 6 }]);
    expect(IDS.map((id) => host.savedTimes(id))).toEqual([[1], undefined, [3]]);
    expect(host.warnings.join()).toContain('change 2 cannot be undone from this replica: a reason');
  });
});

test.each(STAGES.slice(0, 2))('a rollback discards rows that %s', (_, reachStage) => {
  const host = withDeletes();
  reachStage(host);
  host.vnode.reopenFiles(() => {});
  expect(host.saved(1)).toBeUndefined();
  expect(host.undoFiles()).toEqual([]);
});

test.each([0, 1])(
  'a statement stays given up until its trim, also if its mark fails %i times',
  (times) => {
    const host = withDeletes();
    host.vnode.flush();
    host.fs.fail({ operation: 'create', code: 'ENOSPC', pathPart: '.lost', times });
    host.vnode.undo.giveUp(1, 'a reason');
    host.delete(1, 5);
    host.inEveryState(() => {
      host.save();
      expect(host.page(1)).toEqual({ kind: 'none', isLost: true });
    });
    host.trim(4);
    expect(host.undoFiles()).toEqual([]);
  },
);

test('changes without an id leave no file, and one without rows leaves an empty file', () => {
  const host = new UndoVnode().fill(2);
  host.change(host.deletion(A, 0, 0));
  host.correct(0, 'erase', [{ at: 1 }]);
  host.vnode.flush();
  expect(host.undoFiles()).toEqual([]);
  host.delete(1, 0, 9);
  host.inEveryState(() => expect(host.saved(1)).toEqual([]));
});

test('a record that the files cover is not saved again', () => {
  const host = withDeletes();
  host.vnode.flush();
  const keep = { kind: 'keepDeleted', undoId: 3, rollups: [] } as const;
  host.vnode.undo.applyChanges(host.vnode.store.flushedVersion, [host.deletion(A, 0, 9), keep]);
  expect(host.savedTimes(3)).toEqual([3]);
});

test('a background flush waits for the seal, which leaves out later records', () => {
  const host = withDeletes();
  const { vnode } = host;
  const version = vnode.appliedVersion;
  vnode.flushUpTo(version);
  host.delete(1, 5);
  vnode.store.runSlice(Infinity, false);
  expect(vnode.flushUpTo(version)).toBe(false);
  host.save();
  vnode.tick();
  vnode.runSlice(Infinity);
  expect(vnode.store.flushedVersion).toBe(version);
  host.inEveryState(() => expect(host.savedTimes(1)).toEqual([1, 5]));
});

test('a job asks for time slices, and a slice ends at its deadline', () => {
  const host = new UndoVnode().fill(2);
  const { vnode } = host;
  vnode.hasWork = false;
  host.delete(1, 0);
  expect(vnode.hasWork).toBe(true);
  expect(vnode.undo.runSlice(host.clock.monotonic())).toBe(true);
  expect(vnode.undo.runSlice(Infinity)).toBe(false);
  vnode.hasWork = false;
  vnode.undo.seal();
  expect(vnode.hasWork).toBe(true);
});

test('beyond 32 waiting jobs, a write runs the oldest', () => {
  const host = new UndoVnode();
  for (let id = 1; id <= 33; id++) host.delete(id, 0);
  expect([1, 2].map((id) => host.vnode.undo.isSaving(id))).toEqual([false, true]);
});

test.each<[string, (host: UndoVnode) => void]>([
  ['is done', (host) => host.save()],
  ['is trimmed', (host) => host.trim(2)],
  ['is stopped', (host) => host.vnode.undo.stop()],
])('a job that %s releases the segment files that it has pinned', (_, endJob) => {
  const host = new UndoVnode().fill(2);
  host.vnode.flush();
  const [segment] = host.vnode.store.knownSegments;
  host.delete(1, 0, 1);
  host.vnode.undo.runSlice(host.clock.monotonic());
  endJob(host);
  host.vnode.flush();
  host.vnode.runSlice(Infinity);
  expect(host.fs.list('/v/tsdb')).not.toContain(segment!.name);
});

test.each<Fault & { left: number[] }>([
  { operation: 'makeFolder', code: 'ENOSPC', left: [2, 3] },
  { operation: 'create', code: 'ENOSPC', left: [2, 3] },
  { operation: 'write', code: 'ENOSPC', shortBytes: 5, after: 1, left: [1, 3] },
  { operation: 'sync', code: 'EIO', left: [2, 3] },
  { operation: 'rename', code: 'EIO', after: 2, left: [1, 2] },
  { operation: 'syncFolder', code: 'EIO', left: [] },
])('if $operation fails, the flush goes on and keeps $left', ({ left, ...fault }) => {
  const host = withDeletes();
  host.fs.fail({ ...fault, pathPart: '/undo' });
  host.vnode.flush();
  expect(host.vnode.store.flushedVersion).toBe(host.vnode.appliedVersion);
  expect(host.warnings).toHaveLength(IDS.length - left.length);
  host.inEveryState(() => expect(IDS.flatMap((id) => host.savedTimes(id) ?? [])).toEqual(left));
});

test('a failed seal spares the statements of earlier flushes', () => {
  const host = withDeletes();
  host.vnode.flush();
  host.delete(4, 4);
  host.fs.fail({ operation: 'syncFolder', code: 'EIO', pathPart: '/undo' });
  host.vnode.flush();
  expect(host.vnode.undo.files.ids()).toEqual(IDS);
});

test('each statement copies a million values over all its records, and then links files', () => {
  const host = new UndoVnode().fill(333_334).fill(2, [B]);
  const linking = () =>
    host
      .undoFiles()
      .filter((name) => name.endsWith('.seg'))
      .map((name) => parseInt(name));
  host.vnode.flush();
  host.delete(1, 0, Infinity);
  host.delete(2, 0, 0, B);
  host.save();
  expect(linking()).toEqual([]);
  host.delete(1, 1, 1, B);
  host.save();
  expect(linking()).toEqual([1]);
});

test.each([
  { freeBytes: RESERVE_BYTES, saved: [1] },
  { freeBytes: RESERVE_BYTES - 1, saved: undefined },
])('with $freeBytes bytes free, the saved rows are $saved', ({ freeBytes, saved }) => {
  const host = withDeletes();
  host.fs.freeBytes = () => freeBytes;
  expect(host.savedTimes(1)).toEqual(saved);
});

test('a delete of rows in a corrupt segment is given up', () => {
  const host = new UndoVnode().fill(100);
  host.vnode.flush();
  const { name, size } = host.vnode.store.knownSegments[0]!;
  const handle = host.fs.open(`/v/tsdb/${name}`, 'write');
  handle.write(new Uint8Array(size), 0);
  handle.close();
  host.delete(1, 0, 50);
  expect(host.saved(1)).toBeUndefined();
});

test('an error that is not of the disk is thrown', () => {
  const host = withDeletes();
  host.fs.fail({ operation: 'create', code: 'a bug', pathPart: '/undo' });
  expect(() => host.save()).toThrow('a bug');
  host.save();
  host.fs.fail({ operation: 'unlink', code: 'a bug', pathPart: '/undo' });
  expect(() => host.trim(4)).toThrow('a bug');
});

test('a trim that cannot remove a file succeeds, and the next one removes it', () => {
  const host = withDeletes();
  host.save();
  host.fs.fail({ operation: 'unlink', code: 'EIO', pathPart: '/undo' });
  host.trim(4);
  expect(host.warnings.join()).toContain('an undo file will be removed later');
  expect(host.saved(1)).toBeUndefined();
  host.trim(4);
  expect(host.undoFiles()).toEqual([]);
});

function statementsInSnapshot({ vnode }: UndoVnode, reader: 'replica' | 'image'): number[] {
  const snapshot = vnode.healer.openSnapshot(reader)!;
  snapshot.release();
  const paths = snapshot.files.map(({ name }) => name.split('/'));
  return paths
    .filter(([folder, name]) => folder === 'undo' && name!.endsWith('.undo'))
    .map(([, name]) => parseInt(name!));
}

test("a replica's snapshot has the flushed statements, and an image has none", () => {
  const host = withDeletes();
  host.vnode.flush();
  host.delete(4, 4);
  host.save();
  expect(statementsInSnapshot(host, 'replica')).toEqual(IDS);
  expect(statementsInSnapshot(host, 'image')).toEqual([]);
});

test.each<[string, (host: UndoVnode, name: string) => void]>([
  ['missing', ({ fs }, name) => fs.unlink(`/v/undo/${name}`)],
  ['corrupt', ({ vnode }, name) => vnode.healer.noteCorrupt(`undo/${name}`)],
])('a snapshot gives up the whole statement of a %s file', (what, damage) => {
  const host = withDeletes();
  host.vnode.flush();
  host.delete(1, 5);
  damage(host, host.undoFiles()[0]!);
  expect(statementsInSnapshot(host, 'replica')).toEqual([2, 3]);
  expect(host.saved(1)).toBeUndefined();
  expect(host.warnings.join()).toContain(`.undo is ${what}`);
});

test.each([0, 1, 2])('the loss of file %i of three is noticed after restarts', (at) => {
  const host = new UndoVnode().fill(10);
  for (const time of [1, 2, 3]) {
    host.delete(1, time);
    host.vnode.flush();
  }
  host.fs.unlink(`/v/undo/${host.vnode.undo.files.filesOf(1)[at]!.name}`);
  host.restart();
  host.inEveryState(() => {
    let rows = 0;
    let page = host.page(1);
    for (; page.kind === 'rows'; page = host.page(1, page.next)) rows += page.batch.rows;
    expect([rows, page]).toEqual([2, { kind: 'none', isLost: true }]);
  });
});

test('a lost receipt costs no rows', () => {
  const host = withDeletes();
  host.vnode.flush();
  host.fs.unlink(`/v/undo/${host.undoFiles().find((name) => name.endsWith('.was'))}`);
  expect(statementsInSnapshot(host, 'replica')).toEqual(IDS);
  host.inEveryState(() => expect(host.savedTimes(1)).toEqual([1]));
});
