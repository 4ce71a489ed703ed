import { stateSupertableName, systemClock } from '@tdnode/common';
import { MAX_WEIGHED_TABLES } from '@tdnode/contracts';
import { emptyDb } from '@tdnode/mnode';
import { expect, test, vi } from 'vitest';
import { chooseTables } from './choose-tables.ts';

/** The uids of the supertables, and what stands for that of a normal table. */
const [DATA, EVENTS, STATES, NORMAL] = [2e6, 2e6 + 1, 2e6 + 2, undefined];
const SUPERTABLES = ['data', 'events', stateSupertableName('hourly')];

interface Table {
  readonly schema: number | undefined;
  readonly load?: number;
  readonly vgId?: number;
}

/** A vgroup 2 in a database whose tables have the uids from 0 to `length` - 1. */
function vgroupOf(length: number, tableOf: (uid: number) => Table) {
  const db = emptyDb('d', 0, {});
  const vgroup = { vgId: 2, tables: length };
  db.vgroups.push(vgroup);
  SUPERTABLES.forEach((name, at) => db.supertables.set(name, { name, uid: DATA + at }));
  for (let uid = 0; uid < length; uid++) {
    const { schema = uid, vgId = 2 } = tableOf(uid);
    db.tables.add(Buffer.from(`t${uid}`), { uid, vgId, schemaUid: schema, created: 0 });
  }
  const place = { db, vgroup };
  const meter = { of: () => [{ bytes: 1000 }] };
  const tableLoads = vi.fn(async ({ uids }) => {
    const loads = uids.map((uid) => 1e6 * (tableOf(uid).load ?? 0));
    return { bytes: loads, writes: loads };
  });
  const warn = vi.fn();
  const context = {
    cluster: { planner: { meter } },
    vnodes: { tableLoads },
    logger: { warn },
    clock: systemClock,
  };
  return { tableLoads, warn, choose: (parts) => chooseTables(context, place, parts) };
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
const deviceTable = (isData: boolean): Table =>
  isData ? { schema: DATA, load: 100 } : { schema: EVENTS, load: 1 };
const firstIsGiant = (uid: number): Table => ({ schema: DATA, load: uid === 0 ? 9 : 1 });

test("a device's tables stay together, in whichever order they were created", async () => {
  const halves = { bytes: 5050e6, byteShare: 0.5, writeShare: 0.5 };
  const byDevice = vgroupOf(200, (uid) => deviceTable(uid % 2 === 0));
  expect(await byDevice.choose(2)).toEqual({ uids: Float64Array.from(range(100, 200)), ...halves });
  const bySupertable = vgroupOf(200, (uid) => deviceTable(uid < 100));
  const uids = Float64Array.from([...range(50, 100), ...range(150, 200)]);
  expect(await bySupertable.choose(2)).toEqual({ uids, ...halves });
});

test('normal tables count, but neither state tables nor those of other vgroups', async () => {
  const tables = [
    { schema: NORMAL },
    { schema: NORMAL },
    { schema: STATES, load: 2 },
    { schema: DATA, vgId: 3 },
  ];
  const chosen = await vgroupOf(4, (uid) => tables[uid]!).choose(5);
  expect(chosen).toMatchObject({ uids: Float64Array.from([1]), bytes: 1e6 });
  await expect(vgroupOf(3, (uid) => tables[uid + 1]!).choose(2)).rejects.toMatchObject({
    detail: 'vgroup 2 has fewer than two tables',
  });
});

test('tables weigh the same if the vnode fails', async () => {
  const byNumber = {
    uids: Float64Array.from(range(5, 10)),
    bytes: 500,
    byteShare: 0.5,
    writeShare: 0.5,
  };
  const { choose, tableLoads, warn } = vgroupOf(10, firstIsGiant);
  expect((await choose(2)).uids).toEqual(Float64Array.from(range(1, 10)));
  tableLoads.mockRejectedValue(new Error('no leader'));
  expect(await choose(2)).toEqual(byNumber);
  expect(warn).toHaveBeenCalledWith('MND', expect.stringContaining('no leader'));
});

test('a million tables are weighed in pages, and other work runs meanwhile', async () => {
  const { choose, tableLoads } = vgroupOf(1e6, (uid) => ({
    schema: DATA + (uid % 2),
    load: 1 / (uid + 1),
  }));
  const otherWork = vi.fn();
  setImmediate(otherWork);
  const { uids, byteShare } = await choose(4);
  expect(otherWork).toHaveBeenCalled();
  expect(Math.abs(byteShare - 0.25)).toBeLessThan(0.01);
  expect(uids.length / 1e6).toBeCloseTo(0.25, 1);
  expect(tableLoads).toHaveBeenCalledTimes(Math.ceil(1e6 / MAX_WEIGHED_TABLES));
});
