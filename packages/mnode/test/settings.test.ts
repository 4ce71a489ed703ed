/** Cluster settings: each must take effect on every dnode. */
import { ErrorCode } from '@tdnode/common';
import { startCluster, startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { refusal, sql, temporaryFolder, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const target = temporaryFolder('backups');
const backupTarget = `file://${target}`;
const cluster = await startCluster({ settings: { numOfMnodes: 1, backupTarget, timezone: 'UTC' } });
const { first } = cluster;
const second = await cluster.join({ timezone: 'UTC-8', statusInterval: 10 });
await sql(first, 'create database d');
await sql(first, 'create table d.t (ts timestamp, v int)');

async function settingOf(dnode: LocalDnode, name: string) {
  return (await sql(dnode, 'show cluster settings')).find(([one]) => one === name)?.slice(1);
}

/** The repeated select comes from the plan cache. */
async function expectNoonAt(utcHour: number): Promise<void> {
  const noon = '2024-06-01 12:00:00.000';
  await sql(second, `insert into d.t values ('${noon}', ${utcHour})`);
  expect(await sql(first, `select v from d.t where ts = ${Date.UTC(2024, 5, 1, utcHour)}`)).toEqual(
    [[utcHour]],
  );
  const read = () => sql(second, `select * from d.t where ts = '${noon}'`);
  for (const rows of await Promise.all(Array.from({ length: 8 }, read)))
    expect(rows).toEqual([[noon, utcHour]]);
}

test("a dnode with another time zone uses the cluster's, which a statement changes", async () => {
  await expectNoonAt(12);
  await waitForLog(second, "timezone is 'UTC' in the cluster, which overrides 'UTC-8'");
  expect(await settingOf(second, 'timezone')).toEqual(['UTC', '', 'taos.cfg', '2', '']);
  expect(await sql(second, 'alter cluster timezone Europe/Berlin')).toEqual([
    ['timezone', 'Europe/Berlin', '', 'alter cluster', '1,2', ''],
  ]);
  await expectNoonAt(10);
});

test.each([
  ['balanse 0', 'did you mean balance?'],
  ['dataDir x', 'each dnode takes dataDir from its taos.cfg'],
  ['balance', 'a value'],
  ["balance ''", 'no value'],
  ['balance 2', '0 to 1 is allowed'],
  ['balance 0 keep 7', 'keep 7'],
  ['offlineThreshold 6m', 'minutes or months'],
  ['timezone UTC+99', 'UTC+99'],
  ['backupKeep 30', 'write 30d for days'],
  ['replica 3', 'the number of dnodes is 2'],
])('alter cluster %s is refused', async (text, reason) => {
  expect(await refusal(first, `alter cluster ${text}`)).toContain(reason);
});

test('only a superuser changes a setting, and no token names an arbitrator', async () => {
  await sql(first, "create user u pass 'p'");
  const token = (await sql(first, 'create token t from user root'))[0]![0];
  for (const login of ['u:p', `root:${String(token)}`]) {
    const headers = { authorization: `Basic ${btoa(login)}` };
    const body = "alter cluster 'Arbitrator' 'localhost:1'";
    const response = await fetch(`${first.rest}/rest/sql`, { method: 'POST', headers, body });
    expect(await response.json()).toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  }
});

test('a changed value outlasts restarts, until it is reset or every file is edited', async () => {
  await second.stop();
  await until(async () => (await cluster.stateOf(second))?.status === 'offline');
  expect(await refusal(first, "alter cluster arbitrator 'localhost:1'")).toContain(
    'dnode 2 is offline',
  );
  await sql(first, 'alter cluster set KEEP = 520 weeks');
  expect(await settingOf(first, 'keep')).toEqual(['3640', 'days', 'alter cluster', '1,2', '2']);
  await first.stop();
  first.change({ timezone: 'UTC-8' });
  await first.startServing();
  expect((await settingOf(first, 'timezone'))?.[0]).toBe('Europe/Berlin');
  expect(await sql(first, 'show variables')).toContainEqual(['keep', '3640']);
  await second.startServing();
  await until(async () =>
    expect(await settingOf(first, 'timezone')).toEqual(['UTC-8', '', 'taos.cfg', '', '']),
  );
  await expectNoonAt(4);
  expect(await sql(first, 'alter cluster reset keep')).toEqual([
    ['keep', '3650', 'days', 'default', '', ''],
  ]);
});

test('archiving starts without a restart, and a restore brings the settings that were not set anew', async () => {
  for (const change of ['backupWalInterval 1', 'backupWal 1', 'dropGrace 2h'])
    await sql(first, `alter cluster ${change}`);
  await sql(first, 'backup cluster');
  await sql(first, 'insert into d.t values (now, 100)');
  let copies = 0;
  await until(async () => {
    await sql(first, `restore database d as copy${++copies} until 'latest'`);
    const rows = await sql(first, `select max(v) from copy${copies}.t`);
    await sql(first, `drop database copy${copies}`);
    expect(rows).toEqual([[100]]);
  });

  const other = await startDnode({ backupTarget, dropGrace: 60, timezone: 'UTC' }, cluster.clock);
  const result = String(await sql(other, 'restore cluster'));
  expect(result).toContain("settings left to alter cluster: dropGrace '7200', backupWal '1'");
  expect(await settingOf(other, 'timezone')).toEqual(['UTC-8', '', 'restore cluster', '1', '']);
  expect(await sql(other, 'select ts from d.t where v = 4')).toEqual([['2024-06-01 12:00:00.000']]);
});

test('each dnode keeps its own defaults for clients, except while the cluster has one', async () => {
  await second.stop();
  second.change({ sqlDialect: 3 });
  await second.startServing();
  const counts = () =>
    Promise.all([first, second].map((one) => sql(one, 'select count(*) from d.t where v < 0')));
  expect(await counts()).toEqual([[], [[0]]]);
  await until(async () =>
    expect(await settingOf(first, 'sqlDialect')).toEqual(['2', '', 'default', '2', '']),
  );
  await sql(first, 'alter cluster sqlDialect 2');
  expect(await counts()).toEqual([[], []]);
  await second.stop();
  await second.startServing();
  expect(await counts()).toEqual([[], []]);

  await sql(second, 'alter cluster reset sqlDialect');
  expect(await counts()).toEqual([[], [[0]]]);
});

test('the settings that compatibleWith implies follow it, and a restore brings it', async () => {
  await sql(first, 'alter cluster compatibleWith 3');
  expect((await first.sql('show cluster settings')).data).toContainEqual([
    'sqlDialect',
    '3',
    '',
    'alter cluster',
    '1',
    '',
  ]);
  expect(await first.sql('select count(*) from d.t where v < 0')).toMatchObject({
    code: 0,
    data: [[0]],
  });
  await first.sql('backup cluster');
  await first.sql('alter cluster reset compatibleWith');
  expect(await sql(first, 'select count(*) from d.t where v < 0')).toEqual([]);

  const other = await startDnode({ backupTarget }, cluster.clock);
  await other.sql('restore cluster');
  expect(await other.sql('select 1')).toMatchObject({ code: 0, data: [[1]] });
});
