/** `backup`, `restore` and the WAL archive on real processes, with a folder as the target. */
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  until,
  refusal,
  sql,
  expectEqualReplicas,
  MeterLoad,
  contentsOf,
  createMeters,
} from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf, type TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

const SMALL_VGROUPS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };
const ARCHIVING = { backupWal: 1, backupWalInterval: 1 };

function newTarget(): string {
  const parent = mkdtempSync(path.join(tmpdir(), 'tdnode-backups-'));
  onTestFinished(() => rmSync(parent, { recursive: true, force: true }));
  mkdirSync(`${parent}/target`);
  return `${parent}/target`;
}

function clusterWith(dnodes: number, target: string, settings = {}): Promise<TestCluster> {
  return clusterOf(dnodes, { ...SMALL_VGROUPS, backupTarget: `file://${target}`, ...settings });
}

async function fill(dnode: Taosd, db: string, options = ''): Promise<void> {
  await sql(dnode, `create database ${db} days 1 update 1 ${options}`);
  await createMeters(dnode, db, 8);
  await sql(dnode, `create table ${db}.notes (ts timestamp, text nchar(20))`);
  await sql(dnode, `insert into ${db}.notes values (now, '温度')`);
  for (let i = 0; i < 8; i++) {
    const rows = Array.from(
      { length: 500 },
      (_, k) => `(now - ${k * 13}m, ${Math.imul(k + i, 2_654_435_761) >> 1})`,
    );
    await sql(dnode, `insert into ${db}.t${i} values ${rows.join('')}`);
  }
}

async function backups(dnode: Taosd): Promise<Record<string, unknown>[]> {
  const { head = [], data = [] } = await dnode.sql('show backups');
  return data.map((row) => Object.fromEntries(head.map((name, i) => [name, row[i]])));
}

function objectsIn(target: string): string[] {
  const entries = readdirSync(target, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => path.join(parentPath, name));
}

/** A time after everything so far, and before everything that follows. */
async function instant(): Promise<string> {
  const time = Date.now() + 1;
  await until(() => Date.now() > time);
  return new Date(time).toISOString();
}

test('a second backup sends only what is new, and each can be restored', async () => {
  const { first } = await clusterWith(1, newTarget());
  await fill(first, 'd');
  const before = await contentsOf(first, 'd');
  await sql(first, 'backup database d');
  await sql(first, 'backup database d');
  await sql(first, 'insert into d.t0 values (now - 4d, 1)');
  await sql(first, 'delete from d.t7 where ts > now - 1h');
  await sql(first, 'drop table d.t3');
  await sql(first, 'alter stable d.meters add column w int');
  await sql(first, 'backup database d');
  const [full, same, changed] = (await backups(first)).map((one) => Number(one['sent_bytes']));
  expect(same).toBeLessThan(full! / 10);
  expect(changed).toBeLessThan(full! / 2);
  await sql(first, 'verify backup');
  expect(await refusal(first, 'restore database d')).toMatch(/already exists/);
  await sql(first, 'restore database d as latest');
  await sql(
    first,
    `restore database d as earliest from '${String((await backups(first))[0]!['id'])}'`,
  );
  await first.stop('SIGKILL');
  await first.start();
  expect(await contentsOf(first, 'earliest')).toEqual(before);
  expect(await contentsOf(first, 'latest')).toEqual(await contentsOf(first, 'd'));
  await sql(
    first,
    'insert into latest.n using latest.meters tags (9) values (now, 1, 2) latest.t1 values (now + 1s, 1, 2)',
  );
  expect(await sql(first, 'select sum(w) from latest.meters')).toEqual([[4]]);
});

test('one table or supertable is restored beside the live data', async () => {
  const { first } = await clusterWith(1, newTarget(), ARCHIVING);
  await fill(first, 'd');
  const rowsOf = (table: string): Promise<unknown> => sql(first, `select ts, v, g from ${table}`);
  const [t5, before] = [await rowsOf('d.t5'), await contentsOf(first, 'd')];
  await sql(first, 'backup database d');
  await sql(first, 'delete from d.t5 where ts < now');
  await sql(first, 'alter stable d.meters add column w int');
  expect(await refusal(first, 'restore table d.t5')).toMatch(/exist/);
  await sql(first, 'restore table d.t5 as old5');
  expect(await rowsOf('d.old5')).toEqual(t5);
  expect(await sql(first, 'select count(*) from d.meters where g = 5')).toEqual([[500]]);
  await until(async () => (await backups(first)).some(({ scope }) => scope === 'archive'));
  await sql(first, 'alter stable d.meters drop column v');
  expect(await refusal(first, 'restore table d.t5 as again')).toContain(
    'v was dropped from meters',
  );
  await sql(first, 'restore stable d.meters as old');
  expect(await rowsOf('d.old_t5')).toEqual(t5);
  await sql(first, 'restore stable d.meters as e.meters');
  await sql(first, 'restore table d.notes as e.notes');
  expect(await contentsOf(first, 'e')).toEqual(before);
});

