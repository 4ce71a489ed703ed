/** A restore takes the backup that was meant, and says what it lacks. */
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { type Settings } from '@tdnode/launch';
import { moment, startCluster, startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, endPoint, refusal, sql, temporaryFolder, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const ARCHIVING = { backupWal: 1, backupWalInterval: 1 };
/** Clusters that share a target must agree on the time. */
const clock = new FastClock();

function newTarget(): { folder: string; backupTarget: string } {
  const folder = temporaryFolder('target');
  return { folder, backupTarget: `file://${folder}` };
}

function server(backupTarget: string, settings: Settings = {}): Promise<LocalDnode> {
  return startDnode({ backupTarget, ...settings }, clock);
}

/** Runs statements, and returns the last value of the last one's first row. */
async function run(dnode: LocalDnode, ...statements: string[]): Promise<unknown> {
  let rows: Awaited<ReturnType<typeof sql>> = [];
  for (const statement of statements) rows = await sql(dnode, statement);
  return rows[0]?.at(-1);
}

function withRow(db: string, value: number): string[] {
  return [
    `create database ${db}`,
    `create table ${db}.t (ts timestamp, v int)`,
    `insert into ${db}.t values (now, ${value})`,
  ];
}

function objects(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => pattern.test(name))
    .sort()
    .map((name) => `${folder}/${name}`);
}

test('among backups of one name, a cluster takes its own or asks', async () => {
  const { backupTarget } = newTarget();
  const [production, rehearsal] = await Promise.all([server(backupTarget), server(backupTarget)]);
  await run(production, ...withRow('power', 1), 'backup cluster');
  await run(
    rehearsal,
    'backup cluster',
    'restore cluster',
    'insert into power.t values (now + 1s, 2)',
    'backup cluster',
  );
  expect(await run(production, 'drop database power', 'restore database power')).toMatch(
    /with 1 rows; another cluster has continued power .* from '/u,
  );
  expect(await run(production, 'backup database power', 'restore database power as a')).toMatch(
    /with 1 rows$/u,
  );
  expect(await run(rehearsal, 'restore database power as a')).toMatch(
    /with 2 rows; another cluster/u,
  );
  expect(await refusal(rehearsal, 'restore cluster')).toMatch(
    /from 2 sources.* from '.* or from '/u,
  );

  await run(production, 'drop database power', ...withRow('power', 3), 'backup database power');
  const choices = (await refusal(production, 'restore database power as b')).match(
    /from '[\w-]+'/gu,
  )!;
  expect(choices).toHaveLength(2);
  expect(
    await run(production, `restore database power as b ${choices[0]}`, 'select v from b.t'),
  ).toBe(1);
});

test('every kind of restore names newer data, and only if there may be any', async () => {
  const { backupTarget } = newTarget();
  const [dnode, other] = await Promise.all([server(backupTarget, ARCHIVING), server(backupTarget)]);
  const latest = "restore database power as copy until 'latest'";
  await run(
    dnode,
    ...withRow('power', 1),
    'create alert hot every 1s as select v from power.t',
    'backup cluster',
  );
  expect(await run(dnode, 'insert into power.t values (now + 1s, 2)', latest)).toMatch(
    /2 rows; alert[^;]*$/u,
  );
  expect(await run(dnode, 'restore table power.t as part.t')).toContain('has later changes');
  await run(dnode, 'backup database power');
  expect(await run(other, 'restore cluster')).toMatch(
    /later changes.*later backup.*resume alert hot$/u,
  );
  const alert = async () => (await sql(other, 'show alerts'))[0];
  expect(await alert()).toContain('paused');
  await run(other, 'resume alert hot', 'resume alert hot');
  await until(async () => expect(await alert()).toContain('firing'));
  await run(other, 'pause alert hot');
  await until(async () => expect(await sql(other, 'show alert states')).toEqual([]));

  await run(dnode, ...withRow('water', 1), 'backup database water', 'drop database water');
  expect(await run(dnode, "restore database water until 'latest'")).toMatch(/with 1 rows$/u);
  await run(dnode, 'alter cluster backupWal 0', 'drop database power', 'purge database power');
  expect(await run(dnode, 'drop database copy', latest)).toContain('later writes to power are not');
});

