import { ErrorCode } from '@tdnode/common';
import { expect, test } from 'vitest';
import { tableAllowanceBytes } from '../cluster/table-memory.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';

const MIB = 1024 ** 2;
const LIMIT_BYTES = 256 * MIB;
const ALLOWED_BYTES = tableAllowanceBytes(LIMIT_BYTES);

/** `d.s` has one table in each of its vgroups. The first dnode has the only mnode. */
async function open(dnodes: number, options: string) {
  const harness = await ClusterHarness.open();
  for (let id = 2; id <= dnodes; id++) await harness.join(`h${id}:6030`, (one) => (one.role = 2));
  for (const dnode of harness.cluster.dnodes) dnode.memoryLimitBytes = LIMIT_BYTES;
  await harness.sql(`create database d ${options}`);
  await harness.sql('create table s (ts timestamp, v int) tags (t binary(10000))', 'd');
  let made = 0;
  /** Creates tables of 10 KB each, and returns the error's code, or 0. */
  const create = async (length: number) => {
    const entry = (): string => `t${made++} using s tags ('${'x'.repeat(10_000)}')`;
    const response = await harness.responseTo(
      `create table ${Array.from({ length }, entry).join(' ')}`,
      'd',
    );
    return response.status === 'error' ? response.code : 0;
  };
  /** Lets a vgroup's replicas report this much, with all changes so far. */
  const report = async (vgId: number, bytes: number): Promise<void> => {
    const lastChange = await harness.cluster.vnodes.lastChange({ vgId } as never);
    harness.cluster.loads.set(vgId, { tableMemory: { bytes, lastChange } });
    await harness.run(2);
  };
  await create(2);
  await harness.run(2);
  return { harness, create, report };
}

const REFUSED = ErrorCode.MND_TOO_MANY_TIMESERIES;

test.each([
  [64, 16],
  [256, 112],
  [8192, 7552],
])('with a limit of %i MiB, tables may hold %i', (limit, allowed) => {
  expect(tableAllowanceBytes(limit * MIB) / MIB).toBe(allowed);
});

test('tables count from their creation on, and once only after they are reported', async () => {
  const { create, report } = await open(1, 'vgroups 1');
  await report(2, ALLOWED_BYTES - 300_000);
  expect([await create(10), await create(10), await create(10)]).toEqual([0, 0, REFUSED]);
  await report(2, ALLOWED_BYTES - 100_000);
  expect([await create(10), await create(5)]).toEqual([REFUSED, 0]);
});

test('every kind of new table is refused, until tables are purged or the limit is raised', async () => {
  const { harness, create, report } = await open(1, 'vgroups 1');
  await report(2, ALLOWED_BYTES);
  for (const sql of ['n (ts timestamp, v int)', 'z (ts timestamp, v int) tags (t int)'])
    expect(await harness.responseTo(`create table ${sql}`, 'd')).toMatchObject({ code: REFUSED });
  expect(await create(1)).toBe(REFUSED);
  await harness.sql("create table if not exists t0 using s tags ('')", 'd');
  await report(2, ALLOWED_BYTES / 2);
  expect(await create(1)).toBe(0);
  await report(2, ALLOWED_BYTES);
  harness.first.memoryLimitBytes = 2 * LIMIT_BYTES;
  await harness.run(2);
  expect(await create(1)).toBe(0);
});

test('new tables go past a full dnode, unless it has a replica of every vgroup', async () => {
  const { harness, create, report } = await open(3, 'vgroups 2');
  await report(2, ALLOWED_BYTES);
  expect(await create(10)).toBe(0);
  expect((await harness.sql('show d.vgroups')).map(([, tables]) => tables)).toEqual([1, 11]);

  const replicated = await open(3, 'vgroups 2 replica 3');
  replicated.harness.cluster.dnodes[2]!.memoryLimitBytes = MIB;
  await replicated.harness.run(2);
  expect(await replicated.create(30)).toBe(REFUSED);
});

test('a dnode with an mnode counts the names of tables in the vnodes of others', async () => {
  const harness = await ClusterHarness.open();
  harness.first.role = 1;
  harness.first.memoryLimitBytes = 4 * 20_000;
  await harness.join('h2:6030');
  await harness.fill('d', 1);
  const entries = Array.from({ length: 100 }, (_, i) => `${'n'.repeat(180)}${i} using s tags (1)`);
  const create = (length: number) =>
    harness.responseTo(`create table ${entries.slice(0, length).join(' ')}`, 'd');
  expect(await create(100)).toMatchObject({ code: REFUSED });
  expect(await create(10)).toMatchObject({ status: 'succ' });
});
