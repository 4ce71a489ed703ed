/** The mnode drops the tables that a vnode reports as expired, so any doubt must keep a table. */
import { MS_PER_DAY as DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { A, B, SoleVnode } from '../../test/sole-vnode.ts';
import { expiredTables } from './expired-tables.ts';

const OLD = -10 * DAY;
const UNCONFIRMED = expect.objectContaining({
  detail: expect.stringContaining('does not confirm'),
});

/** `A` has a flushed row at `OLD`, and `B` has none. */
function withOldRow(services = {}): SoleVnode {
  const host = new SoleVnode({}, services);
  host.insert({ at: OLD, v: 1 });
  host.vnode.flush();
  return host;
}

/** Those of `A` and `B` that have no row from `keptFrom` on. */
function expired({ vnode, start }: SoleVnode, keptFrom: number, request = {}): number[] {
  const keptFromMs = Float64Array.of(start + keptFrom, start + keptFrom);
  const all = { vgId: 2, nowMs: start, uids: Float64Array.of(A, B), keptFromMs, onlySealed: false };
  return [...expiredTables(vnode, { ...all, ...request })];
}

test.each([
  [OLD + 1, [A, B]],
  [OLD, [B]],
  [-Infinity, [B]],
])('if rows are kept from %d on, %j have expired', (keptFrom, uids) => {
  expect(expired(withOldRow(), keptFrom)).toEqual(uids);
});

test('each table is judged by its own time', () => {
  const host = withOldRow();
  const keptFromMs = Float64Array.of(host.start, -Infinity);
  expect(expired(host, 0, { uids: Float64Array.of(B, A), keptFromMs })).toEqual([B]);
});

test.each<[string, (host: SoleVnode) => void]>([
  ['an old row that is not flushed', (host) => host.insert({ at: OLD - 1, v: 1 })],
  [
    'a row in the future',
    (host) => {
      host.insert({ at: DAY, v: 1 });
      host.vnode.flush();
    },
  ],
  ['moved', (host) => host.change({ kind: 'release', after: 0, target: 7, uids: [A] })],
  ['been purged', (host) => host.change({ kind: 'dropTables', uids: [A] })],
  [
    'lost rows to corruption',
    ({ vnode: { store, meta } }) => {
      store.healer.hasHole = (tid) => tid === meta.tables.find(A);
    },
  ],
])('a table has not expired if it has %s', (_, prepare) => {
  const host = withOldRow();
  prepare(host);
  expect(expired(host, 0)).toEqual([B]);
});

test('a row that keep hides still keeps its table', () => {
  const host = withOldRow();
  host.configure({ options: { ...host.vnode.options, keep: [5, 5, 5] } });
  expect([host.rows(), expired(host, -Infinity)]).toEqual([[], [B]]);
});

test('the second round reports only sealed tables', () => {
  const host = withOldRow();
  host.change({ kind: 'seal', uids: [A] });
  expect(expired(host, 0, { onlySealed: true })).toEqual([A]);
});

test("a vnode refuses if the mnode's time is over five minutes ahead, or the clocks disagree", () => {
  const host = withOldRow();
  const ahead = (ms: number) => expired(host, 0, { nowMs: host.start + ms });
  expect(ahead(300_000)).toEqual([A, B]);
  expect(() => ahead(300_001)).toThrow(UNCONFIRMED);
  host.clock.jump(40 * DAY);
  expect(() => ahead(40 * DAY)).toThrow(UNCONFIRMED);
  expect(() => expired(withOldRow({ clocksAgree: () => false }), 0)).toThrow(UNCONFIRMED);
});
