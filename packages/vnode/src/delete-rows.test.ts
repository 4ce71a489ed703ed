/** Deletes of time ranges, drops, and the marks of dropped, sealed and moved tables. */
import { ErrorCode } from '@tdnode/common';
import { Level, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import {
  A,
  B,
  METERS,
  PLAIN,
  PUMP,
  SoleVnode,
  creationOf,
  errorCodeOf,
} from '../test/sole-vnode.ts';
import { rowRanges } from './row-ranges.ts';
import { VnodeScan } from './vnode-scan.ts';

const TABLES = [A, B, PUMP, PLAIN];
const ALL = [0, 1, 2, 3];

/** Each table has the rows 0 and 1 in a file, and 2 and 3 in memory. */
function withRows(): SoleVnode {
  const host = new SoleVnode();
  for (const at of ALL) {
    host.insert(...TABLES.map((uid) => ({ uid, at, v: 1 })));
    if (at === 1) host.vnode.flush();
  }
  return host;
}

function deletion({ start }: SoleVnode, uid: number): Change {
  return { kind: 'deleteRows', uid, isStable: uid === METERS, from: start + 1, to: start + 2 };
}

const hide = (...uids: number[]): Change => ({ kind: 'hide', isComplete: false, uids });
const release = (after: number, target: number, ...uids: number[]): Change => ({
  kind: 'release',
  after,
  target,
  uids,
});
const timesOf = (host: SoleVnode) => TABLES.map((uid) => host.times(uid));
const childrenOf = (scan: VnodeScan) => Array.from(scan.childTables(METERS), ({ uid }) => uid);

test.each([
  ['a child table', B, [B]],
  ['a normal table', PLAIN, [PLAIN]],
  ['a supertable', METERS, [A, B]],
  ['an unknown table', 999, []],
])('a delete from %s takes both its bounds, and nothing else', (_, uid, affected) => {
  const host = withRows();
  host.change(deletion(host, uid));
  const expected = TABLES.map((one) => (affected.includes(one) ? [0, 3] : ALL));
  host.inEveryState(() => expect(timesOf(host)).toEqual(expected));
});

test('a delete that is sent again spares the rows that were written since', () => {
  const host = withRows();
  const send = (sender: number, number: number) =>
    host.change(deletion(host, A), { kind: 'once', sender, number });
  send(5, 2);
  host.insert({ at: 1, v: 2 });
  host.inEveryState(() => {
    for (const number of [1, 2]) send(5, number);
    expect(host.times()).toEqual([0, 1, 3]);
  });
  send(6, 1);
  expect(host.times()).toEqual([0, 3]);
});

test('a change above the feature level is not logged', () => {
  const host = new SoleVnode({}, { featureLevel: () => Level.exactMerges - 1 });
  const { lastVersion } = host.vnode.replica;
  const change = { kind: 'inheritRemoval', uid: METERS, removedBefore: 1 } as const;
  expect(errorCodeOf(() => host.change(change))).toBeDefined();
  expect(host.vnode.replica.lastVersion).toBe(lastVersion);
});

test("the mnode's changes are refused out of sequence, so that no drop is repeated", () => {
  const host = withRows();
  host.change({ kind: 'sequence', after: 0, last: 2 });
  const drop = (after: number) =>
    host.change({ kind: 'sequence', after, last: 9 }, { kind: 'dropTables', uids: [A] });
  host.inEveryState(() => {
    for (const after of [0, 3])
      expect(errorCodeOf(() => drop(after))).toBe(ErrorCode.TDB_INVALID_ACTION);
    expect(host.times()).toEqual(ALL);
  });
});

test.each<[Change, number[]]>([
  [{ kind: 'dropTables', uids: [A, PLAIN] }, [A, PLAIN]],
  [{ kind: 'dropStable', uid: METERS }, [A, B]],
])('%j takes the rows out of the store, and leaves no mark', (drop, gone) => {
  const host = withRows();
  const tids = gone.map((uid) => host.vnode.meta.tables.find(uid));
  host.change(hide(...gone), drop, ...creationOf(A, B), ...creationOf(PLAIN));
  host.insert({ at: 0, v: 2 });
  host.inEveryState(() => {
    const others = TABLES.slice(1).map((uid) => (gone.includes(uid) ? [] : ALL));
    expect(timesOf(host)).toEqual([[0], ...others]);
    const spec = { colIds: [], types: [], from: -Infinity, to: Infinity, descending: false };
    for (const tid of tids) expect(host.vnode.store.cursor(tid, spec).next()).toBeUndefined();
  });
});

test('a dropped table is neither read nor counted, and an undrop brings back all its rows', () => {
  const host = withRows();
  host.change(hide(A), hide(PLAIN));
  host.inEveryState(() => {
    const scan = new VnodeScan(host.vnode);
    expect(timesOf(host)).toEqual([[], ALL, ALL, []]);
    expect([childrenOf(scan), scan.childTableCount(METERS)]).toEqual([[B], 1]);
    expect(host.vnode.stats().tables).toBe(2);
  });
  host.change({ kind: 'reveal', uid: A, name: 'back' });
  expect(timesOf(host)).toEqual([ALL, ALL, ALL, []]);
  expect(new VnodeScan(host.vnode).table(A)?.name).toBe('back');
});

test('a complete list of dropped tables replaces the earlier one, and ends all seals', () => {
  const host = withRows();
  host.change(hide(A), { kind: 'seal', uids: [PUMP] });
  host.change({ kind: 'hide', isComplete: true, uids: [B] });
  host.insert({ uid: PUMP, at: 4, v: 1 });
  expect(timesOf(host)).toEqual([ALL, [], [...ALL, 4], ALL]);
});

test.each<[string, Change, Change, number]>([
  ['dropped', hide(A), { kind: 'reveal', uid: A, name: 'a' }, ErrorCode.TDB_INVALID_TABLE_ID],
  [
    'sealed',
    { kind: 'seal', uids: [A] },
    { kind: 'seal', uids: [] },
    ErrorCode.TDB_TABLE_RECONFIGURE,
  ],
  ['moved', release(0, 7, A), release(0, 0), ErrorCode.TDB_TABLE_RECONFIGURE],
])('a %s table takes no row, delete or tag until that is undone', (_, mark, undo, code) => {
  const host = withRows();
  host.change(mark);
  host.insert({ uid: B, at: 4, v: 1 });
  host.inEveryState(() => {
    expect(errorCodeOf(() => host.insert({ at: 4, v: 1 }))).toBe(code);
    expect(errorCodeOf(() => host.change(deletion(host, A)))).toBe(code);
    const tag = { kind: 'setTag', uid: A, colId: 1, value: 2 } as const;
    expect(errorCodeOf(() => host.change(tag))).toBe(code);
  });
  host.change(undo);
  host.insert({ at: 5, v: 1 });
  expect([host.times(), host.vnode.meta.tagsOf(A)]).toEqual([[...ALL, 5], [1]]);
});

test('the tables of a dropped supertable take no rows', () => {
  const host = withRows();
  host.change(hide(METERS));
  expect(errorCodeOf(() => host.insert({ at: 4, v: 1 }))).toBe(ErrorCode.TDB_INVALID_TABLE_ID);
  expect(host.vnode.stats().tables).toBe(2);
});

test('a moved table is read only by queries that were planned before its split', () => {
  const host = withRows();
  host.change(release(0, 7, A), release(7, 9, B));
  host.inEveryState(() =>
    expect([0, 7, 9].map((split) => childrenOf(new VnodeScan(host.vnode, split)))).toEqual([
      [A, B],
      [B],
      [],
    ]),
  );
});

test('a delete from a supertable must know the last split', () => {
  const host = withRows();
  host.change(release(0, 7, A));
  const send = (lastSplit: number) =>
    host.change({ kind: 'placement', lastSplit }, deletion(host, METERS));
  expect(errorCodeOf(() => send(6))).toBe(ErrorCode.TDB_TABLE_RECONFIGURE);
  expect(host.times(B)).toEqual(ALL);
  send(7);
  expect(host.times(B)).toEqual([0, 3]);
});

test('the purge after a split spares the tables of aborted and later splits', () => {
  const host = withRows();
  host.change(release(0, 5, PUMP), release(0, 7, A), release(7, 9, B));
  host.change({ kind: 'purgeMoved', upTo: 7 });
  host.inEveryState(() => expect(timesOf(host)).toEqual([[], ALL, ALL, ALL]));
});

test('row ranges include dropped tables, but not moved or unknown ones', () => {
  const host = withRows();
  host.change(hide(A), release(0, 7, B));
  expect(rowRanges(host.vnode, Float64Array.of(A, B, 999))).toEqual([
    { uid: A, from: host.start, to: host.start + 3 },
  ]);
});
