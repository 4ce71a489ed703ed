/** The database `d`, whose rollups have the states of rows that have expired. */
import { until, sql, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

/** The stored sums of each rollup, by source table. */
async function stored(dnode: ServerClient, db: string): Promise<string[]> {
  const names = new Map(
    (
      await sql(
        dnode,
        `select uid, table_name from information_schema.ins_tables where db_name = '${db}'`,
      )
    ).map(([uid, name]) => [uid, name]),
  );
  const lines: string[] = [];
  for (const rollup of ['hourly', 'daily', 'plain'])
    for (const [sum, uid] of await sql(
      dnode,
      `select sum(s1) from ${db}.\`$tsma$${rollup}\` group by source`,
    ))
      lines.push([rollup, names.get(uid), sum].join(' '));
  return lines.toSorted();
}

const expected = (a: number): string[] => [
  `daily a ${a}`,
  'daily b 4',
  `hourly a ${a}`,
  'hourly b 4',
  'plain n 308',
];

export async function createRollups(dnode: ServerClient): Promise<void> {
  for (const text of [
    "create database d vgroups 2 days 1 precision 'ns'",
    'use d',
    'create table m (ts timestamp, v int) tags (g int)',
    'create table n (ts timestamp, v int)',
    'insert into a using m tags (1) values (now - 50d, 1) (now - 3d, 2) b using m tags (2) values (now - 40d, 4) n values (now - 30d, 8)',
    // Only the first of these two will expire.
    'insert into n values (now - 241h, 100) (now - 239h, 200)',
    'create tsma hourly on m function(sum(v)) interval(1h) keep 365',
    'create recursive tsma daily on hourly interval(1d) keep 3650',
    'create tsma plain on n function(sum(v)) interval(1d) keep 365',
  ])
    await sql(dnode, text);
  await until(async () => expect(await stored(dnode, 'd')).toEqual(expected(3)));
  await sql(dnode, 'alter database d keep 10');
  await sql(dnode, 'alter tsma hourly keep 300');
}

/** Expects that each copy has the old states, and adds a new row to them. */
export async function expectRollupsGoOn(
  dnode: ServerClient,
  copies: readonly string[],
): Promise<void> {
  for (const db of copies) await sql(dnode, `insert into ${db}.a values (now - 5d, 16)`);
  for (const db of copies)
    await until(async () => expect(await stored(dnode, db), db).toEqual(expected(19)));
  // The second round finds the state tables through the tag index.
  for (const db of [...copies, ...copies]) {
    expect(await sql(dnode, `select sum(v) from ${db}.m where g = 1`), db).toEqual([[19]]);
    expect(await sql(dnode, `select sum(v) from ${db}.n`), db).toEqual([[308]]);
  }
}