test('a restore as of taken_time has the rows that were written during the snapshots', async () => {
  const dnode = await server(newTarget().backupTarget, ARCHIVING);
  await run(dnode, ...withRow('power', 0));
  const acknowledgedAt = [clock.now()];
  const backups = async () => (await dnode.sql('show backups', '/rest/sqlt')).data!;
  const done = new AbortController();
  const backingUp = run(dnode, 'backup database power', 'backup database power').finally(() =>
    done.abort(),
  );
  while (!done.signal.aborted) {
    await run(dnode, `insert into power.t values (now + ${acknowledgedAt.length}s, 1)`);
    acknowledgedAt.push(clock.now());
  }
  await backingUp;
  await moment(clock);
  for (const [i, [, , , takenAt]] of (await backups()).entries()) {
    const rows = await run(
      dnode,
      `restore database power as r${i} until ${Number(takenAt)}`,
      `select count(*) from r${i}.t`,
    );
    expect(rows).toBeGreaterThanOrEqual(
      acknowledgedAt.filter((at) => at <= Number(takenAt)).length,
    );
  }
});

test('restore cluster until gives the databases of that time', async () => {
  const { backupTarget } = newTarget();
  const [lost, fresh] = await Promise.all([server(backupTarget, ARCHIVING), server(backupTarget)]);
  await run(
    lost,
    ...withRow('power', 1),
    ...withRow('scratch', 2),
    'backup cluster',
    'drop database scratch',
  );
  await run(lost, ...withRow('later', 3), 'backup database later', 'create database unsaved');
  const time = await moment(clock);
  await run(lost, 'drop database later', 'drop database power');
  expect(await run(fresh, `restore cluster until ${time}`)).toMatch(/unsaved is not restored/u);
  expect((await sql(fresh, 'show databases')).map(([name]) => name).sort()).toEqual([
    'later',
    'power',
  ]);
});

test('show backups, verify backup and restore agree on a gap', async () => {
  const { folder, backupTarget } = newTarget();
  const dnode = await server(backupTarget, ARCHIVING);
  await run(dnode, ...withRow('power', 0), 'backup database power');
  for (const value of [1, 2, 3])
    await run(
      dnode,
      `insert into power.t values (now + ${value}s, ${value})`,
      `restore database power as r${value} until ${await moment(clock)}`,
    );
  rmSync(objects(folder, /-2-\d+-\d+\.wal$/u).at(-2)!);
  const response = await dnode.sql('show backups', '/rest/sqlt');
  const cell = (name: string) => response.data![0]![response.head!.indexOf(name)];
  expect(cell('status')).toMatch(/lacks version \d+ of vgroup 2/u);
  expect(await refusal(dnode, "restore database power as a until 'latest'")).toContain(
    `${String(cell('status'))}; power can be restored until ${Number(cell('restorable_until'))}`,
  );
  expect(
    await run(dnode, `restore database power as a until ${Number(cell('restorable_until'))}`),
  ).toMatch(/with [12] rows; the archive of power has later changes/u);
  expect(await refusal(dnode, 'verify backup')).toMatch(/\.wal is missing/u);
});

test('a backup replaces the file that verify backup has rejected', async () => {
  const { folder, backupTarget } = newTarget();
  const dnode = await server(backupTarget);
  const statuses = async () => (await sql(dnode, 'show backups')).map((row) => row.at(-2));
  await run(dnode, ...withRow('power', 1), 'backup database power');
  const [file] = objects(folder, /\/2-p\d+-/u);
  writeFileSync(
    file!,
    readFileSync(file!).map((byte, i) => byte ^ Number(i === 20)),
  );
  expect(await refusal(dnode, 'verify backup')).toContain('wrong checksum');
  expect(await statuses()).toEqual([expect.stringContaining('rejected by verify backup')]);
  expect(
    await run(dnode, 'backup database power', 'restore database power as a', 'select v from a.t'),
  ).toBe(1);
  expect(await statuses()).toEqual(['complete', 'complete']);
});

