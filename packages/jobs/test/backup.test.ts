/** `backup` and `restore`, with a folder as the target. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until, objectsOf, refusal, sql, contentsOf } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ARCHIVING, backups, clusterWith, fill, newTarget, objectsIn } from './backup-setup.ts';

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
  await first.kill();
  await first.startServing();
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
  await old.close();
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

test('a missing or damaged object is named, and the failed restore leaves nothing', async () => {
  const target = newTarget();
  const { first } = await clusterWith(1, target);
  await fill(first, 'd');
  await sql(first, 'backup database d');
  const vnodes = (): string[] => first.fs.list('/data/vnode');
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

test.each([0, 864_000])(
  'with backupKeep %i, a slow backup shows progress, and the next one continues where it was killed',
  async (backupKeep) => {
    const cluster = await clusterWith(1, newTarget(), { backupRate: 0.0002, backupKeep });
    const { first } = cluster;
    await fill(first, 'd');
    const id = String((await sql(first, 'backup database d async'))[0]![0]);
    const job = async (): Promise<readonly unknown[]> => (await sql(first, `show jobs ${id}`))[0]!;
    await cluster.advanceUntil(
      1000,
      async () => Number((await job())[5]) > Number((await job())[6]) / 4,
    );
    await sql(first, `kill job ${id}`);
    await until(async () => (await job())[4] === 'failed');
    expect(await backups(first)).toEqual([]);
    await first.stop();
    first.change({ backupRate: 0 });
    await first.startServing();
    await sql(first, 'backup database d');
    const [{ bytes, sent_bytes: sent } = {}] = await backups(first);
    expect(sent).toBeLessThan(Number(bytes) * 0.9);
    await sql(first, 'verify backup');
  },
);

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

test('the remedy ends the risk of a missing backup, until another database takes the name', async () => {
  const { first } = await clusterWith(1, newTarget());
  const risk = async (): Promise<Record<string, unknown>> =>
    (await objectsOf(first, 'show cluster risks')).find((row) => row['risk'] === 'backup')!;
  const create = async (): Promise<void> => {
    await sql(first, 'create database d');
    await sql(first, 'create table d.t (ts timestamp, v int)');
  };
  await create();
  await until(async () => expect(await risk()).toMatchObject({ status: 'no_backup', needs: '' }));
  await sql(first, String((await risk())['remedy']));
  expect(await risk()).toMatchObject({ status: 'ok', seconds: expect.any(Number), remedy: '' });
  await sql(first, 'drop database d');
  await create();
  expect(await risk()).toMatchObject({ status: 'no_backup', seconds: null });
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
  await first.startServing();
  expect(String(await sql(first, 'show create database e'))).toMatch(/ VGROUPS 3$/);
  for (let i = 0; i < 6; i++) await sql(first, `create table e.n${i} (ts timestamp, v int)`);
  expect((await sql(first, 'show e.vgroups')).map((row) => row[1])).toEqual([5, 5, 5]);
});
