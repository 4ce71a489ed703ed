import { storedNanoseconds, ticksOfStored } from '@tdnode/common';
import { expect, test } from 'vitest';
import {
  A,
  B,
  ROLLUP,
  S,
  STATES,
  UndoFakes,
  VERSION,
  batchOf,
  pageOf,
  rowsOf,
  withDetail,
} from '../../test/undo-fakes.ts';

const WITH_STATES = { 2: [pageOf(STATES), pageOf(A, B)], 3: [] };

test('rows return to their tables, overwrite no row and create no table', async () => {
  const fakes = new UndoFakes();
  await fakes.undo();
  const write = fakes.writes[0]!;
  expect(write).toMatchObject({ db: 'd', schemaUid: S, tables: [{ name: 'a', rows: 1 }] });
  expect(write).toMatchObject({ rule: 'ignore', countsDiscarded: true, isPartial: true });
  expect(write).not.toHaveProperty('supertable');
  expect(rowsOf(write.batch)).toEqual([[A, 1, 2]]);
});

test('in nanoseconds, only the time of a row is converted to ticks', async () => {
  const stored = storedNanoseconds(1_700_000_000_000_000_001n);
  const page = { ...pageOf(A), batch: batchOf([[stored, stored, 2]]) };
  const fakes = new UndoFakes({ precision: 'ns', pages: { 2: [page] } });
  await fakes.undo();
  expect(rowsOf(fakes.writes[0]!.batch)).toEqual([[ticksOfStored(stored), stored, 2]]);
});

test("a rollup's windows return once it has read the delete, and are not counted", async () => {
  const offsets = [VERSION - 1, VERSION, VERSION + 1];
  const fakes = new UndoFakes({ pages: WITH_STATES, rollupOffset: () => offsets.shift()! });
  expect(await fakes.undo()).toMatchObject({ rows: 2 });
  expect(offsets).toEqual([]);
  expect(fakes.writes.map(({ schemaUid }) => schemaUid)).toEqual([ROLLUP, S]);
});

test('a rollup that does not advance fails the undo before any write', async () => {
  const fakes = new UndoFakes({ pages: WITH_STATES, rollupOffset: () => VERSION });
  await expect(fakes.undo()).rejects.toMatchObject(withDetail('has not applied the delete yet'));
  expect(fakes).toMatchObject({ writes: [], isListed: true });
});

test('the windows of a dropped rollup are no loss', async () => {
  const fakes = new UndoFakes({ pages: WITH_STATES, names: { [S]: 's', [A]: 'a', [B]: 'b' } });
  expect(await fakes.undo()).toEqual({ kind: 'affected', rows: 2 });
});

test('the wait for a rollup can be cancelled', async () => {
  const fakes = new UndoFakes({ pages: WITH_STATES });
  fakes.rollupOffset = () => {
    fakes.account.abort(new Error('cancelled'));
    return VERSION;
  };
  await expect(fakes.undo()).rejects.toThrow('cancelled');
});
