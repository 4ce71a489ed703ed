/** taosdemo's subscribe files against a real dnode. */
import { existsSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until, sql } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { startTool, type RunningTool } from '../run-tool.ts';

let taosd: Taosd;
let folder: string;
const tools: RunningTool[] = [];

beforeAll(async () => {
  taosd = await startTaosd();
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.m (ts timestamp, v int, f float, n bigint) tags (g int)');
  await sql(taosd, 'create topic kept as database d');
  for (const table of ['a', 'b', 'c']) {
    await sql(taosd, `create table d.${table} using d.m tags (1)`);
    await insert(table, 1);
  }
});
beforeEach(() => {
  folder = mkdtempSync(path.join(taosd.dir, 'run-'));
});
afterAll(async () => {
  for (const { child } of tools) child.kill('SIGKILL');
  await taosd.dispose();
});

/** Rows with a higher `v` are older, which polling by timestamp would miss. */
async function insert(table: string, v: number): Promise<void> {
  await sql(taosd, `insert into d.${table} values (now - ${v}h, ${v}, 10.3, 9007199254740993)`);
}

function start(sections: object): RunningTool {
  const file = { filetype: 'subscribe', host: 'localhost', port: taosd.port, databases: 'd' };
  writeFileSync(path.join(folder, 'job.json'), JSON.stringify({ ...file, ...sections }));
  const tool = startTool('taosdemo', ['-f', 'job.json'], folder);
  tools.push(tool);
  return tool;
}

function lines(file: string): string[] {
  const full = path.join(folder, file);
  return existsSync(full) ? readFileSync(full, 'utf8').split('\n').slice(0, -1) : [];
}

test('resubAfterConsume with restart reads the stored rows again, until endAfterConsume', async () => {
  const sqls = [{ sql: 'select v from a;', result: 'out' }];
  const section = { interval: 10, resubAfterConsume: 2, endAfterConsume: 5, sqls };
  const { status, out } = await start({ specified_table_query: section }).result;
  expect(status).toBe(0);
  expect(out.match(/consume \d/g)).toEqual(['consume 1', 'consume 3', 'consume 5']);
  expect(lines('out-0')).toEqual(['1', '1', '1']);
  expect(readdirSync(folder).toSorted()).toEqual(['job.json', 'out-0']);
});

test('both sections get stored and new rows in one format, across a restart of the server', async () => {
  const tool = start({
    specified_table_query: {
      concurrent: 2,
      mode: 'async',
      sqls: [{ sql: 'select f, n from a', result: 'one' }],
    },
    super_table_query: {
      stblname: 'm',
      threads: 2,
      sqls: [{ sql: 'select tbname, v from xxxx', result: 'each' }],
    },
  });
  const all = (): string[][] => ['one-0', 'one-1', 'each-0', 'each-1'].map(lines);
  await until(async () => all().flat().length === 5);
  await insert('a', 2);
  await until(async () => all().flat().length === 8);
  await taosd.stop();
  await taosd.start();
  await insert('c', 2);
  await until(async () => all().flat().length >= 9);
  tool.child.kill('SIGINT');
  expect(await tool.result).toMatchObject({ status: 130, out: expect.stringContaining('rows: 9') });
  const row = `${Math.fround(10.3)}\t9007199254740993`;
  expect(all()).toEqual([
    [row, row],
    [row, row],
    ['a\t1', 'a\t2'],
    ['b\t1', 'c\t1', 'c\t2'],
  ]);
});

test('keepProgress stores the position, and restart no resumes there', async () => {
  const sqls = [{ sql: 'select v from b', result: 'out' }];
  const run = (more: object): RunningTool =>
    start({ specified_table_query: { interval: 10, restart: 'no', sqls, ...more } });
  expect((await run({ keepProgress: 'yes', endAfterConsume: 1 }).result).status).toBe(0);
  expect(lines('taosdemo-subscribe-0.progress')).toHaveLength(2);
  await insert('b', 3);
  const resumed = run({ keepProgress: 'no' });
  await until(async () => lines('out-0').length >= 2);
  resumed.child.kill('SIGINT');
  await resumed.result;
  expect(lines('out-0')).toEqual(['1', '3']);
  expect(readdirSync(folder).toSorted()).toEqual(['job.json', 'out-0']);
});

test.for([
  [{ sql: 'select avg(v) from m' }, 'subscription to "select avg(v) from m": '],
  [{ sql: 'select v from a', result: 'no/out' }, 'the result file no/out-0 cannot be written'],
] as const)('%j fails the run', async ([statement, message]) => {
  const { status, err } = await start({ specified_table_query: { sqls: [statement] } }).result;
  expect({ status, err }).toEqual({ status: 1, err: expect.stringContaining(message) });
});
