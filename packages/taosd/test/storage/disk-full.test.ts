/**
 * A real server on a disk that fills up: writes fail with an error code, acknowledged rows stay
 * readable, and writes resume when space is freed. The disk is a small tmpfs in a private mount
 * namespace, or for quotas a faulty disk. A test is skipped if this machine cannot provide its disk.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until, endPoint, objectsOf, refusal, sql, skipUnless } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { faultyTaosd, setDisk } from '../faulty-disk/faulty-disk.ts';
import { newTaosd, type Taosd } from '../harness.ts';

const namespace = process.getuid?.() === 0 ? ['unshare', '-m'] : ['unshare', '-Urm'];
const canMount =
  spawnSync(namespace[0]!, [namespace[1]!, 'sh', '-c', 'mount -t tmpfs tmpfs /mnt']).status === 0;

const started: Taosd[] = [];
afterAll(async () => {
  for (const taosd of started) await taosd.dispose();
});

/** Starts a taosd whose dataDir is a tmpfs of 40 MiB, 24 of them taken by a file `ballast`. */
async function startOnSmallDisk(taosd: Taosd, options = 'size=40m'): Promise<void> {
  const { dataDir } = taosd;
  const mount = `mkdir -p '${dataDir}' && mount -t tmpfs -o ${options} tmpfs '${dataDir}'`;
  const fill = `dd if=/dev/zero of='${dataDir}/ballast' bs=1M count=24 2>/dev/null`;
  await taosd.start([...namespace, 'sh', '-c', `${mount} && ${fill} && exec "$@"`, 'sh']);
}

const ballastOf = ({ pid, dataDir }: Taosd) => path.join(`/proc/${pid}/root`, dataDir, 'ballast');

/** Takes every free byte, as another program would, until the dnode is no longer ready. */
async function fillUp(taosd: Taosd): Promise<void> {
  await until(async () => {
    expect(() => appendFileSync(ballastOf(taosd), Buffer.alloc(16 << 20))).toThrow('ENOSPC');
    expect(await (await fetch(`${taosd.rest}/-/ready`)).text()).toContain('full');
  });
}

test.for([1, 3])('with all %i disks full, keep and drop free space', async (size, context) => {
  skipUnless(context, canMount, 'a disk of its own needs root or user namespaces');
  const cluster = new TestCluster();
  context.onTestFinished(() => cluster.dispose());
  for (let i = 0; i < size; i++) {
    const dnode = await cluster.add();
    if (i > 0) await sql(cluster.first, `create dnode '${endPoint(dnode)}'`);
    await startOnSmallDisk(dnode);
    await cluster.untilReady(dnode);
  }
  const { first, dnodes } = cluster;
  for (const db of ['kept', 'dropped']) {
    await sql(first, `create database ${db} replica ${size} quorum ${Math.min(2, size)} comp 0`);
    await sql(first, `create table ${db}.t (ts timestamp, s binary(1000))`);
    let ts = Date.now() - 100 * 86_400_000;
    for (let i = 0; i < 10; i++) {
      const rows = Array.from({ length: 200 }, () => `(${ts++},'${String(ts).repeat(70)}')`);
      await sql(first, `insert into ${db}.t values ${rows.join(' ')}`);
    }
    await sql(first, `flush database ${db}`);
  }

  const insert = "insert into kept.t values (now, 'new')";
  for (const remedy of ['alter database kept keep 30', 'drop database dropped']) {
    await Promise.all(dnodes.map((dnode) => fillUp(dnode)));
    expect(await refusal(first, insert)).toContain('is full');
    expect(await refusal(first, 'create table kept.u (ts timestamp, v int)')).toContain('is full');
    expect(await sql(first, 'select count(*) from dropped.t')).toEqual([[2000]]);
    await sql(first, remedy);
    for (const { rest } of dnodes) await until(async () => (await fetch(`${rest}/-/ready`)).ok);
    await until(async () => expect((await first.sql(insert)).status).toBe('succ'));
  }
  expect(await sql(first, 'select count(*) from kept.t')).toEqual([[2]]);
});

