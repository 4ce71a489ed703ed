/** What readers of the feed learn of deletes, corrections and drops. */
import { decode } from '@tdnode/codec';
import { BATCH_BYTES, cellAt, decodeBatch, type Batch, type Cell } from '@tdnode/common';
import { OLDEST_OFFSET, feedFrame, type Change } from '@tdnode/contracts';
import { runFragment } from '@tdnode/query';
import { expect, test } from 'vitest';
import { A, B, METERS, PUMP, PUMPS, SoleVnode } from '../../test/sole-vnode.ts';
import type { Vnode } from '../vnode.ts';
import { nameOf } from './events.ts';
import { readFeed } from './read-feed.ts';

/** The offset after the creation of the tables. */
const FIRST = 2;
const TIMES = { selection: { kind: 'times', schemaUid: METERS } };
const HIDE: Change = { kind: 'hide', isComplete: false, uids: [A] };
const REVEAL: Change = { kind: 'reveal', uid: A, name: 'back' };

/**
 * One response: its header, its batches, the cells of all rows with their table's name last, and the
 * mode and uid of each table that has rows in it.
 */
function read({ vnode }: SoleVnode, request = {}) {
  vnode.sync();
  vnode.replica.persist();
  const frames = [];
  const batches: Batch[] = [];
  const cells: Cell[][] = [];
  const rows: [string, number][] = [];
  const whole = { selection: { kind: 'database' }, from: FIRST, splits: [], ...request };
  for (const bytes of readFeed(vnode, whole, runFragment)) {
    if (bytes === undefined) continue;
    const frame = decode(feedFrame, bytes);
    if (frame !== undefined) {
      frames.push(frame);
      continue;
    }
    const batch = decodeBatch(bytes);
    const { mode = 'insert' } = frames.at(-1);
    batches.push(batch);
    for (let row = 0; row < batch.rows; row++)
      cells.push(batch.columns.map((column) => cellAt(column, row)));
    const names = new Set(cells.slice(-batch.rows).map((row) => textOf(row.at(-1))));
    for (const name of names) rows.push([mode, uidOf(vnode, name)]);
  }
  return { ...frames[0], batches, cells, rows };
}

/** With `withIds`, a table's name in a batch is its uid. */
const uidOf = ({ meta }: Vnode, name: string): number =>
  [A, B, PUMP].find((uid) => nameOf(meta, uid) === name) ?? Number(name);

const textOf = (cell: Cell): string => Buffer.from(cell).toString();

function erase(host: SoleVnode, ...times: number[]): void {
  const rows = times.map((at) => ({ at }));
  host.run(host.submitOf({ mode: 'erase' }, rows));
}

test('a subscriber gets updated rows and no erased ones, and a pipe gets both in order', () => {
  const host = new SoleVnode();
  erase(host, 0);
  host.run(host.submitOf({ mode: 'replace' }, [{ uid: B, at: 0, v: 1 }]));
  expect(read(host).rows).toEqual([['insert', B]]);
  expect(read(host, { withEvents: true }).rows).toEqual([
    ['erase', A],
    ['replace', B],
  ]);
});

test('rows come table after table and in write order, with NULL for what a write has left out', () => {
  const host = new SoleVnode();
  const wide = 2n ** 60n + 1n;
  host.insert(
    { at: 5, v: 1 },
    { uid: B, at: 0, note: Buffer.from('b') },
    { uid: PUMP, at: 0, v: 2 },
    { at: 3, v: wide, note: Buffer.from('a') },
    { at: 5, v: null },
  );
  const readable = read(host).cells.map(([time, v, note, name]) => [
    textOf(name),
    time - host.start,
    v === null ? null : BigInt(v),
    note === null ? null : textOf(note),
  ]);
  expect(readable).toEqual([
    [`t${A}`, 5, 1n, null],
    [`t${A}`, 3, wide, 'a'],
    [`t${A}`, 5, null, null],
    [`t${B}`, 0, null, 'b'],
    [`t${PUMP}`, 0, 2n, null],
  ]);
});

