/** Comments, expiry and TIMESTAMP tags across restarts, drops, backups and dumps. Their SQL is in testdata. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { SqlType } from '@tdnode/common';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { ProtocolClient } from '../../../protocols/test/protocol-client.ts';
import { runTool } from '../run-tool.ts';
import { SocketClient, bindMessage } from '../../../websocket/test/websocket-client.ts';

const SMALL_VGROUPS = { minTablesPerVnode: 1, tableIncStepPerVnode: 1, maxVgroupsPerDb: 2 };
const COMMENTS = [
  ['a', "it's\ntwo \\ lines"],
  ['m', '电表'],
  ['n', 'normal'],
];
const TAGS = [
  ['a', '2020-01-01T00:00:00.123456789Z'],
  ['b', null],
];
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-options-'));

let taosd: Taosd;
beforeAll(async () => {
  const settings = {
    timezone: 'UTC',
    backupTarget: `file://${folder}`,
    maxFirstStreamCompDelay: 1000,
  };
  taosd = await startTaosd({ ...SMALL_VGROUPS, ...settings });
});
afterAll(async () => {
  await taosd.dispose();
  rmSync(folder, { recursive: true });
});

/** Runs a statement in dialect 3, and returns its rows. */
async function run(sql: string, server = taosd): Promise<unknown[][]> {
  const { text, headers } = await new ProtocolClient(server).post('/rest/sql?dialect=3', sql);
  const { data } = JSON.parse(text) as { data?: unknown[][] };
  if (data === undefined) throw new Error(`${sql}: ${headers.get('x-taos-detail') ?? text}`);
  return data;
}

async function fill(db: string): Promise<void> {
  await run(`create database ${db} precision 'ns' expire_tables 1`);
  await run(`create stable ${db}.m (ts timestamp, v int) tags (built timestamp) comment '电表'`);
  await run(
    `create table ${db}.a using ${db}.m tags ('2020-01-01 00:00:00.123456789') comment 'it''s\\ntwo \\\\ lines' ${db}.b using ${db}.m tags (null) ttl 5`,
  );
  await run(`create table ${db}.n (ts timestamp, v int) comment 'normal' ttl 7`);
  await run(`insert into ${db}.a values (now - 1h, 1) ${db}.b values (now - 1h, 2)`);
}

async function expectFilled(db: string): Promise<void> {
  expect(
    (await run(`show ${db}.comments`)).toSorted(([a], [b]) => String(a).localeCompare(String(b))),
  ).toEqual(COMMENTS);
  expect(await run(`select tbname, built from ${db}.m order by v`)).toEqual(TAGS);
  expect(String(await run(`show create database ${db}`))).toContain(' EXPIRE_TABLES 1');
  expect(String(await run(`show create table ${db}.b`))).toContain(' TTL 5');
  expect(String(await run(`show create table ${db}.n`))).toContain(' TTL 7');
}

function tool(name: string, ...words: string[]): ReturnType<typeof runTool> {
  return runTool(name, ['-h', 'localhost', '-P', String(taosd.port), ...words], folder);
}

test('they survive drops that are undone, a crash and a restart', async () => {
  await fill('r');
  await run('drop table r.a, r.b, r.n');
  expect(await run('show r.comments')).toEqual([['m', '电表']]);
  await taosd.stop('SIGKILL');
  await taosd.start();
  for (const table of ['a', 'b', 'n']) await run(`undrop table r.${table}`);
  await run('drop stable r.m');
  await run('undrop stable r.m');
  await run('drop database r');
  await run('undrop database r');
  await taosd.stop();
  await taosd.start();
  await expectFilled('r');
});

test('a backup has them', async () => {
  await fill('k');
  await run('backup database k');
  await run('restore database k as k2');
  await expectFilled('k2');
  await run('drop table k.a');
  await run("alter stable k.m comment 'newer'");
  await run('restore table k.a');
  expect(Object.fromEntries(await run('show k.comments'))).toEqual({
    ...Object.fromEntries(COMMENTS),
    m: 'newer',
  });
});

test('a dump has them', async () => {
  await fill('u');
  await tool('taosdump', '-D', 'u', '-o', 'dump');
  await tool('taosdump', '-i', 'dump', '--rename', 'u=u2');
  await expectFilled('u2');
  await run('alter table u2.a set tag built = null');
  await run("alter table u2.n comment ''");
  await tool('taosdump', '-i', 'dump', '--rename', 'u=u2');
  await expectFilled('u2');
  await tool('taosdump', '--rest', taosd.rest, '-D', 'u', '-o', 'rest');
  await tool('taosdump', '-i', 'rest', '--rename', 'u=u3');
  await expectFilled('u3');
  expect((await tool('taos', '-s', 'show table tags from u.m')).out).toContain('00.123456789');
});

test('a prepared statement binds a TIMESTAMP tag as a number, as text or as a constant', async () => {
  await run('create database p');
  await run('create stable p.m (ts timestamp, v int) tags (a timestamp, b timestamp, c timestamp)');
  const socket = await SocketClient.open(taosd.rest);
  onTestFinished(() => socket.close());
  await socket.request('conn', { user: 'root', password: 'taosdata', db: 'p' });
  const { stmt_id } = await socket.request('stmt2_init', {});
  const sql = 'insert into ? using m tags (?, ?, 0 + 1d) values (?, ?)';
  await socket.request('stmt2_prepare', { stmt_id, sql });
  const bound = bindMessage([
    {
      name: 't',
      tags: [
        [SqlType.TIMESTAMP, 8, [1000]],
        [SqlType.BINARY, 0, ['1970-01-01 00:00:02']],
      ],
      columns: [
        [SqlType.TIMESTAMP, 8, [Date.now()]],
        [SqlType.INT, 4, [1]],
      ],
    },
  ]);
  await socket.send(9, Number(stmt_id), bound);
  expect(await socket.request('stmt2_exec', { stmt_id })).toMatchObject({ code: 0, affected: 1 });
  expect(await run('select a, b, c from p.m')).toEqual([
    ['1970-01-01T00:00:01.000Z', '1970-01-01T00:00:02.000Z', '1970-01-02T00:00:00.000Z'],
  ]);
});

test('a continuous query copies TIMESTAMP tags, also one that is added later', async () => {
  await fill('s');
  await run(
    'create table s.r as select _wstart as wstart, max(v) as v from s.m partition by tbname interval(1m)',
  );
  await run('alter stable s.m add tag sold timestamp');
  await run('alter table s.a set tag sold = 1');
  await until(async () =>
    expect(
      await run('select built, sold from s.r where v = 1 and wstart < now').catch(String),
    ).toEqual([[TAGS[0]![1], '1970-01-01T00:00:00.000000001Z']]),
  );
});

test('below feature level 36 they are refused, and the rest works', async () => {
  const old = await startTaosd({ ...SMALL_VGROUPS, maxFeatureLevel: 35 });
  onTestFinished(() => old.dispose());
  await run('create database d', old);
  for (const tail of ["comment 'x'", 'tags (built timestamp)'])
    await expect(run(`create table d.t (ts timestamp, v int) ${tail}`, old)).rejects.toThrow(
      'needs feature level 36',
    );
  for (const table of ['a', 'b', 'c'])
    await run(`create table d.${table} (ts timestamp, v int compress 'lz4') comment '' ttl 0`, old);
  await run('insert into d.b values (now, 7)', old);
  await run('drop table d.a, d.b, d.c', old);
  expect(await run('show d.vgroups', old)).toEqual([]);
  await run('undrop table d.b', old);
  expect(await run('select v from d.b', old)).toEqual([[7]]);
});