test('a widened column is split, and restored to a time before and after', async () => {
  const { first } = await clusterWith(1, newTarget(), ARCHIVING);
  await fill(first, 'd');
  await sql(first, 'backup database d');
  await sql(first, 'insert into d.t1 values (now + 1m, null) (now + 2m, -7)');
  const narrow = await contentsOf(first, 'd');
  const narrowRows = await sql(first, 'select * from d.t1');
  const before = await instant();
  await sql(first, 'alter stable d.meters modify column v double');
  await sql(first, 'insert into d.t1 values (now + 3m, 5000000000.5)');
  const wide = await contentsOf(first, 'd');
  await sql(first, `split vgroup ${String((await sql(first, 'show d.vgroups'))[0]![0])}`);
  expect(await contentsOf(first, 'd')).toEqual(wide);
  await sql(first, `restore database d as wide until '${await instant()}'`);
  expect(await contentsOf(first, 'wide')).toEqual(wide);
  await sql(first, `restore database d as narrow until '${before}'`);
  expect(await contentsOf(first, 'narrow')).toEqual(narrow);
  await sql(first, `restore table d.t1 as wide.old until '${before}'`);
  expect(await sql(first, 'select * from wide.old')).toEqual(narrowRows);
  expect(await refusal(first, "restore table d.t1 as narrow.new until 'latest'")).toContain(
    'other columns',
  );
});

test('a cluster is restored into one of another size, with users, grants and continuous queries', async () => {
  const target = newTarget();
  const old = await clusterWith(1, target);
  await fill(old.first, 'd');
  await sql(old.first, 'create database other');
  await sql(old.first, 'create table d.hourly as select count(*) from d.notes interval(1d)');
  await sql(old.first, "create user ann pass 'secret-1'");
  await sql(old.first, 'grant read on d.* to ann');
  await sql(old.first, 'backup cluster');
  const before = await contentsOf(old.first, 'd');
  const user = await sql(old.first, 'show create user ann');
  await old.dispose();
  const { first } = await clusterWith(2, target);
  await sql(first, 'restore cluster');
  expect(await contentsOf(first, 'd')).toEqual(before);
  expect((await sql(first, 'show databases')).map(([name]) => name)).toEqual(['d', 'other']);
  expect(await sql(first, 'show create user ann')).toEqual(user);
  await until(async () => (await sql(first, 'show streams')).length === 1);
  const asAnn = async (body: string): Promise<unknown> => {
    const headers = { authorization: `Basic ${btoa('ann:secret-1')}` };
    return (await fetch(`${first.rest}/rest/sql`, { method: 'POST', headers, body })).json();
  };
  expect(await asAnn('select count(*) from d.notes')).toMatchObject({ data: [[1]] });
  for (const text of [
    'backup database d',
    'restore database d as e',
    'show backups',
    'verify backup',
    'split vgroup 2',
    'purge dropped',
  ])
    expect(await asAnn(text), text).toMatchObject({
      status: 'error',
      desc: expect.stringMatching(/privilege|right/i),
    });
});

