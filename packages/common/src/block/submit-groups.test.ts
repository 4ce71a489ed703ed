import { expect, test } from 'vitest';
import { SqlType } from '../types/sql-type.ts';
import { SubmitWriter } from './submit-writer.ts';
import { someSubmitGroup } from './submit.ts';

const TIME = { colId: 1, name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 };

test('someSubmitGroup tests each schema of a shared group with its own oldest row', () => {
  const writer = new SubmitWriter();
  writer.beginGroup(10, 1, 1, { uids: [11, 21], rowFrom: [0, 2, 3] }, 0, 2);
  writer.times(TIME, Float64Array.of(500, 600, 100), Uint32Array.of(0, 1, 2));
  writer.share([10, 20], [0, 1, 2]);
  const hasRowBefore = (uid: number, time: number): boolean =>
    someSubmitGroup(writer.view(), (schemaUid, tsMin) => schemaUid === uid && tsMin < time);
  expect([hasRowBefore(20, 101), hasRowBefore(20, 100)]).toEqual([true, false]);
  expect([hasRowBefore(10, 501), hasRowBefore(10, 500)]).toEqual([true, false]);
});