test('rows that keep expires are counted, and an option keeps them', async () => {
  const dnode = await server(newTarget().backupTarget);
  // The row is in a partition that has not expired yet.
  await run(
    dnode,
    'create database power days 3650 keep 7300',
    'create table power.t (ts timestamp, v int)',
  );
  await run(
    dnode,
    `insert into power.t values (${clock.now() - 3650 * 86_400_000 - 1}, 1) (now, 2)`,
    'alter database power keep 3650',
    'backup database power',
  );
  expect(await run(dnode, 'restore database power as a')).toContain(
    'with 2 rows, of which 1 are older than keep',
  );
  expect(await run(dnode, 'restore database power as b keep 5000')).toMatch(/with 2 rows$/u);
  expect((await sql(dnode, 'show databases')).find(([name]) => name === 'b')).toContain(
    '5000,5000,5000',
  );
  expect(await refusal(dnode, 'restore table power.t as u keep 5000')).toContain(
    'alter database power keep 5000',
  );
  expect(await refusal(dnode, 'restore database power as c keep 99999999')).toContain(
    'keep 99999999',
  );
});

test('the next mnode leader finishes a backup, and the one after it knows the result', async () => {
  const dnode = await server(newTarget().backupTarget, { backupRate: 0.0001 });
  await run(dnode, 'create database power', 'create table power.t (ts timestamp, v binary(1000))');
  const rows = Array.from(
    { length: 900 },
    (_, row) => `(now + ${row}s, '${randomBytes(700).toString('base64')}')`,
  );
  await run(dnode, `insert into power.t values ${rows.join('')}`);
  const id = Number((await sql(dnode, 'backup database power async'))[0]![0]);
  const state = async () => (await dnode.sql(`show jobs ${id}`)).data?.[0]?.[4];
  expect(await state()).toBe('running');
  dnode.change({ backupRate: 0 });
  for (let restarts = 0; restarts < 2; restarts++) {
    await dnode.kill();
    await dnode.startServing();
    await until(async () => expect(await state()).toBe('done'));
  }
  expect(await sql(dnode, 'show backups')).toHaveLength(1);
});

test('a hidden vgroup and a dropped database move with drop dnode', async () => {
  const cluster = await startCluster({ dnodes: 2, settings: { numOfMnodes: 1, balance: 0 } });
  const { first, dnodes } = cluster;
  const vgIds = async () => (await sql(first, 'show power.vgroups')).map(([vgId]) => vgId);
  await run(first, ...withRow('power', 1), ...withRow('gone', 2));
  expect((await cluster.stateOf(dnodes[1]!))?.vnodes).toBe(2);
  await run(
    first,
    'create topic all_gone as database gone',
    'create table gone.u (ts timestamp, v int)',
    'insert into gone.u values (now, 3)',
    'drop table gone.u',
  );
  await run(first, 'drop table power.t', 'drop database gone');
  expect([await vgIds(), (await cluster.stateOf(dnodes[1]!))?.vnodes]).toEqual([[], 0]);
  const drop = `drop dnode '${endPoint(dnodes[1]!)}'`;
  await dnodes[1]!.stop();
  await until(async () => (await cluster.stateOf(dnodes[1]!))?.status === 'offline');
  expect(await refusal(first, drop)).toContain('purge database gone');
  await dnodes[1]!.startServing();
  await cluster.untilReady(dnodes[1]!);
  await run(first, drop);
  await until(async () => (await cluster.stateOf(dnodes[1]!)) === undefined);
  await run(first, 'create table power.u (ts timestamp, v int)');
  expect(await vgIds()).toEqual([2]);
  expect(await run(first, 'undrop table power.t', 'select v from power.t')).toBe(1);
  expect((await sql(first, 'show databases')).map(([name]) => name)).toEqual(['power']);
  expect(await run(first, 'undrop database gone', 'select v from gone.t')).toBe(2);
  expect(await run(first, 'undrop table gone.u', 'select v from gone.u')).toBe(3);
  expect(await sql(first, 'show topics')).toHaveLength(1);
});

