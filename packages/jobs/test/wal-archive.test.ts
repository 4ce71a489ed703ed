/** The WAL archive, and restores to a point in time. */
import { renameSync } from 'node:fs';
import { moment, startCluster, type LocalDnode } from '@tdnode/testcluster';
import {
  until,
  refusal,
  sql,
  expectEqualReplicas,
  FastClock,
  MeterLoad,
  contentsOf,
  createMeters,
} from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import {
  ARCHIVING,
  backups,
  clock,
  clusterWith,
  fill,
  instant,
  newTarget,
} from './backup-setup.ts';

/** After `stall`, it shows the same millisecond until something sleeps. Its timers keep running. */
class StallingClock extends FastClock {
  #stalledAt: number | undefined;

  override now(): number {
    return this.#stalledAt ?? super.now();
  }

  override sleep(ms: number, signal?: AbortSignal): Promise<void> {
    this.#stalledAt = undefined;
    return super.sleep(ms, signal);
  }

  stall(): void {
    this.#stalledAt = this.now();
  }
}

test('a widened column is split, and restored to a time before and after', async () => {
  const { first } = await clusterWith(1, newTarget(), ARCHIVING);
  await fill(first, 'd');
  await sql(first, 'backup database d');
  await sql(first, 'insert into d.t7 values (now + 1m, null) (now + 2m, -7)');
  const narrow = await contentsOf(first, 'd');
  const narrowRows = await sql(first, 'select * from d.t7');
  const before = await instant();
  await sql(first, 'alter stable d.meters modify column v double');
  await sql(first, 'insert into d.t7 values (now + 3m, 5000000000.5)');
  const wide = await contentsOf(first, 'd');
  await sql(first, `split vgroup ${String((await sql(first, 'show d.vgroups'))[0]![0])}`);
  expect(await contentsOf(first, 'd')).toEqual(wide);
  await sql(first, `restore database d as wide until '${await instant()}'`);
  expect(await contentsOf(first, 'wide')).toEqual(wide);
  await sql(first, `restore database d as narrow until '${before}'`);
  expect(await contentsOf(first, 'narrow')).toEqual(narrow);
  await sql(first, `restore table d.t7 as wide.old until '${before}'`);
  expect(await sql(first, 'select * from wide.old')).toEqual(narrowRows);
  expect(await refusal(first, "restore table d.t7 as narrow.new until 'latest'")).toContain(
    'other columns',
  );
});

test('every moment is restored on a new cluster: late rows, deletes, schema changes, a split, a failover and the drop', async () => {
  const target = newTarget();
  const old = await clusterWith(3, target, { ...ARCHIVING, numOfMnodes: 3, slaveQuery: 0 });
  const [leader, dnode] = old.dnodes as [LocalDnode, LocalDnode];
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
  await leader.kill();
  await until(
    async () =>
      (await dnode.sql('create table if not exists d.late (ts timestamp, v int)')).status ===
      'succ',
  );
  await leader.startServing();
  await change(
    'undrop table d.t2 as back',
    'alter stable d.meters drop column v',
    'insert into d.t1 values (now, 5) d.t3 values (now, 6) d.late values (now, 7)',
  );
  await sql(dnode, 'drop database d');
  await old.close();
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

test.for([
  ['the restore', []],
  ['the drop', ['drop database d']],
] as const)("'latest' has a write from the same millisecond as %s", async ([, statements]) => {
  const stalling = new StallingClock();
  const settings = { backupTarget: `file://${newTarget()}`, ...ARCHIVING };
  const { first } = await startCluster({ clock: stalling, settings });
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'backup database d');
  await moment(stalling);
  stalling.stall();
  await sql(first, 'insert into d.t values (now, 1)');
  for (const text of statements) await sql(first, text);
  await sql(first, "restore database d as e until 'latest'");
  expect(await sql(first, 'select v from e.t')).toEqual([[1]]);
});

test('a dnode without backup settings keeps its WAL for the archive, also across a restart', async () => {
  const target = newTarget();
  const cluster = await startCluster({ dnodes: 0, clock, settings: { numOfMnodes: 1 } });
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
  await second.startServing();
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
  const { fs } = first;
  const wal = '/data/vnode/vnode2/wal';
  const walBytes = fs
    .list(wal)
    .reduce((sum, name) => sum + fs.readFile(`${wal}/${name}`).length, 0);
  expect(walBytes).toBeLessThan(4_000_000);
  renameSync(`${target}-away`, target);
  await until(async () => (await backups(first)).length === 2);
  await sql(first, "insert into d.t values (now + 1s, 'last')");
  await sql(first, "restore database d as e until 'latest'");
  expect(await sql(first, 'select count(*), last(text) from e.t')).toEqual(
    await sql(first, 'select count(*), last(text) from d.t'),
  );
  await first.stop();
  expect(first.log.text).not.toContain(target);
});
