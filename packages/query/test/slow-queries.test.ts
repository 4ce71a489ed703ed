/** The statements of docs/query/slow-queries.md, and the plans that the page describes. */
import { startDnode, type LocalDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { readExamples, readPage } from './sql-examples.ts';

const PAGE = 'query/slow-queries.md';
const STATEMENTS = readExamples(PAGE).map(({ sql }) => sql);
const [SLOW, FAST] = STATEMENTS.filter((sql) => sql.startsWith('explain '));

let dnode: LocalDnode;

async function run(sql: string): Promise<readonly (readonly unknown[])[]> {
  const response = await dnode.sql(sql, '/rest/sql/works');
  expect(response.status, JSON.stringify(response)).toBe('succ');
  return response.data!;
}

async function planOf(sql: string): Promise<string> {
  const rows = await run(sql);
  return rows.map(([line]) => String(line)).join('\n');
}

/** Counts, times and ids depend on the data and on the machine. */
function withoutNumbers(plan: string): string {
  return plan.replaceAll(/[\d.]+/gu, 'N');
}

beforeAll(async () => {
  dnode = await startDnode({ monitor: 1 });
  await run('create database works keep 36500');
  await run('create stable meters (ts timestamp, current double) tags (site varchar(16))');
  const rows = Array.from({ length: 1000 }, (_, i) => `(${i * 60_000}, ${i % 50})`).join('');
  await run(`insert into d1 using meters tags ('north') values ${rows}`);
  await run(`insert into d2 using meters tags ('south') values ${rows}`);
  await run('flush database works');
  await until(() => run('describe log.slowquery').then(() => true));
});

test('the printed plan has the operators and measurements of a real one', async () => {
  const printed = /^```text\n([^`]*)\n```/mu.exec(readPage(PAGE))![1]!;
  expect(withoutNumbers(await planOf(SLOW!))).toBe(withoutNumbers(printed));
});

test('the corrected query has its Window below the Gather', async () => {
  expect(await planOf(FAST!)).toMatch(/^Gather [^]*^ +Window /mu);
});

test.each(STATEMENTS)('%s', async (sql) => {
  expect(await dnode.sql(sql, '/rest/sql/works')).toMatchObject({ status: 'succ' });
});
