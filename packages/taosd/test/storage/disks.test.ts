/** Real processes with two data folders each. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { until, endPoint, sql, expectEqualReplicas } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const program = fileURLToPath(new URL('../../bin/taosd.mjs', import.meta.url));
const TABLES = 16;
const SETTINGS = {
  maxVgroupsPerDb: 4,
  minTablesPerVnode: 4,
  tableIncStepPerVnode: 4,
  minimalDataDirGB: 0.001,
  balanceInterval: 1,
};

let cluster = new TestCluster(SETTINGS);
afterEach(async () => {
  await cluster.dispose();
  cluster = new TestCluster(SETTINGS);
});

/** Names in taos.cfg ignore case, which gives the harness a second line. */
async function joinWithTwoDisks(): Promise<Taosd> {
  const dnode = await cluster.add();
  dnode.change({ datadir: `${dnode.secondDataDir} 1 0` });
  if (dnode !== cluster.first) await sql(cluster.first, `create dnode '${endPoint(dnode)}'`);
  await (dnode === cluster.first ? dnode.startOnFreePorts() : dnode.start());
  await cluster.untilReady(dnode);
  return dnode;
}

/** One more row in each table. */
async function insert(dnode: Taosd, row: number): Promise<void> {
  for (let i = 0; i < TABLES; i++)
    await sql(dnode, `insert into db.t${i} using db.st tags (${i}) values (now - ${row}h, ${row})`);
}

async function fill(dnode: Taosd, options = ''): Promise<void> {
  await sql(dnode, `create database db ${options}`);
  await sql(dnode, 'create table db.st (ts timestamp, v int) tags (n int)');
  await insert(dnode, 1);
}

async function expectRows(dnode: Taosd, rows: number): Promise<void> {
  await until(async () =>
    expect(await dnode.sql('select count(*) from db.st')).toMatchObject({ data: [[rows]] }),
  );
}

function vnodesIn(dataDir: string, name = 'vnode'): string[] {
  const folder = path.join(dataDir, name);
  return fs.existsSync(folder) ? fs.readdirSync(folder).filter((one) => one !== 'ages') : [];
}

function spread(dnode: Taosd, name = 'vnode'): string[][] {
  return [vnodesIn(dnode.dataDir, name), vnodesIn(dnode.secondDataDir, name)];
}

const counts = (dnode: Taosd): number[] => spread(dnode).map(({ length }) => length);

/** Leaves an empty mount point; the result mounts the disk again. */
function unmount(folder: string): () => void {
  fs.renameSync(folder, `${folder}.away`);
  fs.mkdirSync(folder);
  return () => {
    fs.rmdirSync(folder); // fails if anything was written there
    fs.renameSync(`${folder}.away`, folder);
  };
}

function offline(dnode: Taosd, word: string): SpawnSyncReturns<string> {
  const words = [program, '-c', path.join(dnode.dir, 'cfg'), word];
  return spawnSync(process.execPath, words, { encoding: 'utf8' });
}

test('vnodes spread over locked disks, and a restart, --check and --repair find them', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  const before = spread(dnode);
  expect(counts(dnode)).toEqual([2, 2]);
  expect(fs.readFileSync(`${dnode.secondDataDir}/dnode/.lock`, 'utf8')).toMatch(/^\d+\n$/u);
  await dnode.stop('SIGKILL');
  await dnode.start();
  await expectRows(dnode, TABLES);
  await dnode.stop();
  expect(spread(dnode)).toEqual(before);

  const config = `${dnode.secondDataDir}/vnode/${before[1]![0]}/config.json`;
  fs.writeFileSync(config, '{');
  expect(offline(dnode, '--check')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(new RegExp(`${config} +damaged`)),
  });
  expect([offline(dnode, '--repair').status, offline(dnode, '--check').status]).toEqual([0, 0]);
});

