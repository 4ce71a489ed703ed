/** Saved rows find their tables and columns as those are now. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import {
  A,
  B,
  COLUMNS,
  S,
  UndoFakes,
  batchOf,
  column,
  pageOf,
  rowsOf,
} from '../../test/undo-fakes.ts';
import { forEachEarlierRows, type EarlierRows } from './earlier-rows.ts';
import { UndoCounts, type UndoRun } from './undo-run.ts';

const [TS, V, W] = COLUMNS;

test('all vgroups are read, also a hidden one, and one that is still saving is awaited', async () => {
  const fakes = new UndoFakes({
    pages: { 2: [pageOf(A), { kind: 'later' }, pageOf(B)], 3: [], 4: [pageOf(A)] },
  });
  await fakes.undo();
  expect(fakes.writes.map(({ tables }) => tables[0]!.name)).toEqual(['a', 'b', 'a']);
  expect(fakes.sleptMs).toBeGreaterThan(0);
});

test.each([
  ['a is renamed', { [A]: 'x', [B]: 'b' }, ['x', 'b'], [A, B]],
  ['a is dropped', { [B]: 'b' }, ['b'], [B]],
  ['b is created anew', { [A]: 'a', 103: 'b' }, ['a'], [A]],
])('if %s, each row goes to its own table', async (_, names, written, times) => {
  const fakes = new UndoFakes({ names: { [S]: 's', ...names }, pages: { 2: [pageOf(A, B)] } });
  await fakes.undo();
  const { tables, batch } = fakes.writes[0]!;
  expect(tables.map(({ name }) => name)).toEqual(written);
  expect(rowsOf(batch).map(([time]) => time)).toEqual(times);
});

test.each([
  ['unchanged', [TS, V, W], ['ts', 'v', 'w'], [9, 1, 2], [9, 10, 20]],
  ['renamed', [TS, column('x', 2), W], ['ts', 'x', 'w'], [9, 1, 2], [9, 10, 20]],
  ['dropped and added anew', [TS, W, column('v', 4)], ['ts', 'w'], [9, 2], [9, 20]],
])(
  'if column v is %s, the values of an update follow their ids',
  async (_, columns, names, before, after) => {
    const page = { ...pageOf(A), batch: batchOf([[9, 1, 2, 10, 20]]) };
    const pages = [page, { kind: 'end' }];
    const mnode = {
      feed: { tableNames: async () => ['a'] },
      tables: async () => [{ uid: A, schema: { columns } }],
    };
    const select = {
      mnode,
      clock: { monotonic: () => 0 },
      vnodes: {
        undoSources: async () => ({ dnodeIds: [1] }),
        replicaUndoRows: async () => pages.shift(),
      },
    };
    const environment = { select, account: { throwIfAborted: () => {} } };
    const run = {
      change: { id: 7, effect: {} },
      counts: new UndoCounts(),
      database: { vgroups: [{ vgId: 2 }] },
      environment,
    } as UndoRun;
    let rows!: EarlierRows;
    await forEachEarlierRows(run, async (found) => void (rows = found));
    expect(rows.columns.map(({ name }) => name)).toEqual(names);
    expect([...rowsOf(rows.before), ...rowsOf(rows.after)]).toEqual([before, after]);
  },
);

test.each([
  ['of another table overtakes', B, [0, 2, 1]],
  ['with the same table and time follows', A, [0, 1, 2]],
])('a page %s a slow one', async (_, uid, values) => {
  const at = (table: number, time: number, v: number) => ({
    ...pageOf(table),
    batch: batchOf([[time, v, 0]]),
  });
  // The first page is written alone.
  const pages = [at(A, 1, 0), at(A, 9, 1), at(uid, 9, 2)];
  const fakes = new UndoFakes({ pages: { 2: pages, 3: [] } });
  fakes.beforeWrite = async ({ batch }) => {
    if (rowsOf(batch)[0]![1] === 1) await setImmediate();
  };
  expect(await fakes.undo()).toEqual({ kind: 'affected', rows: 3 });
  expect(fakes.writes.map(({ batch }) => rowsOf(batch)[0]![1])).toEqual(values);
});

test('a cancelled undo reads no further', async () => {
  const fakes = new UndoFakes();
  fakes.account.abort(new Error('cancelled'));
  await expect(fakes.undo()).rejects.toThrow('cancelled');
  expect(fakes).toMatchObject({ writes: [], isListed: true });
});

test.each([
  ['must belong to one of its tables', { tables: [] }],
  ['must begin with their timestamp', { columns: [V, TS, W] }],
  ['must have all new values or none', { batch: batchOf([[9, 1, 2, 10]]) }],
  ['of a delete must have no new values', { batch: batchOf([[9, 1, 2, 10, 20]]) }],
])('an invariant is asserted before any write: %s', async (message, changed) => {
  const fakes = new UndoFakes({ pages: { 2: [{ ...pageOf(A), ...changed }] } });
  await expect(fakes.undo()).rejects.toThrow(message);
  expect(fakes.writes).toEqual([]);
});
