/** What a delete sends to the vgroups, and what it tells the mnode before and after. */
import { Account, ErrorCode, TaosError, systemClock } from '@tdnode/common';
import { decodeChanges } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { deleteFromSupertable, deleteRanges } from './remove.ts';

const SUPERTABLE = { name: 'm', uid: 1 };
const RANGE = { from: 5, to: 9 };
const SPLIT = new TaosError(ErrorCode.TDB_TABLE_RECONFIGURE);
const tableOf = (uid: number): never => ({ name: `t${uid}`, uid, schemaUid: 1, vgId: 2 }) as never;

/** Each lookup finds the next layout. The vgroups in `errors` fail once. */
function open(layouts: { uid: number; vgIds: number[] }[] = [], errors = new Map<number, Error>()) {
  const events: unknown[] = [];
  const deletions: unknown[] = [];
  const lookUp = async () => {
    const { uid, vgIds } = layouts.shift()!;
    return { tables: [{ uid }], database: { vgroups: vgIds.map((vgId) => ({ vgId })) } };
  };
  const recordDelete = async ({ deletion, ended }: { deletion: unknown; ended: unknown[] }) => {
    events.push(ended.length === 0 ? 'begun' : 'ended');
    deletions.push(deletion);
    return [1];
  };
  const changes: unknown[] = [];
  const write = async (vgId: number, _kind: string, payload: Uint8Array) => {
    const error = errors.get(vgId);
    errors.delete(vgId);
    if (error !== undefined) throw error;
    events.push(vgId);
    changes.push(...decodeChanges(payload));
  };
  const environment = {
    mnode: { lookUp, feed: { recordDelete } },
    vnodes: { write },
    clock: systemClock,
  };
  const account = new Account();
  return { scope: { environment, db: 'd', account } as never, account, events, deletions, changes };
}

test('a delete from a supertable follows a split, and runs once in each vgroup', async () => {
  const layouts = [
    { uid: 1, vgIds: [2, 3] },
    { uid: 1, vgIds: [2, 3, 4] },
  ];
  const { scope, events } = open(layouts, new Map([[3, SPLIT]]));
  await deleteFromSupertable(scope, SUPERTABLE, RANGE);
  expect(events).toEqual(['begun', 2, 3, 4, 'ended']);
});

test('it fails if another supertable has taken the name, and still reports its end', async () => {
  const { scope, events } = open([{ uid: 8, vgIds: [2] }]);
  await expect(deleteFromSupertable(scope, SUPERTABLE, RANGE)).rejects.toMatchObject({
    code: ErrorCode.MND_INVALID_TABLE_NAME,
  });
  expect(events).toEqual(['begun', 'ended']);
});

test('a delete that was cancelled sends nothing', async () => {
  const { scope, account, changes } = open([{ uid: 1, vgIds: [2] }]);
  const reason = new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
  account.abort(reason);
  await expect(deleteFromSupertable(scope, SUPERTABLE, RANGE)).rejects.toBe(reason);
  await expect(deleteRanges(scope, [{ table: tableOf(7), ranges: [RANGE] }])).rejects.toBe(reason);
  expect(changes).toEqual([]);
});

test('each table loses its own ranges, and the mnode learns one that encloses them', async () => {
  const { scope, changes, deletions } = open();
  await deleteRanges(scope, [
    { table: tableOf(6), ranges: [] },
    {
      table: tableOf(7),
      ranges: [
        { from: 1, to: 2 },
        { from: 20, to: 30 },
      ],
      isRetraction: true,
    },
    { table: tableOf(8), ranges: [RANGE] },
  ]);
  expect(changes).toMatchObject([
    { uid: 7, isStable: false, from: 1, to: 2, isRetraction: true },
    { uid: 7, isStable: false, from: 20, to: 30, isRetraction: true },
    { uid: 8, isStable: false, ...RANGE },
  ]);
  expect(changes[2]).not.toMatchObject({ isRetraction: true });
  expect(deletions[0]).toMatchObject({ uids: [7, 8], from: 1, to: 30, isRetraction: false });
});
