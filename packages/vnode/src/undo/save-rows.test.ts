/** The saved rows are those that a scan found before the change, whether they are copied or linked. */
import { MAX_BATCH_ROWS, type Cell } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import { A, B, METERS } from '../../test/sole-vnode.ts';
import { UndoVnode } from '../../test/undo-vnode.ts';
import { deletedTables } from './changed-tables.ts';
import { saveDeleted, type FrameSink } from './save-rows.ts';
import { encodeFrame } from './undo-frame.ts';

/** More than two batches. */
const MANY = 2 * MAX_BATCH_ROWS + 10;

/** Deletes from `A` and `B` as statement 1, with a sink of its own. Returns the kinds of its frames. */
function deleteWith(host: UndoVnode, from: number, to: number, own: Partial<FrameSink>): string[] {
  const { meta, store, undo, appliedVersion } = host.vnode;
  const version = appliedVersion + 1;
  const deletion = host.deletion(METERS, from, to);
  const keep = { kind: 'keepDeleted', undoId: 1, rollups: [] } as const;
  const [changed] = deletedTables({ meta, store, version }, [deletion], keep);
  host.change(deletion);
  const kinds = new Set<string>();
  const sink: FrameSink = {
    valuesToCopy: 0,
    link: (entry, path) => undo.files.link(1, entry, path),
    write(frame) {
      kinds.add(frame.kind);
      undo.files.append(1, version, encodeFrame(frame));
    },
    ...own,
  };
  undo.files.append(1, version, new Uint8Array(0));
  Array.from(saveDeleted(changed!, sink));
  changed!.earlier.close();
  return [...kinds].sort();
}

function scanned(host: UndoVnode, from: number, to: number): Cell[][] {
  const all = [A, B].flatMap((uid) => host.rows(uid).map((row) => [uid, ...row]));
  return all.filter(([, at]) => Number(at) >= from && Number(at) <= to);
}

const sortedText = (rows: Cell[][]): string => rows.map(String).sort().join('\n');

test.each([
  ['copies all within its budget', 20, { valuesToCopy: 1000 }, ['runs']],
  ['copies several batches', MANY, { valuesToCopy: Infinity }, ['runs']],
  ['links all flushed rows without a budget', 20, {}, ['links', 'runs']],
  ['links the second table', 20, { valuesToCopy: 40 }, ['links', 'runs']],
  ['links from the middle of a table', MANY, { valuesToCopy: 1 }, ['links', 'runs']],
  ['copies what cannot be linked', 20, { link: () => false }, ['runs']],
])('a delete %s', (_, count, sink, kinds) => {
  const host = new UndoVnode().fill(count, [A, B]);
  host.change(host.deletion(B, 3, 4));
  host.vnode.flush();
  host.change(host.deletion(B, 6, 7));
  host.insert({ uid: B, at: 7, v: -1 }, { uid: B, at: 9, note: 'new' });
  const expected = scanned(host, 1, count - 2);
  expect(deleteWith(host, 1, count - 2, sink)).toEqual(kinds);
  host.fill(count, [A, B]);
  host.vnode.flush();
  host.vnode.runSlice(Infinity);
  host.restart();
  expect(sortedText(host.saved(1)!)).toBe(sortedText(expected));
});

test.each([[[A]], [[A, B]]])(
  'the files of the tables %j are linked, and closed after a read',
  (uids) => {
    const host = new UndoVnode();
    for (const uid of uids) host.fill(3, [uid]).vnode.flush();
    const expected = scanned(host, 0, 2);
    expect(deleteWith(host, 0, 2, {})).toEqual(['links']);
    expect(host.saved(1)).toEqual(expected);
    expect(host.disk.openPaths.filter((path) => path.includes('/undo/'))).toEqual([]);
  },
);

test('a file without a checksum is copied, because a snapshot could not send its link', () => {
  const host = new UndoVnode().fill(3);
  host.vnode.flush();
  const all = { from: -Infinity, to: Infinity };
  const earlier = host.vnode.store.earlierRows(Uint32Array.of(1), all);
  for (const { entry } of earlier.segments(1, 1, all).files) Object.assign(entry.info, { crc: 0 });
  earlier.close();
  expect(deleteWith(host, 0, 2, {})).toEqual(['runs']);
});

test('many linked ranges are read in several pages', () => {
  const host = new UndoVnode().fill(2200);
  host.vnode.flush();
  host.change(...Array.from({ length: 1100 }, (_, i) => host.deletion(A, 2 * i, 2 * i)));
  const expected = scanned(host, 0, 2199);
  deleteWith(host, 0, 2199, {});
  expect(host.pages(1)!.map(({ batch }) => batch.rows)).toEqual([1024, 76]);
  expect(host.saved(1)).toEqual(expected);
});

describe.each(['memory', 'files'])('of rows in %s', (place) => {
  function withRows(count: number): UndoVnode {
    const host = new UndoVnode().fill(count, [A, B]);
    if (place === 'files') host.vnode.flush();
    return host;
  }

  test('an update saves the earlier and the new values, whatever is written later', () => {
    const host = withRows(4);
    host.correct(1, 'replace', [
      { at: 1, v: 2n ** 60n + 1n, note: 'a' },
      { at: 3, v: null, note: '' },
      { uid: B, at: 2, v: 7, note: null },
    ]);
    host.insert({ at: 1, v: -1 });
    host.inEveryState(() =>
      expect(host.saved(1)).toEqual([
        [A, 1, 1, null, 2n ** 60n + 1n, 'a'],
        [A, 3, 3, null, null, ''],
        [B, 2, 2, null, 7, null],
      ]),
    );
  });

  test.each([4, MANY])('a delete by value saves every other of %i rows', (count) => {
    const host = withRows(count);
    const times = Array.from({ length: count / 2 }, (_, i) => 2 * i);
    host.correct(
      1,
      'erase',
      times.map((at) => ({ at })),
    );
    expect(host.saved(1)).toEqual(times.map((at) => [A, at, at, null]));
  });
});
