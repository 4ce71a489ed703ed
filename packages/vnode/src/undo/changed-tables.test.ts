/** Which tables, times and columns a record saves. */
import { RecordType, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { A, B, METERS, PLAIN, PUMP, SCHEMA } from '../../test/sole-vnode.ts';
import { UndoVnode } from '../../test/undo-vnode.ts';
import { payloadOf } from '../vnode-write.ts';

const KEEP = { kind: 'keepDeleted', undoId: 1, rollups: [] } as const;
const [STATES, STATES_OF_A, STATES_OF_B] = [400, 401, 402];

const savedKeys = (host: UndoVnode) => host.saved(1)!.map(([uid, at]) => [uid, at]);
const keysOf = (uid: number, times: number[]) => times.map((at) => [uid, at]);

test.each([
  ['a child table', [B], [B]],
  ['two child tables', [B, A], [B, A]],
  ['a normal table', [PLAIN], [PLAIN]],
  ['a supertable', [METERS], [A, B]],
  ['an unknown table', [999], []],
])('a delete from %s saves its range with both bounds', (_, named, saved) => {
  const host = new UndoVnode().fill(4, [A, B, PUMP, PLAIN]);
  host.change(...named.map((uid) => host.deletion(uid, 1, 2)), KEEP);
  expect(savedKeys(host)).toEqual(saved.flatMap((uid) => keysOf(uid, [1, 2])));
});

test.each<[string, Change, number]>([
  ['is dropped', { kind: 'dropTables', uids: [A] }, 0],
  ['a split has moved', { kind: 'release', after: 0, target: 5, uids: [A] }, 5],
])('a table that %s is left out', (_, change, lastSplit) => {
  const host = new UndoVnode().fill(1, [A, B]);
  host.change(change);
  host.change({ kind: 'placement', lastSplit }, host.deletion(METERS, 0, 0), KEEP);
  expect(savedKeys(host)).toEqual([[B, 0]]);
});

test('the values of a dropped column are saved while it can come back', () => {
  const host = new UndoVnode();
  host.insert({ at: 0, v: 1, note: 'a' });
  const schema = { ...SCHEMA, version: 2, columns: SCHEMA.columns.slice(0, 2) };
  host.change(
    { kind: 'keepColumns', uid: METERS, columns: SCHEMA.columns.slice(2) },
    { kind: 'putSchema', uid: METERS, name: 'meters', isStable: true, schema },
  );
  host.delete(1, 0);
  expect(host.saved(1)).toEqual([[A, 0, 1, 'a']]);
});

test.each([
  { uid: STATES, before: 1, removedBefore: 0, windows: [] },
  { uid: STATES, before: 3, removedBefore: 0, windows: [1, 2] },
  { uid: STATES, before: 0, removedBefore: 2, windows: [1] },
  { uid: STATES, before: 9, removedBefore: 0, windows: [1, 2, 3] },
  { uid: 999, before: 9, removedBefore: 0, windows: [] },
])(
  "a rollup's windows come first, if their rows have expired: %j",
  ({ uid, before, removedBefore, windows }) => {
    const host = new UndoVnode();
    const tables = [
      { uid: STATES_OF_A, name: 'of_a', tags: [A] },
      { uid: STATES_OF_B, name: 'of_b', tags: [B] },
    ];
    host.change(
      { kind: 'putSchema', uid: STATES, name: 'states', isStable: true, schema: SCHEMA },
      { kind: 'createTables', schemaUid: STATES, tables },
    );
    host.fill(5, [A, STATES_OF_A, STATES_OF_B]);
    const source = host.vnode.meta.schema(METERS)!;
    Object.assign(source, {
      expiry: { ...source.expiry, removedBefore: host.start + removedBefore },
    });
    host.change(host.deletion(A, 1, 3), {
      ...KEEP,
      rollups: [{ uid, before: host.start + before }],
    });
    expect(savedKeys(host)).toEqual([...keysOf(STATES_OF_A, windows), ...keysOf(A, [1, 2, 3])]);
  },
);

test.each<[Change, unknown]>([
  [{ kind: 'dropTables', uids: [A] }, [[B, 0, 0, null]]],
  [{ kind: 'dropStable', uid: METERS }, undefined],
])('a correction that is replayed on metadata after %j saves %j', (drop, saved) => {
  const host = new UndoVnode().fill(1, [A, B]);
  const write = host.submitOf({ mode: 'erase', sender: 5, number: 1, undoId: 1 }, [
    { at: 0 },
    { uid: B, at: 0 },
  ]);
  host.change(drop);
  const version = host.vnode.appliedVersion + 1;
  host.vnode.replay({ version, type: RecordType.submit, payload: payloadOf(write) });
  expect(host.saved(1)).toEqual(saved);
});
