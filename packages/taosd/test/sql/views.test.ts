/** Views in drops, backups and dumps, through a dnode that is not the mnode leader. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { runTool } from '../run-tool.ts';

test('a copy of a database has views that read the copy', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-views-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cluster = await clusterOf(1, { backupTarget: `file://${folder}` });
  const dnode = await cluster.join();
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await sql(dnode, text);
  };
  const dump = (line: string) =>
    runTool('taosdump', `-h localhost -P ${dnode.port} ${line}`.split(' '), folder);
  await run(
    'create database d',
    'use d',
    'create table t (ts timestamp, v int)',
    'insert into t values (now - 1m, 1)',
    'create view total as select 0',
    'create view plain as select d.t.v from d.t union all select v from t',
    'create or replace view total (n) as select sum(v) from plain',
    'create alert high every 1h as select n from total where n > 1000',
    'create view gone as select v from t',
    'create view broken as select v from gone',
    'drop view gone',
    'backup database d',
  );
  const views = await sql(dnode, 'show d.views');
  await dump('-o dump d');
  await run('drop database d', 'undrop database d as undropped', 'restore database d as restored');
  expect((await dump('-i dump --rename d=dumped')).err).toContain(
    'view dumped.broken cannot be read: there is no table dumped.gone',
  );
  expect(await sql(dnode, 'show alerts')).toHaveLength(1);
  await run('restore database d');
  expect(await sql(dnode, 'show d.views')).toEqual(views);
  for (const [i, db] of ['d', 'undropped', 'restored', 'dumped'].entries()) {
    await run(`insert into ${db}.t values (now, ${i})`);
    expect(await sql(dnode, `select n from ${db}.total`), db).toEqual([[2 * (1 + i)]]);
  }
});
