/** Rollups in drops, backups and dumps, through a dnode that is not the mnode leader. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { until, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { waitForLog } from '../logs.ts';
import { runTool } from '../run-tool.ts';

const DELAYS = { maxFirstStreamCompDelay: 1000, retryStreamCompDelay: 200 };

test('a copy of a database has the states of its expired rows', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-rollups-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cluster = await clusterOf(1, { ...DELAYS, backupTarget: `file://${folder}` });
  const dnode = await cluster.join();
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await sql(dnode, text);
  };
  const dump = (line: string) =>
    runTool('taosdump', `-h localhost -P ${dnode.port} ${line}`.split(' '), folder);
  /** The stored sums of each rollup, by source table. */
  const stored = async (db: string): Promise<string[]> => {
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
  };
  const expected = (a: number): string[] => [
    `daily a ${a}`,
    'daily b 4',
    `hourly a ${a}`,
    'hourly b 4',
    'plain n 308',
  ];
  await run(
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
  );
  await until(async () => expect(await stored('d')).toEqual(expected(3)));
  await run('alter database d keep 10', 'alter tsma hourly keep 300', 'backup database d');
  await waitForLog(dnode, 'alter tsma hourly keep 300');
  expect((await dump('-o dump d')).out).not.toContain('lacks');
  expect(String(await sql(dnode, 'restore stable m as part.m'))).toContain(
    'the states of rollup hourly are left out',
  );
  await run('drop database d', 'undrop database d as undropped', 'restore database d as restored');
  // The second time, it finds everything in place.
  for (let i = 0; i < 2; i++)
    expect((await dump('-i dump --rename d=dumped')).err).not.toContain('rollup');
  const copies = ['undropped', 'restored', 'dumped'];
  for (const db of copies) await run(`insert into ${db}.a values (now - 5d, 16)`);
  for (const db of copies)
    await until(async () => expect(await stored(db), db).toEqual(expected(19)));
  // The second round finds the state tables through the tag index.
  for (const db of [...copies, ...copies]) {
    expect(await sql(dnode, `select sum(v) from ${db}.m where g = 1`), db).toEqual([[19]]);
    expect(await sql(dnode, `select sum(v) from ${db}.n`), db).toEqual([[308]]);
  }
  await run('create tsma century on restored.m function(min(v)) interval(100y) keep 40000');
  expect((await dump('-o open restored')).out).toContain('rollup restored.century has not stored');
});
