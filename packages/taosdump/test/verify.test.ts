/** `--verify` and `--check` find every difference, since the original may be deleted on their word. */
import * as fs from 'node:fs';
import path from 'node:path';
import { MS_PER_DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { startTool } from './tool.ts';

const { run, dump, read } = await startTool();
const T = Date.now() - MS_PER_DAY;
const OLD = T - 100 * MS_PER_DAY;
await run(
  'create database src update 1',
  'create table src.m (ts timestamp, v int, w int) tags (site int)',
  `insert into src.a using src.m tags (1) values (${OLD}, 0, 0) (${T}, 1, null)`,
  `insert into src.b using src.m tags (2) values (${T}, 2, 2)`,
);
const folder = await dump('src');
let copies = 0;

/** Restores a copy, changes it, and verifies it. `@` stands for its name. */
async function verifyAfter(change: string, ...options: string[]) {
  const db = `copy${copies++}`;
  await read(folder, '-W', `src=${db}`);
  await run(change.replaceAll('@', db));
  const outcome = await read(folder, '-W', `src=${db}`, '--verify', ...options);
  await run(`drop database if exists ${db}`);
  return { ...outcome, problems: [...new Set(outcome.problems)].join().replaceAll(db, '@') };
}

test.each([
  [`insert into @.a values (${T}, 7, null)`, 'the rows of @.a differ'],
  [`insert into @.a values (${T}, 1, 0)`, 'the rows of @.a differ'],
  [`insert into @.b values (${T + 1}, 2, 2)`, '@.b has 2 rows, it had 1'],
  [`delete from @.a where ts = ${OLD}`, '@.a has 1 rows, it had 2'],
  ['alter table @.b set tag site = 3', 'the tags of @.b differ'],
  ['drop table @.b', '@.b is missing'],
  ['alter stable @.m drop column w', '@.m: column w is missing'],
  ['drop stable @.m', '@.m is missing'],
  ['drop database @', 'database @ is missing'],
  ['alter stable @.m add column own int', ''],
  ['create table @.own using @.m tags (3)', ''],
])('after "%s" it reports "%s"', async (change, expected) => {
  expect((await verifyAfter(change)).problems).toBe(expected);
});

test('only the chosen tables are compared', async () => {
  expect((await verifyAfter('drop table @.b', '--tables', 'a')).problems).toBe('');
});

test.each(['database @', 'stable @.m'])(
  'rows older than the keep of %s are missing, since the original keeps them',
  async (what) => {
    expect(await verifyAfter(`alter ${what} keep 30`)).toMatchObject({
      problems: '@.m keeps 30 days, fewer than the original, and lacks rows of the dump',
      totals: { rows: 2, expired: 1 },
      printed: expect.stringContaining('1 row(s) of the dump are older than keep'),
    });
  },
);

test.each(['--check', '--verify'])('%s names each truncated file', async (option) => {
  const damaged = await dump('src');
  expect((await read(damaged, option)).problems).toEqual([]);
  const files = fs
    .readdirSync(damaged, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.parquet'));
  for (const file of files) fs.truncateSync(path.join(damaged, file), 20);
  const { problems } = await read(damaged, option);
  expect(files.length).toBeGreaterThan(1);
  for (const file of files) expect(problems.join()).toContain(file);
});
