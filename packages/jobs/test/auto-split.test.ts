/** A database with default options spreads by itself under sustained writes. */
import { startCluster } from '@tdnode/testcluster';
import { sql, createMeters } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const TABLES = 20;
const ROWS_PER_TABLE = 100;
/** One write per step makes the database busy, with a wide margin. */
const STEP_MS = 500;

test('a busy database is split for two cores, and a new dnode takes one half', async () => {
  const cluster = await startCluster({ settings: { maxVgroupsPerDb: 2 } });
  const { first } = cluster;
  await sql(first, 'create database d');
  await createMeters(first, 'd', TABLES);
  // This takes the next vgroup id, so the one after it would share the first vgroup's thread.
  await sql(first, 'create database quiet');
  await createMeters(first, 'quiet', 2);
  const start = Date.now() - 86_400_000;
  let rows = 0;
  const write = async (): Promise<void> => {
    const values = Array.from({ length: ROWS_PER_TABLE }, () => `(${start + rows++}, 1)`).join('');
    const tables = Array.from({ length: TABLES }, (_, i) => `d.t${i} values ${values}`);
    await sql(first, `insert into ${tables.join(' ')}`);
  };

  await cluster.advanceUntil(STEP_MS, async () => {
    await write();
    return (await sql(first, 'show jobs')).some(([, , , , state]) => state === 'done');
  });
  const vgroups = await sql(first, 'show d.vgroups');
  expect(vgroups.map(([, tables]) => tables)).toEqual([10, 10]);
  expect(new Set(vgroups.map(([id]) => Number(id) % 2)).size).toBe(2);
  expect(await sql(first, 'show quiet.vgroups')).toHaveLength(1);

  await cluster.join();
  await cluster.advanceUntil(STEP_MS, async () => {
    await write();
    const shares = (await sql(first, 'show cluster balance')).filter(([db]) => db === 'd');
    expect(shares.map((row) => `${String(row[2])} ${String(row.at(-1))}`)).toEqual([
      '1 even',
      '1 even',
    ]);
  });
  expect(await sql(first, 'select count(*) from d.meters')).toEqual([[rows * TABLES]]);
});
