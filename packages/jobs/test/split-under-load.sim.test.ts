/** Splits and `balance database` on several dnodes, while clients write and read. */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { MeterLoad, createMeters, expectEqualReplicas, isFull, sql, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { vgroups } from './vgroups.ts';

async function loadOn(dnodes: readonly LocalDnode[], tables: number): Promise<MeterLoad> {
  const load = new MeterLoad(dnodes, 'd', tables);
  onTestFinished(() => load.stop());
  await load.start();
  return load;
}

test('no statement fails or sees a wrong count while a replicated vgroup becomes four', async () => {
  const { first, dnodes } = await startCluster({
    dnodes: 3,
    settings: { splitGrace: 5 },
  });
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 100);
  const load = await loadOn(dnodes, 100);
  await sql(dnodes[1]!, 'alter database d vgroups 4');
  expect((await vgroups(first)).map(({ tables }) => tables)).toEqual([25, 25, 25, 25]);
  await load.finish();
  expect(load.errors).toEqual([]);
  await expectEqualReplicas(first, 'd');
});

test('balance database turns 1,000 and 200 tables into four even vgroups, under load', async () => {
  const cluster = await startCluster({ settings: { maxVgroupsPerDb: 2 } });
  const { first, dnodes } = cluster;
  await sql(first, 'create database d');
  await createMeters(first, 'd', 1200);
  expect((await vgroups(first)).map(({ tables }) => tables)).toEqual([1000, 200]);
  for (let i = 0; i < 3; i++) await cluster.join();
  // Automatic balancing moves both to the only dnode without an mnode. A move changes the plan and restarts the write rate.
  await until(async () => {
    const rows = (await sql(first, 'explain balance database d')).slice(0, 2);
    expect(rows.map(([, , , replicas]) => replicas)).toEqual(['4', '4']);
  });
  const load = await loadOn(dnodes, 1200);
  const largest = async (): Promise<readonly unknown[]> =>
    (await sql(first, 'explain balance database d'))[0]!;
  await until(async () => {
    const [rate, skew] = (await largest()).slice(6, 8).map(Number);
    expect(rate).toBeGreaterThan(0);
    expect(skew).toBeCloseTo(2000 / 1200, 1);
  });
  expect((await largest()).at(-1)).toMatch(/split into 3/);
  await sql(first, 'balance database d');
  await load.finish();
  expect(load.errors).toEqual([]);
  const after = await vgroups(first);
  expect(after.map(({ dnode }) => dnode).sort((a, b) => a - b)).toEqual([1, 2, 3, 4]);
  for (const { tables } of after) expect(Math.abs(tables - 300)).toBeLessThanOrEqual(100);
  // Sizes and write rates are estimates just after a split, and while only some vgroups are flushed.
  await sql(first, 'flush database d');
  await until(async () => {
    const rows = await sql(first, 'explain balance database d');
    expect(rows.map((row) => row.at(-1)).join('')).toBe('');
  });
});

test('splits survive a crash of each dnode at any moment', async () => {
  const { first, dnodes } = await startCluster({
    dnodes: 3,
    settings: { numOfMnodes: 3, splitGrace: 2, slaveQuery: 0 },
  });
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 64);
  const load = await loadOn(dnodes, 64);
  const succeeds = async (text: string): Promise<boolean> =>
    (await first.sql(text)).status === 'succ';
  const moments = isFull ? [0, 40, 80, 150, 250, 400] : [0, 80, 250];
  for (const [i, delayMs] of moments.entries()) {
    await until(() => succeeds('show d.vgroups'));
    const [largest] = (await vgroups(first)).sort((a, b) => b.tables - a.tables);
    await until(() => succeeds(`split vgroup ${largest!.id} async`));
    await first.clock.sleep(delayMs);
    const victim = dnodes[i % 3]!;
    await victim.kill();
    await victim.startServing();
    await load.more();
  }
  await until(() => succeeds('alter database d vgroups 8'));
  await load.finish();
  expect((await vgroups(first)).reduce((sum, { tables }) => sum + tables, 0)).toBe(64);
  await expectEqualReplicas(first, 'd');
});
