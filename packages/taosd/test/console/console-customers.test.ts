/** The console of a service with grants by tag, as root and as a customer. */
import { sql, until } from '@tdnode/testkit';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { CHROMIUM, HOSTILE, ask, confirm, logIn, useBrowser } from './console-harness.ts';

const ROW_LIMIT = 20;
const METERS = 'd.`Meters&co`';

let taosd: Taosd;
const open = useBrowser(() => taosd);

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql(taosd, statement);
}

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  taosd = await startTaosd({ restfulRowLimit: ROW_LIMIT, timezone: 'UTC' });
  await run(
    'create database d keep 36500',
    `create table ${METERS} (ts timestamp, v int) tags (customer binary(60), floor int)`,
    `insert into d.\`N1\` using ${METERS} tags ('north', 1) values ('2025-03-01', 1) ('2025-03-02', 2)`,
    `insert into d.s1 using ${METERS} tags ('south', 2) values ('2025-03-03', 3)`,
    `create view d.everything as select v from ${METERS}`,
  );
  for (const user of ['north', 'south'])
    await run(
      `create user ${user} pass 'x' privilege none`,
      `grant all on ${METERS} with customer = current_user() to ${user}`,
    );
});
afterAll(() => taosd?.dispose());

async function visit(path: string, ...login: [user?: string, password?: string]): Promise<Page> {
  const page = await open({ timezoneId: 'UTC' }, path);
  await logIn(page, ...login);
  return page;
}

function click(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name, exact: true }).first().click();
}

async function expectCells(page: Page, list: string, cells: readonly unknown[]): Promise<void> {
  const all = page.getByRole('group', { name: list, exact: true }).getByRole('cell');
  await until(async () => expect(await all.allTextContents()).toEqual(cells));
}

test('a token needs a chosen user, and by default only reads one database', async () => {
  const page = await visit('/#people');
  await page.getByRole('cell', { name: 'south' }).first().waitFor();
  await click(page, 'Create a token');
  await page.getByLabel('Token name').fill('board');
  await page.locator('dialog select:invalid').selectOption('north');
  await click(page, 'Run');
  await click(page, 'Close');
  await expectCells(page, 'Tokens', [
    'board',
    'north',
    'read on d.*',
    expect.any(String),
    'Drop token',
  ]);
  await page.getByRole('searchbox').fill('SOU');
  await page.getByRole('cell', { name: 'north' }).first().waitFor({ state: 'detached' });
  expect(await page.getByRole('cell', { name: 'south' }).count()).toBe(2);
});

test("a grant's warning stays in its dialog", async () => {
  const page = await visit('/#people');
  await click(page, 'Grant a privilege');
  await page.locator('dialog select:invalid').selectOption('south');
  await page.getByLabel('Supertable, table or view').fill('everything');
  await click(page, 'Run');
  await page.getByRole('dialog').getByText('sql security invoker').waitFor();
});

test('a delete is listed behind more drops than a response holds, and its notice undoes it', async () => {
  const page = await visit('/#query');
  await ask(page, 'delete from d.s1 where v = 3');
  await confirm(page, 'Delete rows of d.s1');
  await page.getByText('Deleted 1 row of d.s1.').waitFor();
  for (let i = 0; i <= ROW_LIMIT; i++)
    await run(`create table d.t${i} (ts timestamp, v int)`, `drop table d.t${i}`);
  await page.getByRole('link', { name: 'Recovery' }).click();
  await page.getByRole('cell', { name: 'delete from d.s1' }).waitFor();
  await click(page, 'Undo');
  await page.getByText('Restored the earlier data of d.s1.').waitFor();
  expect(await sql(taosd, 'select v from d.s1')).toEqual([[3]]);
});

test("root extends a supertable on its page, and opens a table's rows", async () => {
  const page = await visit('/#query/supertable?db=d&name=Meters%26co');
  await page.getByText('On disk').waitFor();
  await click(page, 'Add a table');
  await page.getByLabel('Name', { exact: true }).fill('fresh');
  await page.getByLabel('customer').fill(HOSTILE);
  await page.getByLabel('floor').fill('7');
  await confirm(page, 'Add a table');
  await click(page, 'Add a column or tag');
  await page.getByLabel('Name', { exact: true }).fill('volts');
  await page.getByLabel('Type', { exact: true }).fill('float');
  await confirm(page, 'Add a column or tag');
  await page.getByText('volts FLOAT').waitFor();
  await page.getByRole('searchbox').fill('img');
  await expectCells(page, 'Tables', ['fresh', HOSTILE, '7', '–']);
  await page.getByRole('searchbox').fill('south');
  await click(page, 's1');
  await page.getByRole('gridcell', { name: '2025-03-03' }).waitFor();
});

test('a drop by a condition is counted first, and undone as one', async () => {
  const page = await visit('/#query');
  await ask(page, `drop tables from ${METERS} where floor <= 2`);
  await page.getByRole('dialog').getByText('2 tables will be dropped.').waitFor();
  await confirm(page, 'Drop tables of d.Meters&co');
  await click(page, 'Undo');
  await page.getByText('Restored the earlier data').waitFor();
  expect(await sql(taosd, `select sum(v) from ${METERS}`)).toEqual([[6]]);
});

test('a customer begins on Query, sees only its own tables, and is told who can undo', async () => {
  const page = await visit('/', 'north', 'x');
  await click(page, 'Meters&co');
  await page.getByRole('link', { name: 'Details' }).click();
  const latest = '2025-03-02 00:00:00';
  await expectCells(page, 'Tables', ['N1', 'north', '1', latest]);
  await until(async () =>
    expect(await page.locator('.figures dd').allTextContents()).toEqual(['1', '2', latest]),
  );
  expect(await page.getByRole('button', { name: /^Add/u }).count()).toBe(0);
  await page.goBack();
  await ask(page, `delete from ${METERS} where v = 1`);
  await page.getByRole('dialog').getByText('You cannot undo this yourself').waitFor();
  await confirm(page, 'Delete rows of d.Meters&co');
  await page.getByText('ask root to run').waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByText('Your grants cover single tables').waitFor();
});