test.each([
  ['many', 10_000, () => 1],
  ['a few long', 3000, (row: number) => (row >= 1400 && row < 1600 ? 16_000 : 1)],
])('a write of %s strings is cut into bounded batches', (_kind, count, lengthOf) => {
  const host = new SoleVnode();
  const written = Array.from({ length: count }, (_, at) => ({
    uid: at < count / 2 ? A : B,
    at,
    v: at,
    note: Buffer.alloc(lengthOf(at), 'n'),
  }));
  host.run(host.submitOf(undefined, written));
  const { batches, cells } = read(host);
  expect(batches.length).toBeGreaterThan(2);
  for (const { columns } of batches)
    expect(columns[2].bytes.length).toBeLessThanOrEqual(BATCH_BYTES);
  expect(
    cells.map(([time, v, note, name]) => [time - host.start, v, note.length, textOf(name)]),
  ).toEqual(written.map(({ uid, at, note }) => [at, at, note.length, `t${uid}`]));
});

test('a pipe gets nothing that came from its target, and nothing of other supertables', () => {
  const host = new SoleVnode();
  host.run(host.submitOf({ copiedFrom: 8 }, [{ at: 0, v: 1 }]));
  host.run(host.submitOf({ copiedFrom: 9 }, [{ uid: B, at: 0, v: 1 }]));
  host.insert({ uid: PUMP, at: 0, v: 1 });
  const uidsOf = (request: object) => read(host, request).rows.map(([, uid]) => uid);
  expect(uidsOf({ exceptFrom: 8 })).toEqual([B, PUMP]);
  expect(uidsOf({ supertable: `t${PUMPS}` })).toEqual([PUMP]);
});

test('the rows of a dropped table are withheld, and sent once after its undrop', () => {
  const host = new SoleVnode();
  host.insert({ at: 0, v: 1 }, { uid: B, at: 0, v: 1 });
  host.change(HIDE);
  const first = read(host);
  host.change(REVEAL);
  const second = read(host, { from: first.next, history: first.history });
  expect([first.rows, second.rows]).toEqual([[['insert', B]], [['insert', A]]]);
  expect(second.history.skipped).toEqual([]);
});

test('a pipe gets the rows of a dropped table, and is told of those of a purged one', () => {
  const host = new SoleVnode();
  host.insert({ at: 0, v: 1 }, { uid: B, at: 0, v: 1 });
  host.change(HIDE, { kind: 'dropTables', uids: [B] });
  expect(read(host, { withEvents: true, withIds: true })).toMatchObject({
    rows: [['insert', A]],
    events: [{ kind: 'unreadable', uid: B }],
  });
});

test('deletes, drops and undrops are events, and the purge after a split is none', () => {
  const host = new SoleVnode();
  host.change({ kind: 'deleteRows', uid: METERS, isStable: true, from: 3, to: 5 }, HIDE, REVEAL);
  host.change({ kind: 'release', after: 0, target: 7, uids: [B] }, { kind: 'purgeMoved', upTo: 7 });
  host.change({ kind: 'dropStable', uid: PUMPS });
  expect(read(host, { withEvents: true }).events).toMatchObject([
    { kind: 'deleted', uid: METERS, from: 3, to: 5, isRetraction: false },
    { kind: 'dropped', uid: A },
    { kind: 'undropped', uid: A, name: 'back' },
    { kind: 'purged', uid: PUMPS },
  ]);
});