test('drop dnode waits for the missing files of a dropped database, until it is purged', async () => {
  const cluster = await startCluster({ dnodes: 1, settings: { numOfMnodes: 1, balance: 0 } });
  const { first } = cluster;
  await run(first, ...withRow('power', 1), ...withRow('water', 1));
  const leaving = await cluster.join();
  await run(first, ...withRow('away', 2), ...withRow('lost', 3));
  const [away, lost] = await Promise.all(
    ['away', 'lost'].map(async (db) => {
      const [[vgId]] = (await sql(first, `show ${db}.vgroups`)) as [[number]];
      await run(first, `drop database ${db}`);
      return `/data/vnode_bak/vnode${vgId}`;
    }),
  );
  const { fs } = leaving;
  await until(() => fs.exists(away!) && fs.exists(lost!));
  const elsewhere = '/away';
  fs.rename(away!, elsewhere);
  fs.removeFolder(lost!);
  await run(first, `drop dnode '${endPoint(leaving)}'`);
  await waitForLog(first, /no copy in vnode_bak.* purge database away.* purge database lost/u);
  expect(await cluster.stateOf(leaving)).toMatchObject({
    status: 'dropping',
    reason: 'dropped database to move',
  });

  fs.rename(elsewhere, away!);
  await run(first, 'purge database lost');
  await until(async () => (await cluster.stateOf(leaving)) === undefined);
  expect(await run(first, 'undrop database away', 'select v from away.t')).toBe(2);
});

test('with a schedule, a recovered cluster and its new databases are archived at once', async () => {
  const { backupTarget } = newTarget();
  const settings = { ...ARCHIVING, backupInterval: 86_400 };
  const backedUp = async (dnode: LocalDnode, db: string) =>
    (await sql(dnode, 'show backups')).filter(([, name]) => name === db).length;
  const lost = await server(backupTarget, settings);
  await run(
    lost,
    'create database gone',
    "create user ann pass 'secret'",
    'grant read on gone.* to ann',
    'backup cluster',
  );
  await run(lost, 'drop database gone', ...withRow('power', 1));
  // The first backup may begin before the insert, which then reaches only the archive.
  const written = await moment(clock);
  await until(async () => {
    await run(lost, 'insert into power.t values (now, 1)'); // an idle archive advances rarely
    const { head = [], data = [] } = await lost.sql('show backups', '/rest/sqlt');
    const end = head.indexOf('restorable_until');
    const taken = head.indexOf('taken_time');
    return data.some(
      (row) => row[1] === 'power' && Number(row[end]) > Math.max(written, Number(row[taken])),
    );
  });
  await lost.kill();
  const fresh = await server(backupTarget, settings);
  const before = await backedUp(fresh, 'power');
  expect(await run(fresh, "restore cluster until 'latest'", 'select v from power.t')).toBe(1);
  expect(JSON.stringify(await sql(fresh, 'show user privileges'))).not.toContain('gone');
  await until(async () => (await backedUp(fresh, 'power')) > before);
});

test('a restore takes one table id per table, however far apart the old ones are', async () => {
  const dnode = await server(newTarget().backupTarget);
  const uidOf = async (name: string) => {
    const response = await dnode.sql(`show power.tables like '${name}'`);
    return Number(response.data![0]![response.head!.indexOf('uid')]);
  };
  await run(dnode, ...withRow('power', 1));
  for (let i = 0; i < 6; i++)
    await run(
      dnode,
      `create table power.u${i} (ts timestamp, v int)`,
      'backup database power',
      `restore database power as r${i}`,
    );
  expect((await uidOf('u5')) - (await uidOf('u4'))).toBe(7);
  expect(await run(dnode, 'select v from r5.t')).toBe(1);
});
