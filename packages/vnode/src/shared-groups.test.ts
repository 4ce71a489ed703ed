/** A group with the rows of several supertables is checked and stored as their own groups would be. */
import { ErrorCode, SubmitWriter, markSubmit, readSubmit, type SubmitMark } from '@tdnode/common';
import { expect, test } from 'vitest';
import {
  A,
  B,
  METERS,
  PUMP,
  PUMPS,
  SCHEMA,
  SoleVnode,
  errorCodeOf,
  creationOf,
} from '../test/sole-vnode.ts';
import { asWrite } from './fixtures/meters.ts';

/** A row for each of `A`, `B` and `PUMP`, at these times. Their values count up from `first`. */
function payloadOf(host: SoleVnode, at: number[], first = 1, schemaUids = [METERS, PUMPS]) {
  const writer = new SubmitWriter();
  const times = Float64Array.from(at, (ms) => host.start + ms);
  writer.beginGroup(0, 1, 2, { uids: [A, B, PUMP], rowFrom: [0, 1, 2, 3] }, 0, 3);
  writer.times(SCHEMA.columns[0]!, times, undefined);
  writer.doubles(SCHEMA.columns[1]!, Float64Array.of(first, first + 1, first + 2), undefined);
  writer.share(schemaUids, [0, 2, 3]);
  return writer.view();
}

const submit = (payload: Uint8Array, mark?: Partial<SubmitMark>) =>
  asWrite('submit', mark === undefined ? payload : markSubmit(payload, mark));
const valuesOf = (host: SoleVnode) => [A, B, PUMP].map((uid) => host.rows(uid).map(([, v]) => v));

test('its rows reach their tables, also from the WAL', () => {
  const host = new SoleVnode();
  host.run(submit(payloadOf(host, [0, 5, 9])), submit(payloadOf(host, [1, 4, 10], 4)));
  host.inEveryState(() =>
    expect(valuesOf(host)).toEqual([
      [1, 4],
      [5, 2],
      [3, 6],
    ]),
  );
});

test("readers of the WAL get each supertable's rows, with their own span of time", () => {
  const host = new SoleVnode();
  const groups = readSubmit(payloadOf(host, [7, 5, 9]));
  const described = groups.map(({ schemaUid, uids, rowFrom, tsMin, tsMax, buffer, columns }) => [
    schemaUid,
    [...uids],
    [...rowFrom],
    [tsMin - host.start, tsMax - host.start],
    [...new Float64Array(buffer, columns[1]!.byteOffset, columns[1]!.byteLength / 8)],
  ]);
  expect(described).toEqual([
    [METERS, [A, B], [0, 1, 2], [5, 7], [1, 2]],
    [PUMPS, [PUMP], [0, 1], [9, 9], [3]],
  ]);
});

test('a rule for duplicates applies to each supertable, also within one batch', () => {
  const host = new SoleVnode({ update: 1 });
  const again = submit(payloadOf(host, [0, 1, 0], 4), { rule: 'ignore' });
  host.run(submit(payloadOf(host, [0, 0, 0])), again);
  expect(again.discarded).toBe(2);
  host.inEveryState(() => expect(valuesOf(host)).toEqual([[1], [2, 5], [3]]));
});

test('nothing is stored if any supertable is unknown, dropped, altered, or not that of its tables', () => {
  const host = new SoleVnode();
  const attempt = (schemaUids?: number[]) =>
    errorCodeOf(() => host.run(submit(payloadOf(host, [0, 0, 0], 1, schemaUids))));
  expect(attempt([METERS, 999])).toBe(ErrorCode.TDB_INVALID_TABLE_ID);
  expect(attempt([PUMPS, METERS])).toBe(ErrorCode.TDB_INVALID_TABLE_ID);
  const schema = { ...SCHEMA, version: 2, columns: SCHEMA.columns.toSpliced(1, 1) };
  host.change({ kind: 'putSchema', uid: PUMPS, name: 'pumps', isStable: true, schema });
  expect(attempt()).toBe(ErrorCode.TDB_IVD_TB_SCHEMA_VERSION);
  host.change({ kind: 'hide', isComplete: false, uids: [PUMPS] });
  expect(attempt()).toBe(ErrorCode.TDB_INVALID_TABLE_ID);
  expect([host.rows(A), host.rows(B)]).toEqual([[], []]);
});

test('a replay skips only the rows of a supertable that was dropped since', () => {
  const host = new SoleVnode();
  host.run(submit(payloadOf(host, [0, 0, 0])));
  host.change({ kind: 'dropStable', uid: METERS }, ...creationOf(400 + 1));
  host.vnode.metaStore.save(host.vnode.appliedVersion);
  host.inEveryState(() => expect(valuesOf(host)).toEqual([[], [], [3]]));
});

test('a rollup learns of the rows of its own supertable', () => {
  const host = new SoleVnode();
  const { recentChanges, appliedVersion } = host.vnode;
  recentChanges.watch(PUMPS);
  host.run(submit(payloadOf(host, [0, 0, 500_000])));
  const time = host.start + 500_000;
  expect(recentChanges.since(PUMPS, { offset: appliedVersion + 1 })).toEqual([
    { from: time, to: time },
  ]);
});
