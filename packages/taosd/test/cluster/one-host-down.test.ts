/** Routine statements while one of three dnodes answers nothing, and that dnode's return. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { until, sql, objectsOf } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';

/** Concurrent requests open enough connections to reach every HTTP thread. */
const CONNECTIONS = [0, 1, 2, 3];
const ONLINES_COLUMN = 3;

test('first tables, restores, splits and renames need only two of three dnodes', async () => {
  const folder = mkdtempSync(`${tmpdir()}/tdnode-one-down-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cluster = await clusterOf(3, {
    backupTarget: `file://${folder}`,
    numOfMnodes: 1,
    httpWorkers: 2,
  });
  const { first } = cluster;
  const third = cluster.dnodes[2]!;
  const run = async (...statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await sql(first, statement);
  };
  let time = Date.now() - 60_000;
  const insertThroughThird = (value: number): Promise<unknown> =>
    Promise.all(CONNECTIONS.map(() => sql(third, `insert into d.a values (${time++}, ${value})`)));
  await run(
    'create database d replica 3 quorum 2',
    'create table d.m (ts timestamp, v int) tags (g int)',
    'create table d.a using d.m tags (1) d.b using d.m tags (2)',
  );
  await insertThroughThird(1);
  await run('backup database d');

  const resume = (): void => void process.kill(third.pid, 'SIGCONT');
  process.kill(third.pid, 'SIGSTOP');
  onTestFinished(resume);
  await until(async () => (await cluster.stateOf(third))?.status === 'offline');
  await run(
    'create database fresh replica 3 quorum 2',
    'create table fresh.t (ts timestamp, v int)',
    'insert into fresh.t values (now, 1)',
    'restore database d as copied',
    'alter database copied vgroups 2',
    'restore table d.a as copied.again',
    'restore stable d.m as fresh.m',
    'alter table d.a rename to old',
    'alter table d.b rename to a',
    'alter stable d.m rename to n',
    'alter database copied rename to restored',
  );

  // These requests are waiting when the dnode wakes with its old caches.
  const inserting = insertThroughThird(10);
  resume();
  await inserting;
  const sums = { 'd.old': 4, 'd.a': 40, 'd.n': 44, 'fresh.m': 4, 'restored.m': 8 };
  for (const [table, sum] of Object.entries(sums))
    expect(await sql(third, `select sum(v) from ${table}`), table).toEqual([[sum]]);
  for (const db of ['fresh', 'restored']) {
    await until(async () => {
      const vgroups = await sql(first, `show ${db}.vgroups`);
      expect(new Set(vgroups.map((row) => row[ONLINES_COLUMN]))).toEqual(new Set([3]));
    });
  }
});

test('a move of the last live replica of two ends when the dead dnode is dropped', async () => {
  const cluster = await clusterOf(3, { numOfMnodes: 1, balance: 0 });
  const { first } = cluster;
  const replicas = async () =>
    (await objectsOf(first, 'show cluster vnodes')).filter(({ db }) => db === 'd');
  await sql(first, 'create database d replica 2');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'insert into d.t values (now, 7)');
  await until(async () =>
    expect(await replicas()).toMatchObject([{ status: 'master' }, { status: 'slave' }]),
  );
  const [leader, standby] = await replicas();
  const [source, dead] = [Number(leader!['dnode']), Number(standby!['dnode'])];
  await cluster.dnodes[dead - 1]!.stop('SIGKILL');
  await sql(first, `alter dnode ${source} balance "vnode:${Number(leader!['vnode'])}-dnode:1"`);
  await until(async () =>
    expect((await replicas())[0]!['move_wait']).toContain(`dnode ${dead} is not in sync`),
  );

  await until(async () => (await first.sql(`drop dnode ${dead}`)).status === 'succ');
  await until(async () => expect(await sql(first, 'show dnodes')).toHaveLength(2));
  expect((await replicas()).map(({ dnode }) => dnode)).toEqual(expect.arrayContaining([1, source]));
  expect(await sql(first, 'select v from d.t')).toEqual([[7]]);
});