test('offsets before a purged split, or beyond the WAL, are missing', () => {
  const host = new SoleVnode();
  host.change({ kind: 'release', after: 0, target: 7, uids: [B] });
  const splits = [{ vgId: 7, offset: FIRST }];
  expect(read(host, { splits }).status).toBe('ok');
  host.change({ kind: 'purgeMoved', upTo: 7 });
  expect(read(host, { splits }).status).toBe('missing');
  const { next, status, begin } = read(host, { splits, from: OLDEST_OFFSET });
  expect([status, begin]).toEqual(['ok', FIRST + 1]);
  expect(read(host, { from: next }).status).toBe('ok');
  expect(read(host, { from: next + 1 })).toMatchObject({ cause: { kind: 'abandoned' } });
});

test('a position from another history of the WAL is refused', () => {
  const [host, other] = [new SoleVnode(), new SoleVnode()];
  other.clock.advance(5000);
  host.insert({ at: 0, v: 1 });
  other.insert({ at: 0, v: 2 });
  const { next: from, history } = read(other);
  expect(read(other, { from, history }).status).toBe('ok');
  expect(read(host, { from, history })).toMatchObject({ cause: { kind: 'abandoned' } });
});

test('a continuous query is told the times of erased rows as a retraction', () => {
  const host = new SoleVnode();
  erase(host, 3, 5);
  expect(read(host, TIMES).events).toMatchObject([
    { kind: 'deleted', uid: A, from: host.start + 3, to: host.start + 5, isRetraction: true },
  ]);
});

test('the states of a rollup are outdated by later rows and deletes, and all of them by an undrop', () => {
  const host = new SoleVnode();
  const changedSince = (offset: number) => host.vnode.recentChanges.since(METERS, { offset });
  host.insert({ at: 0, v: 1 });
  const { next } = read(host, TIMES);
  expect([changedSince(next - 1), changedSince(next), changedSince(next + 1)]).toEqual([
    undefined,
    [],
    undefined,
  ]);
  host.change({ kind: 'deleteRows', uid: A, isStable: false, from: 3, to: 5 });
  host.clock.advance(1000);
  host.insert({ at: 0, v: 1 }, { uid: PUMP, at: 60_000, v: 1 });
  const written = { from: host.start, to: host.start };
  expect(changedSince(next)).toEqual([{ from: 3, to: 5 }, written]);
  expect(changedSince(next + 1)).toEqual([written]);
  host.change(HIDE, REVEAL);
  expect(changedSince(host.vnode.appliedVersion)).toBeUndefined();
});

test.each([0, 1, 2, 3])(
  'after %i trims of the WAL, every position that was given out outlasts flushes and restarts',
  (trims) => {
    const host = new SoleVnode({}, { segmentBytes: 300 });
    for (let at = 0; at < trims; at++) {
      host.insert({ at, v: 1 });
      host.vnode.flush();
    }
    host.configure({ feedKeep: { ms: 3_600_000, bytes: 1e6 } });
    const positions: object[] = [{ from: OLDEST_OFFSET }];
    const readAll = () => positions.map((position) => read(host, position));
    for (let at = 10; at < 14; at++) {
      const { next, history } = read(host, { selection: { kind: 'bounds' }, from: Infinity });
      positions.push({ from: next, history });
      host.insert({ at, v: 1 }, { uid: B, at, v: 1 });
      if (at !== 11) host.vnode.flush();
      const expected = readAll().map(({ first, rows }) => ({ status: 'ok', first, rows }));
      expect(expected.at(-1).rows).toHaveLength(2);
      host.restart();
      expect(readAll()).toMatchObject(expected);
    }
  },
);

test('a WAL that was trimmed by age keeps the rest after a restart, and is trimmed further', () => {
  const host = new SoleVnode({}, { segmentBytes: 1 });
  host.configure({ feedKeep: { ms: 2500, bytes: 1e6 } });
  const written: number[] = [];
  for (let at = 0; at < 12; at++) {
    host.clock.advance(1000);
    host.insert({ at, v: 1 });
    written.push(host.vnode.appliedVersion);
    host.vnode.flush();
    if (at % 5 === 0) host.restart();
    if (at >= 3) expect(host.vnode.log.first).toBe(written.at(-3));
  }
});
