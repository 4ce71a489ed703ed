/** A step of `update` or of `delete` by value applies once, and only to the values that it has read. */
import { ErrorCode, SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { A, B, METERS, SCHEMA, SoleVnode, errorCodeOf, type Row } from '../test/sole-vnode.ts';
import { runWrites } from './run-writes.ts';

const READ = { at: 0, v: 1, note: 'a' };
const CHANGED = ErrorCode.VND_ACTION_NEED_REPROCESSED;

function withRow(update = 0): SoleVnode {
  const host = new SoleVnode({ update });
  host.insert(READ);
  return host;
}

/** Sets `v` in the rows that were read. */
function updateOf(host: SoleVnode, read: Row[], v: number, id = { sender: 5, number: 1 }) {
  const rows = read.map((row) => ({ ...row, v }));
  return host.submitOf({ mode: 'replace', ...id }, rows, read);
}

function eraseOf(host: SoleVnode, read: Row[]) {
  const rows = read.map(({ uid, at }) => ({ uid, at }));
  return host.submitOf({ mode: 'erase', sender: 5, number: 1 }, rows, read);
}

test.each([0, 1, 2])('an update replaces its rows and no others, with update %i', (update) => {
  const host = withRow(update);
  host.insert({ ...READ, at: 1 }, { ...READ, uid: B });
  host.vnode.flush();
  const mark = { mode: 'replace', sender: 5, number: 1 } as const;
  host.run(host.submitOf(mark, [{ at: 0, v: 2, note: null }], [READ]));
  host.inEveryState(() => {
    expect(host.rows(A)).toEqual([
      [0, 2, null],
      [1, 1, 'a'],
    ]);
    expect(host.rows(B)).toEqual([[0, 1, 'a']]);
  });
});

test('a delete by value leaves the rows in between, and its times can be written again', () => {
  const host = withRow();
  host.insert({ ...READ, at: 1 }, { ...READ, at: 2 }, { ...READ, uid: B });
  host.vnode.flush();
  host.run(eraseOf(host, [READ, { ...READ, at: 2 }]));
  host.insert({ at: 2, v: 9 });
  expect(host.vnode.meta.hasCorrections).toBe(true);
  host.inEveryState(() => {
    expect(host.rows(A)).toEqual([
      [1, 1, 'a'],
      [2, 9, null],
    ]);
    expect(host.times(B)).toEqual([0]);
  });
});

test.each([
  ['another number', { v: 2 }, {}],
  ['another string', { note: 'b' }, {}],
  ['a longer string', { note: 'ab' }, {}],
  ['NULL in place of 0', { v: null }, { v: 0 }],
  ['0 in place of NULL', { v: 0 }, { v: null }],
  ['an empty string in place of NULL', { note: '' }, { note: null }],
  ['an integer that rounds to the same double', { v: 2n ** 60n + 1n }, { v: 2n ** 60n }],
  ['been deleted', { at: 1 }, {}],
])('a step changes nothing if one of its rows has %s', (_, stored, read) => {
  const host = withRow();
  host.insert({ ...READ, uid: B, ...stored });
  const state = () => [host.rows(A), host.rows(B), host.vnode.replica.lastVersion];
  const before = state();
  const rows = [READ, { ...READ, uid: B, ...read }];
  expect(errorCodeOf(() => host.run(updateOf(host, rows, 7)))).toBe(CHANGED);
  expect(errorCodeOf(() => host.run(eraseOf(host, rows)))).toBe(CHANGED);
  expect(state()).toEqual(before);
});

test('NULLs and integers of any size count as unchanged', () => {
  const host = new SoleVnode();
  const rows = [null, 3, 2n ** 60n].map((v, at) => ({ at, v, note: null }));
  host.insert(...rows);
  host.run(eraseOf(host, rows));
  expect(host.rows()).toEqual([]);
});

test('a step sees the writes before it in its batch', () => {
  const host = new SoleVnode();
  const writes = [
    host.submitOf(undefined, [READ]),
    updateOf(host, [READ], 2),
    updateOf(host, [READ], 3, { sender: 6, number: 1 }),
  ];
  runWrites(host.vnode, writes);
  expect(writes.map(({ error }) => error?.code)).toEqual([undefined, undefined, CHANGED]);
  expect(host.rows()).toEqual([[0, 2, 'a']]);
});

test('a step that is sent again has no effect, even if its row has the former value again', () => {
  const host = withRow(1);
  host.run(updateOf(host, [READ], 2, { sender: 5, number: 2 }));
  host.insert(READ);
  host.inEveryState(() => {
    for (const number of [1, 2]) host.run(updateOf(host, [READ], 2, { sender: 5, number }));
    expect(host.rows()).toEqual([[0, 1, 'a']]);
  });
  host.run(updateOf(host, [READ], 3, { sender: 5, number: 3 }));
  expect(host.rows()).toEqual([[0, 3, 'a']]);
});

test('a refused step can be sent again under its number', () => {
  const host = withRow();
  expect(errorCodeOf(() => host.run(updateOf(host, [{ ...READ, v: 0 }], 2)))).toBe(CHANGED);
  host.run(updateOf(host, [READ], 2));
  expect(host.rows()).toEqual([[0, 2, 'a']]);
});

test('a column that was added meanwhile stops an update, but not a delete', () => {
  const host = withRow();
  const added = { name: 'w', type: SqlType.INT, bytes: 4, colId: 4 };
  const schema = { ...SCHEMA, version: 2, columns: [...SCHEMA.columns, added] };
  host.change({ kind: 'putSchema', uid: METERS, name: 'm', isStable: true, schema });
  expect(errorCodeOf(() => host.run(updateOf(host, [READ], 2)))).toBe(
    ErrorCode.TDB_IVD_TB_SCHEMA_VERSION,
  );
  host.run(eraseOf(host, [READ]));
  expect(host.rows()).toEqual([]);
});

test('a step does not change a dropped table', () => {
  const host = withRow();
  host.change({ kind: 'hide', isComplete: false, uids: [A] });
  expect(errorCodeOf(() => host.run(eraseOf(host, [READ])))).toBe(ErrorCode.TDB_INVALID_TABLE_ID);
  host.change({ kind: 'reveal', uid: A, name: 'a' });
  expect(host.times()).toEqual([0]);
});

test('a disk without reserve takes a delete, but no update', () => {
  const host = withRow();
  const refusal = new Error('the disk is nearly full');
  host.vnode.replica.spaceRefusal = () => refusal;
  expect(() => host.run(updateOf(host, [READ], 2))).toThrow(refusal);
  host.run(eraseOf(host, [READ]));
  expect(host.rows()).toEqual([]);
});

test('steps and overwrites wait while the store has too many tombstones', () => {
  const host = withRow();
  Object.defineProperty(host.vnode.store, 'hasTooManyTombstones', { value: true });
  const overwrite = host.submitOf({ rule: 'overwrite' }, [{ at: 0, v: 2 }]);
  for (const write of [eraseOf(host, [READ]), overwrite])
    expect(errorCodeOf(() => host.run(write))).toBe(ErrorCode.VND_IS_FLOWCTRL);
  expect(host.rows()).toEqual([[0, 1, 'a']]);
});
