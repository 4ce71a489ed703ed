import { CorruptionError, ErrorCode } from '@tdnode/common';
import { expect, test } from 'vitest';
import { A, B, METERS, errorCodeOf } from '../../test/sole-vnode.ts';
import { UndoVnode } from '../../test/undo-vnode.ts';

/** Statement 1 has three files: one with two frames, an empty one, and one with a frame. */
function withFiles(): UndoVnode {
  const host = new UndoVnode().fill(5);
  for (const times of [[0, 1], [99], [2]]) {
    for (const at of times) host.delete(1, at);
    host.vnode.flush();
  }
  return host;
}

test('pages follow the frames through all files, and one can be read again', () => {
  const host = withFiles();
  expect(host.savedTimes(1)).toEqual([0, 1, 2]);
  const [first, second] = host.pages(1)!;
  expect(host.page(1, first!.next)).toEqual(second);
});

test('a page names its record, and its tables as they are now', () => {
  const host = new UndoVnode().fill(2, [A, B]);
  host.delete(1, 0, 1, METERS);
  const version = host.vnode.appliedVersion;
  host.change({ kind: 'rename', uid: A, name: 'renamed' }, { kind: 'dropTables', uids: [B] });
  const tables = [
    { uid: A, name: 'renamed', rows: 2 },
    { uid: B, name: '', rows: 2 },
  ];
  expect(host.pages(1)).toMatchObject([{ version, schemaUid: METERS, tables }]);
});

test('a reader waits at its position while its own statement is being saved', () => {
  const host = withFiles();
  const { next } = host.pages(1)![0]!;
  host.delete(2, 3);
  expect([1, 2, 3].map((id) => host.page(id).kind)).toEqual(['rows', 'later', 'none']);
  host.delete(1, 4);
  expect(host.page(1, next)).toEqual({ kind: 'later', next });
});

test.each([
  ['of another replica', { dnodeId: 2 }, [1]],
  ['in an unknown file', { file: 99 }, [1]],
  ['in a statement that was trimmed', {}, []],
])('a position %s is refused', (_, changed, keptIds) => {
  const host = withFiles();
  const position = { ...host.pages(1)![0]!.next, ...changed };
  host.trim(2, keptIds);
  expect(errorCodeOf(() => host.page(1, position))).toBe(ErrorCode.VND_ACTION_NEED_REPROCESSED);
});

test('a file that is cut fails the read', () => {
  const host = withFiles();
  const handle = host.fs.open(`/v/undo/${host.vnode.undo.files.filesOf(1)[0]!.name}`, 'write');
  handle.truncate(handle.size() - 1);
  handle.close();
  expect(() => host.pages(1)).toThrow(CorruptionError);
});