test('a full disk fails writes with an error code, and they resume when space is freed', async (context) => {
  skipUnless(context, canMount, 'a disk of its own needs root or user namespaces');
  const taosd = await newTaosd();
  started.push(taosd);
  await startOnSmallDisk(taosd);
  await taosd.sql('create database d keep 36500 comp 0');
  await taosd.sql('create table d.t (ts timestamp, s binary(1000))');
  let ts = 1_600_000_000_000;
  let acknowledged = 0;
  const insert = () => {
    const rows = Array.from({ length: 200 }, () => `(${ts++},'${String(ts).repeat(70)}')`);
    return taosd.sql(`insert into d.t values ${rows.join(' ')}`);
  };
  const count = async () => (await taosd.sql('select count(*) from d.t')).data?.[0]?.[0];

  let answer = await insert();
  for (let i = 0; i < 400 && answer.status === 'succ'; i++) {
    acknowledged += 200;
    answer = await insert();
  }
  expect(answer).toMatchObject({ status: 'error', code: 0x0505 });
  expect(await count()).toBe(acknowledged);

  rmSync(ballastOf(taosd));
  await until(async () => expect((await insert()).status).toBe('succ'));
  acknowledged += 200;
  expect(await count()).toBe(acknowledged);
  expect(await taosd.finalLog()).not.toContain('internal error');
});

test('a disk that is full at startup is reported by name', async (context) => {
  skipUnless(context, canMount, 'a disk of its own needs root or user namespaces');
  const taosd = await newTaosd();
  started.push(taosd);
  const { dataDir } = taosd;
  const mount = `mkdir -p '${dataDir}' && mount -t tmpfs -o size=16k tmpfs '${dataDir}'`;
  const start = taosd.start([...namespace, 'sh', '-c', `${mount} && exec "$@"`, 'sh']);
  await expect(start).rejects.toThrow(
    `taosd ended with 1: taosd: the folder ${dataDir} (dataDir) cannot be written: the disk is full (ENOSPC)`,
  );
});

const untilDisk = (taosd: Taosd, expected: object): Promise<void> =>
  until(async () => expect(await objectsOf(taosd, 'show cluster disks')).toMatchObject([expected]));

test('a disk without free inodes is full until several are free again', async (context) => {
  skipUnless(context, canMount, 'a disk of its own needs root or user namespaces');
  const taosd = await newTaosd();
  started.push(taosd);
  await startOnSmallDisk(taosd, 'size=40m,nr_inodes=200');
  const folder = `${ballastOf(taosd)}.files`;
  mkdirSync(folder);
  let files = 0;
  // The watchdog's own file may have had the last inode, so the filling is repeated.
  await until(async () => {
    expect(() => {
      for (;;) writeFileSync(`${folder}/${files++}`, '');
    }).toThrow('ENOSPC');
    expect(await objectsOf(taosd, 'show cluster disks')).toMatchObject([{ state: 'full' }]);
  });
  rmSync(folder, { recursive: true });
  await untilDisk(taosd, { state: 'ok' });
});

test('an exhausted quota makes a disk full and short, and ends no engine', async (context) => {
  const cluster = new TestCluster({}, faultyTaosd(context));
  context.onTestFinished(() => cluster.dispose());
  const taosd = await cluster.join();
  await sql(taosd, 'create database kept');
  await sql(taosd, 'create table kept.t (ts timestamp, v int)');
  await sql(taosd, 'insert into kept.t values (now, 1)');

  setDisk(taosd.dataDir, 'over quota');
  await untilDisk(taosd, { state: 'full', reason: expect.stringContaining('EDQUOT: disk quota') });
  const insert = 'insert into kept.t values (now + 1s, 2)';
  expect(await taosd.sql(insert)).toMatchObject({ code: 0x0505 });
  expect(await refusal(taosd, 'flush database kept')).toMatch(/quota/u);
  expect(await sql(taosd, 'select v from kept.t')).toEqual([[1]]);
  await until(async () =>
    expect(await objectsOf(taosd, 'show cluster space')).toContainEqual(
      expect.objectContaining({ purpose: 'free', note: expect.stringContaining('too little') }),
    ),
  );

  setDisk(taosd.dataDir, 'sound');
  await until(async () => expect((await taosd.sql(insert)).status).toBe('succ'));
  expect(await taosd.finalLog()).not.toMatch(/engine \d+ exited|has failed/u);
});
