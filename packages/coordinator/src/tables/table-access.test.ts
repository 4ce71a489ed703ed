import { ErrorCode, TaosError, nextTime, systemClock } from '@tdnode/common';
import { decodeChanges } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TableAccess } from './table-access.ts';

const SPLIT = new TaosError(ErrorCode.TDB_TABLE_RECONFIGURE);
const tableIn = (vgId: number, uid: number) => ({ name: `t${uid}`, uid, schemaUid: 1, vgId });
const ranges = [{ from: nextTime(5, 1), to: nextTime(9, -1) }];
const DELETES = [tableIn(2, 10), tableIn(3, 11)].map((table) => ({ table, ranges }));

/** The vgroups in `errors` fail, and a lookup finds `moved`. */
async function open({ errors = {}, moved = tableIn(4, 10), privilege = 'super' } = {}) {
  const records: [vgId: number, uids: number[]][] = [];
  const audited: string[] = [];
  const mnode = {
    user: async () => ({ name: 'u', privilege }),
    tables: async () => [moved],
    directory: { assignTags: async () => {}, tagsChanged: async () => {} },
    feed: { recordDelete: async () => [] },
  };
  const write = async (vgId: number, _kind: string, payload: Uint8Array) => {
    if (vgId in errors) throw errors[vgId];
    const changes = decodeChanges(payload).filter(({ kind }) => kind !== 'announced');
    records.push([vgId, changes.map(({ uid }) => uid)]);
  };
  const environment = {
    mnode,
    vnodes: { write },
    clock: systemClock,
  };
  const audit = { record: (text: string) => audited.push(text) };
  const access = await TableAccess.open('d', { user: 'u', clientAddress: 'h' }, environment, audit);
  return { access, records, audited };
}

test('a user who may only read is refused', async () => {
  await expect(open({ privilege: 'readable' })).rejects.toMatchObject({
    code: ErrorCode.MND_NO_RIGHTS,
  });
});

test('a delete follows a split, and is not repeated in other vgroups', async () => {
  const { access, records } = await open({ errors: { 2: SPLIT } });
  await access.deleteRanges(DELETES);
  expect(records).toEqual([
    [3, [11]],
    [4, [10]],
  ]);
});

test('it leaves a new table of the same name alone, and audits the part that was done', async () => {
  const { access, audited } = await open({ errors: { 2: SPLIT }, moved: tableIn(4, 12) });
  await expect(access.deleteRanges(DELETES)).rejects.toMatchObject({
    code: ErrorCode.MND_INVALID_TABLE_NAME,
  });
  expect(audited).toEqual(['delete from d.t11 where _c0 >= 6 and _c0 <= 8']);
});

test('a split does not repeat a write whose outcome is unknown', async () => {
  const lost = new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL);
  const { access } = await open({ errors: { 2: SPLIT, 3: lost } });
  await expect(access.deleteRanges(DELETES)).rejects.toBe(lost);
});

test.each([
  [1, [1026, 174]],
  [1536, [684, 516]],
])('records of tags with %i bytes are bounded, and never divide a table', async (bytes, sizes) => {
  const { access, records } = await open();
  const tags = new Map([1, 2, 3].map((id) => [id, new Uint8Array(bytes)]));
  await access.setTags(Array.from({ length: 400 }, (_, uid) => ({ table: tableIn(2, uid), tags })));
  expect(records.map(([, uids]) => uids.length)).toEqual(sizes);
});

test('a delete that can be undone must have one range for all tables', async () => {
  const { access, records } = await open();
  const undoable = access.keeping({ kind: 'keepDeleted', undoId: 1, rollups: [] });
  const other = { table: tableIn(2, 12), ranges: [{ from: 0, to: 1 }] };
  await expect(undoable.deleteRanges([...DELETES, other])).rejects.toThrow('must have one range');
  expect(records).toEqual([]);
  await undoable.deleteRanges(DELETES);
  expect(records).toHaveLength(2);
});
