/**
 * Self-monitoring of one server with the shortest interval: health endpoints, `/metrics`, the `log`
 * database and slow queries.
 */
import { startDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const dnode = await startDnode({ monitor: 1, monitorInterval: 1 });

async function rows(sql: string): Promise<readonly (readonly unknown[])[]> {
  const answer = await dnode.sql(sql);
  if (answer.status !== 'succ') throw new Error(`${sql}: ${answer.desc ?? ''}`);
  return answer.data!;
}

async function get(path: string): Promise<{ status: number; text: string }> {
  const answer = await fetch(dnode.rest + path);
  return { status: answer.status, text: await answer.text() };
}

test('the server reports healthy and ready', async () => {
  expect(await get('/-/healthy')).toEqual({ status: 200, text: 'healthy\n' });
  expect(await get('/-/ready')).toEqual({ status: 200, text: 'ready\n' });
});

test('the log database gets one row of host metrics per interval', async () => {
  await until(async () => expect((await dnode.sql('select count(*) from log.dn1')).rows).toBe(1));
  const [row] = await rows('select cpu_cores, mem_taosd, mem_total, disk_total from log.dn');
  for (const figure of row!) expect(figure).toBeGreaterThan(0);
  expect(await rows('select dnodeid, fqdn from log.dn1')).toEqual([[1, `localhost:${dnode.port}`]]);
  expect((await rows('show log.tables')).map(([name]) => name).toSorted()).toEqual([
    'acct_root',
    'dn1',
    'dn_activity1',
    'log',
    'slowquery',
  ]);
});

test('the activity of the dnode includes schemaless points', async () => {
  await rows('create database points keep 36500');
  const response = await fetch(`${dnode.rest}/influxdb/v1/write?db=points&precision=ms`, {
    method: 'POST',
    headers: { Authorization: `Basic ${btoa('root:taosdata')}` },
    body: Array.from({ length: 5000 }, (_, i) => `cpu v=1 ${1_700_000_000_000 + i}`).join('\n'),
  });
  expect(response.status).toBe(204);
  // The monitor's own rows count too.
  const sql = 'select count(*) from log.dn_activity where rows_written between 5000 and 5500';
  await until(async () => expect(await rows(sql)).toEqual([[1]]));
});

test('errors are recorded as events', async () => {
  await dnode.sql('create database if not exists m');
  await until(async () => expect((await dnode.sql('select count(*) from log.log')).rows).toBe(1));
  const [event] = await rows('select last(level), last(ipaddr) from log.log');
  expect(event![1]).toBe(`localhost:${dnode.port}`);
});

test('/metrics counts operations by kind and by vnode', async () => {
  await rows('create database if not exists m');
  await rows('create table if not exists m.t (ts timestamp, v int)');
  await rows('insert into m.t values (now, 1) (now + 1s, 2)');
  await dnode.sql('select nothing from m.t');
  const { status, text } = await get('/metrics');
  expect(status).toBe(200);
  const line = (start: string): string | undefined =>
    text.split('\n').find((one) => one.startsWith(start));
  expect(line('tdnode_info{')).toContain('dnode="1"');
  expect(line('tdnode_statements_total{kind="select",result="error"}')).toMatch(/ [1-9]\d*$/);
  expect(line('tdnode_statement_duration_seconds_count{kind="insert"}')).toMatch(/ [1-9]\d*$/);
  expect(text).toMatch(/tdnode_vnode_rows\{vgroup="\d+",db="m"\} 2\n/);
  expect(text).toMatch(/tdnode_vnode_role\{vgroup="\d+",db="m",role="master"\} 1\n/);
});
