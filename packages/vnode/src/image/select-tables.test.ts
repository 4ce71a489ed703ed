import { SqlType, typeWidth } from '@tdnode/common';
import { encodeChanges, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { A, B, METERS, creationOf } from '../../test/sole-vnode.ts';
import { Meta, NO_EXPIRY } from '../meta/meta.ts';
import { selectTables as selectInSteps, type Selection } from './select-tables.ts';

function selectTables(...args: Parameters<typeof selectInSteps>): Selection {
  const steps = selectInSteps(...args);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

function tableWith(valueType: SqlType): Change[] {
  const columns = [SqlType.TIMESTAMP, valueType].map((type, i) => ({
    name: `c${i}`,
    colId: i + 1,
    type,
    bytes: typeWidth(type),
  }));
  return [
    {
      kind: 'putSchema',
      uid: 1,
      name: 't',
      isStable: false,
      schema: { version: 1, columns, tags: [] },
    },
    { kind: 'createTables', schemaUid: 1, tables: [{ uid: 1, name: 't', tags: [] }] },
  ];
}

test('rows are restored into a wider column, but not into a narrower one', () => {
  const image = new Meta();
  image.applyAll(tableWith(SqlType.INT));
  const restoreAs = (type: SqlType) =>
    selectTables(image, { catalog: encodeChanges(tableWith(type)), uidShift: 0 }, undefined);
  expect(restoreAs(SqlType.BIGINT).meta.tables.size).toBe(1);
  expect(() => restoreAs(SqlType.SMALLINT)).toThrow('restore failed');
});

const EXPIRY = { days: 10, sinceMs: 5000, removedBefore: 1000 };

/** Selects from an image whose table `B` has moved to vgroup 7. */
function select(uids: number[], split?: number) {
  const image = new Meta();
  image.applyAll([
    ...creationOf(A, B),
    { kind: 'setExpiry', uid: METERS, expiry: EXPIRY },
    { kind: 'release', after: 0, target: 7, uids: [B] },
  ]);
  return selectTables(image, { catalog: encodeChanges(creationOf(...uids)), uidShift: 0 }, split);
}

test('a restore drops the unwanted tables, reports the missing ones, and begins a new grace period', () => {
  const { meta, droppedTids, missing } = select([B, B + 1]);
  expect([meta.tables.find(B), droppedTids, missing]).toEqual([2, [1], [B + 1]]);
  expect(meta.schema(METERS)!.expiry).toEqual({ ...NO_EXPIRY, removedBefore: 1000 });
});

test('a split takes only the tables that were released to it, with their grace period', () => {
  expect(select([B], 7).meta.schema(METERS)!.expiry).toEqual(EXPIRY);
  const unreleased = expect.objectContaining({ detail: expect.stringContaining('not released') });
  expect(() => select([A, B], 7)).toThrow(unreleased);
  expect(() => select([B], 8)).toThrow(unreleased);
});