test('with one replica, the vgroups of an absent disk fail until it is back', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  await dnode.stop();
  const mount = unmount(dnode.secondDataDir);
  const failure = `dataDir ${dnode.secondDataDir} is not used`;
  for (const word of ['--check', '--repair'])
    expect(offline(dnode, word)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(failure),
    });
  await dnode.start();
  await waitForLog(dnode, failure);
  const answers = async (): Promise<string[]> => {
    const asked = Array.from({ length: TABLES }, (_, i) => dnode.sql(`select * from db.t${i}`));
    return (await Promise.all(asked)).map(({ status, rows }) => `${status} ${rows ?? ''}`).sort();
  };
  const half = (answer: string): string[] => Array.from({ length: TABLES / 2 }, () => answer);
  expect(await answers()).toEqual([...half('error '), ...half('succ 1')]);
  const detail = async (): Promise<string | null> => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
    const request = { method: 'POST', body: 'select count(*) from db.st', headers };
    return (await fetch(`${dnode.rest}/rest/sql`, request)).headers.get('x-taos-detail');
  };
  await until(async () => expect(await detail()).toContain('is its disk mounted?'));
  await sql(dnode, 'create database other');
  await sql(dnode, 'create table other.t (ts timestamp, v int)');
  expect(counts(dnode)).toEqual([3, 0]);

  await dnode.stop();
  mount();
  await dnode.start();
  await expectRows(dnode, TABLES);
});

test('without its primary disk, a dnode refuses to found a new cluster', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  await dnode.stop();
  const mount = unmount(dnode.dataDir);
  await expect(dnode.start()).rejects.toThrow('mount its primary disk');
  mount();
  await dnode.start();
  await expectRows(dnode, TABLES);
});

test('a vnode on both disks is out of service until one copy is removed', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  await dnode.stop();
  const [name] = vnodesIn(dnode.dataDir);
  const copy = `${dnode.secondDataDir}/vnode/${name}`;
  fs.cpSync(`${dnode.dataDir}/vnode/${name}`, copy, { recursive: true });
  const problem = `the same vnode is also in ${copy}`;
  expect(offline(dnode, '--check').stdout).toContain(problem);
  await dnode.start();
  await waitForLog(dnode, problem);
  expect((await dnode.sql('select count(*) from db.st')).status).toBe('error');
  await dnode.stop();
  fs.rmSync(copy, { recursive: true });
  await dnode.start();
  await expectRows(dnode, TABLES);
});

test('the vnodes of a lost disk refill from replicas, and its return does not undo that', async () => {
  const first = await joinWithTwoDisks();
  await joinWithTwoDisks();
  const third = await joinWithTwoDisks();
  await fill(first, 'replica 3 quorum 2');
  await expectEqualReplicas(first, 'db');
  await third.stop();
  expect(counts(third)).toEqual([2, 2]);
  const lost = vnodesIn(third.secondDataDir);
  const mount = unmount(third.secondDataDir);
  await third.start();
  await insert(first, 2);
  await until(async () => vnodesIn(third.dataDir).length === 4);
  // A move that is unfinished when its dnode goes offline is abandoned.
  for (const name of lost)
    // Backtracking: the pattern has no repetition.
    await waitForLog(first, new RegExp(`vgId:${name.slice(5)} is on dnodes \\d, \\d, \\d now`));
  await expectEqualReplicas(first, 'db');

  await third.stop();
  mount();
  await third.start();
  expect(counts(third)).toEqual([4, 0]);
  expect(vnodesIn(third.secondDataDir, 'vnode_bak')).toEqual(
    lost.map((name) => `${name}.superseded-1`),
  );
  await insert(first, 3);
  await expectEqualReplicas(first, 'db');
  await expectRows(third, 3 * TABLES);
});

test('a dropped database waits in vnode_bak of both disks, and undrop brings it back', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  const before = spread(dnode);
  await sql(dnode, 'drop database db');
  await until(() => expect(spread(dnode, 'vnode_bak')).toEqual(before));
  await sql(dnode, 'undrop database db');
  await expectRows(dnode, TABLES);
  expect(spread(dnode)).toEqual(before);
});

test('a split builds its vnodes on both disks', async () => {
  const dnode = await joinWithTwoDisks();
  await fill(dnode);
  for (const name of vnodesIn(dnode.dataDir)) {
    const before = spread(dnode).flat().length;
    await sql(dnode, `split vgroup ${name.slice('vnode'.length)}`);
    await until(() => expect(spread(dnode).flat().length).toBe(before + 1));
  }
  expect(counts(dnode)).toEqual([3, 3]);
  await expectRows(dnode, TABLES);
  await dnode.stop();
  await dnode.start();
  await expectRows(dnode, TABLES);
});