test('every moment is restored on a new cluster: late rows, deletes, schema changes, a split, a failover and the drop', async () => {
  const target = newTarget();
  const old = await clusterWith(3, target, { ...ARCHIVING, numOfMnodes: 3, slaveQuery: 0 });
  const [leader, dnode] = old.dnodes as [Taosd, Taosd];
  await until(
    async () =>
      (await sql(dnode, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  await fill(dnode, 'd', 'replica 3 quorum 2');
  await sql(dnode, 'backup database d');
  const moments: [string, unknown][] = [];
  const change = async (...statements: string[]): Promise<void> => {
    for (const text of statements) await sql(dnode, text);
    await expectEqualReplicas(dnode, 'd'); // each replica dates a WAL record when it receives it
    moments.push([await instant(), await contentsOf(dnode, 'd')]);
  };
  await change(
    'insert into d.t0 values (now - 20d, 1)',
    'delete from d.meters where ts > now - 2h',
  );
  await change(
    'alter stable d.meters add column w int',
    'insert into d.n using d.meters tags (9) values (now, 1, 2)',
    'alter table d.t1 set tag g = 11',
  );
  await change(
    'alter database d vgroups 3',
    'delete from d.meters where ts > now - 9h',
    'drop table d.t2',
    'flush database d',
  );
  await leader.stop('SIGKILL');
  await until(
    async () =>
      (await dnode.sql('create table if not exists d.late (ts timestamp, v int)')).status ===
      'succ',
  );
  await leader.start();
  await change(
    'undrop table d.t2 as back',
    'alter stable d.meters drop column v',
    'insert into d.t1 values (now, 5) d.t3 values (now, 6) d.late values (now, 7)',
  );
  await sql(dnode, 'drop database d');
  await old.dispose();
  const { first } = await clusterWith(1, target);
  for (const [i, [time, contents]] of moments.entries()) {
    await sql(first, `restore database d as d${i} until '${time}'`);
    expect(await contentsOf(first, `d${i}`), `moment ${i}`).toEqual(contents);
  }
  await sql(first, "restore database d until 'latest'");
  expect(await contentsOf(first, 'd')).toEqual(moments.at(-1)![1]);
  for (const time of ['2001-01-01 00:00:00', '2100-01-01 00:00:00'])
    expect(await refusal(first, `restore database d as e until '${time}'`)).toMatch(
      /cannot be restored to that time/,
    );
});

test('a backup under load has every write that was acknowledged before it', async () => {
  const { first, dnodes } = await clusterWith(3, newTarget(), ARCHIVING);
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 20);
  const load = new MeterLoad(dnodes, 'd', 20);
  onTestFinished(() => load.stop());
  await load.start();
  const { rounds } = load;
  await sql(first, 'backup database d');
  await sql(first, 'restore database d as copy');
  await sql(first, 'backup database d');
  await load.finish();
  expect(load.errors).toEqual([]);
  expect(await sql(first, `select count(*) from copy.meters where v < ${rounds}`)).toEqual([
    [rounds * 20],
  ]);
  await sql(first, "restore database d as latest until 'latest'");
  expect(await contentsOf(first, 'latest')).toEqual(await contentsOf(first, 'd'));
  await expectEqualReplicas(first, 'latest');
});

test('a missing or damaged object is named, and the failed restore leaves nothing', async () => {
  const target = newTarget();
  const { first } = await clusterWith(1, target);
  await fill(first, 'd');
  await sql(first, 'backup database d');
  const vnodes = (): string[] => readdirSync(`${first.dataDir}/vnode`);
  const before = vnodes();
  const objects = objectsIn(target);
  for (const file of [/-p\d+-/, /-meta/, /-catalog/, /\.json$/].map((kind) =>
    objects.findLast((name) => kind.test(name))!,
  )) {
    const bytes = readFileSync(file);
    const damages = [
      bytes.map((byte, at) => (at === bytes.length >> 1 ? byte ^ 1 : byte)),
      bytes.subarray(0, bytes.length >> 1),
    ];
    for (const damaged of file.endsWith('.json') ? damages : [...damages, undefined]) {
      if (damaged === undefined) rmSync(file);
      else writeFileSync(file, damaged);
      expect(await refusal(first, 'verify backup')).toContain(path.basename(file));
      expect(await refusal(first, 'restore database d as e')).toContain(path.basename(file));
    }
    writeFileSync(file, bytes);
  }
  expect((await sql(first, 'show databases')).map(([name]) => name)).toEqual(['d']);
  await until(() => expect(vnodes()).toEqual(before));
  await sql(first, 'restore database d as e');
  expect(await contentsOf(first, 'e')).toEqual(await contentsOf(first, 'd'));
});

test('a database that cannot be read does not keep the others from being backed up', async () => {
  const { first, dnodes } = await clusterWith(2, newTarget(), { numOfMnodes: 1, balance: 0 });
  await fill(first, 'lost');
  await dnodes[1]!.stop();
  await until(async () => (await sql(first, 'show dnodes'))[1]![4] === 'offline');
  await fill(first, 'sound');
  expect(await refusal(first, 'backup cluster')).toMatch(/1 of 2 databases were backed up.*lost: /);
  expect((await backups(first)).map((one) => [one['db_name'], one['scope']])).toEqual([
    ['sound', 'database'],
  ]);
});

test('a slow backup shows progress, and the next one continues where it was killed', async () => {
  const { first } = await clusterWith(1, newTarget(), { backupRate: 0.002 });
  await fill(first, 'd');
  const id = String((await sql(first, 'backup database d async'))[0]![0]);
  const job = async (): Promise<readonly unknown[]> => (await sql(first, `show jobs ${id}`))[0]!;
  await until(async () => Number((await job())[5]) > Number((await job())[6]) / 4);
  await sql(first, `kill job ${id}`);
  await until(async () => (await job())[4] === 'failed');
  expect(await backups(first)).toEqual([]);
  await first.stop();
  first.change({ backupRate: 0 });
  await first.start();
  await sql(first, 'backup database d');
  const [{ bytes, sent_bytes: sent } = {}] = await backups(first);
  expect(sent).toBeLessThan(Number(bytes) * 0.9);
  await sql(first, 'verify backup');
});

test('scheduled backups are pruned, and their age is a metric', async () => {
  const target = newTarget();
  const { first } = await clusterWith(1, target, {
    ...ARCHIVING,
    backupInterval: 1,
    backupKeep: 2,
  });
  await fill(first, 'd');
  await until(async () => (await backups(first)).length > 0);
  const [oldest] = await backups(first);
  await sql(first, 'compact database d');
  await until(async () => (await backups(first)).every(({ id }) => id !== oldest!['id']));
  await sql(first, 'verify backup');
  await sql(first, 'restore database d as e');
  expect(await contentsOf(first, 'e')).toEqual(await contentsOf(first, 'd'));
  const metrics = await fetch(`${first.rest}/metrics`, {
    headers: { authorization: `Basic ${btoa('root:taosdata')}` },
  });
  expect(await metrics.text()).toMatch(/^tdnode_backup_age_seconds\{db="d"\} \d/m);
});

test('a dnode without backup settings keeps its WAL for the archive, also across a restart', async () => {
  const target = newTarget();
  const cluster = await clusterOf(0, { numOfMnodes: 1 });
  const first = await cluster.join({ backupTarget: `file://${target}`, ...ARCHIVING, role: 1 });
  const second = await cluster.join();
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'backup database d');
  renameSync(target, `${target}-away`);
  await sql(first, 'insert into d.t values (now, 1)');
  const time = await instant();
  await sql(first, 'insert into d.t values (now + 1s, 2)');
  await sql(first, 'flush database d');
  await second.stop();
  await second.start();
  await until(async () => (await first.sql('select * from d.t')).status === 'succ');
  renameSync(`${target}-away`, target);
  await sql(first, `restore database d as e until '${time}'`);
  expect(await sql(first, 'select v from e.t')).toEqual([[1]]);
});

test('while the target is down, writes continue and the WAL stays bounded; then archiving resumes', async () => {
  const target = newTarget();
  const { first } = await clusterWith(1, target, { ...ARCHIVING, backupWalMaxSize: 1 });
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, text binary(10000))');
  await sql(first, 'backup database d');
  renameSync(target, `${target}-away`);
  const rows = Array.from({ length: 50 }, (_, k) => `(now - ${k}h, '${'x'.repeat(10_000)}')`).join(
    '',
  );
  for (let i = 0; i < 20; i++) {
    await sql(first, `insert into d.t values ${rows}`);
    await sql(first, 'flush database d');
  }
  expect(await refusal(first, 'backup database d')).not.toContain(target);
  const walBytes = objectsIn(`${first.dataDir}/vnode`)
    .filter((file) => file.includes('/wal/'))
    .reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
  expect(walBytes).toBeLessThan(4_000_000);
  renameSync(`${target}-away`, target);
  await until(async () => (await backups(first)).length === 2);
  await sql(first, "insert into d.t values (now + 1s, 'last')");
  await sql(first, "restore database d as e until 'latest'");
  expect(await sql(first, 'select count(*), last(text) from e.t')).toEqual(
    await sql(first, 'select count(*), last(text) from d.t'),
  );
  expect(await first.finalLog()).not.toContain(target);
});

test('the option vgroups outlasts an undrop, a restore and a restart', async () => {
  const { first } = await clusterWith(1, newTarget());
  await fill(first, 'd', 'vgroups 2');
  for (const text of [
    'alter database d vgroups 3',
    'drop database d',
    'undrop database d',
    'backup database d',
    'restore database d as e',
  ])
    await sql(first, text);
  await first.stop();
  await first.start();
  expect(String(await sql(first, 'show create database e'))).toMatch(/ VGROUPS 3$/);
  for (let i = 0; i < 6; i++) await sql(first, `create table e.n${i} (ts timestamp, v int)`);
  expect((await sql(first, 'show e.vgroups')).map((row) => row[1])).toEqual([5, 5, 5]);
});
