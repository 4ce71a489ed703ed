/** Each purpose is compared with what removing its data then frees. */
import { ErrorCode, MS_PER_DAY, seededRandom } from '@tdnode/common';
import type { Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import {
  A,
  B,
  METERS,
  PUMP,
  SCHEMA,
  SoleVnode,
  creationOf,
  errorCodeOf,
} from '../test/sole-vnode.ts';
import { advanceFlush } from './flush-request.ts';
import type { SegmentSpace } from './segment-space.ts';

/** Three tables of the same size, with rows of the last four days. */
function filled(): SoleVnode {
  const host = new SoleVnode();
  const random = seededRandom(1);
  for (const uid of [A, B, PUMP]) {
    const rows = Array.from({ length: 4000 }, (_, i) => ({
      uid,
      at: (i - 4000) * (MS_PER_DAY / 1000),
      v: Math.floor(random.next() * 2 ** 40),
    }));
    host.run(host.submitOf(undefined, rows));
  }
  host.vnode.flush();
  return host;
}

function settled({ vnode }: SoleVnode, mayCompact = true): SegmentSpace {
  while (vnode.runSlice(0, mayCompact) === 'more');
  const space = vnode.segmentSpace;
  const others = space.droppedBytes + space.movedBytes + space.expiredBytes + space.garbageBytes;
  expect(space.liveBytes + others).toBe(vnode.store.stats().fileBytes);
  expect(space.isMeasured).toBe(true);
  return space;
}

const hide = (...uids: number[]): Change => ({ kind: 'hide', uids, isComplete: false });
const WITHOUT_V = { ...SCHEMA, version: 2, columns: SCHEMA.columns.toSpliced(1, 1) };

test.each<[string, 'droppedBytes' | 'movedBytes', number[], Change[], Change]>([
  ['a table', 'droppedBytes', [B], [hide(B)], { kind: 'dropTables', uids: [B] }],
  ['a supertable', 'droppedBytes', [METERS], [hide(METERS)], { kind: 'dropStable', uid: METERS }],
  [
    'a moved table',
    'movedBytes',
    [],
    [{ kind: 'release', after: 0, target: 3, uids: [A] }],
    { kind: 'purgeMoved', upTo: 3 },
  ],
  [
    'a column',
    'droppedBytes',
    [],
    [
      { kind: 'keepColumns', uid: METERS, columns: [SCHEMA.columns[1]!] },
      { kind: 'putSchema', uid: METERS, name: 'm', isStable: true, schema: WITHOUT_V },
    ],
    { kind: 'keepColumns', uid: METERS, columns: [] },
  ],
])('%s counts as %s, then as garbage, and is then freed', (_, purpose, uids, drop, purge) => {
  const host = filled();
  const all = settled(host).liveBytes;
  host.change(...drop);
  expect(host.vnode.segmentSpace.isMeasured).toBe(false);
  const { [purpose]: bytes, droppedByUid } = settled(host);
  expect([...droppedByUid.keys()]).toEqual(uids);
  host.inEveryState(() => expect(settled(host)[purpose]).toBe(bytes));
  host.change(purge);
  expect(settled(host, false).garbageBytes / bytes).toBeCloseTo(1, 2);
  expect((all - settled(host).liveBytes) / bytes).toBeCloseTo(1, 1);
  expect(settled(host).garbageBytes).toBe(0);
});

test('each of many dropped tables has its share', () => {
  const host = new SoleVnode();
  const uids = Array.from({ length: 400 }, (_, i) => 1000 + i).filter((uid) => uid % 100 > 0);
  for (const uid of uids) host.change(...creationOf(uid));
  host.insert(...uids.map((uid) => ({ uid, at: 0, v: uid })));
  host.vnode.flush();
  host.change(hide(...uids));
  const { droppedBytes, droppedByUid } = settled(host);
  const share = Math.floor(droppedBytes / uids.length);
  expect(droppedByUid).toEqual(new Map(uids.map((uid) => [uid, share])));
});

test("rows expire by their supertable's keep, or else by the database's", () => {
  const host = filled();
  const all = settled(host).liveBytes;
  host.configure({ options: { ...host.vnode.options, keep: [3, 3, 3] } });
  expect(settled(host).expiredBytes / all).toBeCloseTo(1 / 4, 1);
  host.configure({ stableKeeps: [{ uid: METERS, days: 1 }] });
  expect(settled(host).expiredBytes / all).toBeCloseTo((3 + 3 + 1) / 12, 1);
});

test('without room, a compaction of all files fails, and that of a purge waits', () => {
  const host = filled();
  host.change({ kind: 'dropTables', uids: [B] });
  host.vnode.flush();
  host.disk.free = 100;
  const version = host.vnode.appliedVersion;
  const poll = (onlyGarbage: boolean): string =>
    advanceFlush(host.vnode, { version, compacts: true, onlyGarbage }).kind;
  expect([poll(true), poll(false)]).toEqual(['compacting', 'compacting']);
  settled(host);
  expect(errorCodeOf(() => poll(false))).toBe(ErrorCode.TDB_NO_DISKSPACE);
  expect(poll(true)).toBe('compacting');
  host.disk.free = Infinity;
  host.clock.advance(1000);
  settled(host);
  expect([poll(true), poll(false)]).toEqual(['done', 'done']);
});
