/** The console's first steps, sidebar, typed ranges and drop dialog, on a server that starts empty. */
import { until, sql } from '@tdnode/testkit';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { CHROMIUM, ask, button, confirm, logIn, useBrowser } from './console-harness.ts';

const LOAD = 'Load sample data';
const SAMPLE_ROWS = 8040;

let taosd: Taosd;
const open = useBrowser(() => taosd);

beforeAll(async () => {
  // The sidebar's lists are longer than this limit.
  if (CHROMIUM !== undefined) taosd = await startTaosd({ restfulRowLimit: 50 });
});
afterAll(() => taosd?.dispose());

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql(taosd, statement);
}

async function visit(path: string): Promise<Page> {
  const page = await open({ timezoneId: 'Asia/Tokyo' }, path);
  await logIn(page);
  return page;
}

test('a user who may not create a database is told whom to ask', async () => {
  await run("create user guest pass 'g'", 'revoke all on *.* from guest');
  const page = await open();
  await logIn(page, 'guest', 'g');
  await page.getByText('grant read on <database>.* to guest').waitFor();
  expect(await page.getByText(LOAD).count()).toBe(0);
});

test('sample data is loaded, queried and dropped; a failed load leaves no database', async () => {
  const page = await visit('/');
  await page.route('**/rest/sqlutc*', (route) =>
    route.request().postData()!.startsWith('insert')
      ? route.fulfill({ status: 400, json: { code: 1, desc: 'Disk full' } })
      : route.continue(),
  );
  await button(page, LOAD).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Run' }).click();
  await page.getByRole('alert').getByText('Disk full').waitFor();
  expect(await sql(taosd, 'show databases')).toEqual([]);
  await page.unrouteAll();
  await confirm(page, LOAD);
  await page.locator('.plot canvas').waitFor();
  await button(page, 'Latest readings').click();
  await page.getByRole('gridcell', { name: 'oven' }).waitFor();
  await button(page, 'Daily peaks').click();
  await page.getByRole('columnheader', { name: 'peak_kw' }).waitFor();
  await button(page, 'Drop …').click();
  await page
    .getByRole('list', { name: 'Will be dropped with it' })
    .getByText('sample.loads')
    .waitFor();
  await confirm(page, 'Drop database sample');
  await page.getByRole('link', { name: 'First steps' }).click();
  await page.getByRole('heading', { name: 'Add your first data' }).waitFor();
});

test('sample data never goes into an existing database', async () => {
  await run('create database sample');
  const page = await visit('/#import');
  await button(page, LOAD).click();
  await page.getByLabel('New database').fill('sample');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').getByText('already exists').waitFor();
  await page.keyboard.press('Escape');
  for (const db of ['sample_2', 'sample_3']) {
    await page.getByRole('link', { name: 'Import', exact: true }).click();
    await button(page, LOAD).click();
    await confirm(page, LOAD);
    await button(page, db).waitFor();
    expect(await sql(taosd, `select count(*) from ${db}.loads`)).toEqual([[SAMPLE_ROWS]]);
  }
  expect(await sql(taosd, 'show sample.tables')).toEqual([]);
});

test('the sidebar reaches every table and view, and follows changes; a drop names what it breaks', async () => {
  const names = Array.from({ length: 120 }, (_, i) => `t${100 + i}`);
  await run(
    'create database many',
    ...names.map((name) => `create table many.${name} (ts timestamp, v int)`),
    'create view many.`100%` as select count(*) as total from many.t100',
    'create alert full_up every 1m as select total from many.`100%`',
  );
  const page = await visit('/#query');
  await button(page, 'many').click();
  await button(page, 'Show more').click();
  await button(page, 't219').waitFor();
  expect(await page.locator('.tree ul ul .name').allTextContents()).toEqual(['100%', ...names]);
  await run('create stable many.by_another (ts timestamp, v int) tags (g int)');
  await button(page, 'by_another').waitFor();
  await ask(page, 'drop table many.t100');
  const broken = page.getByRole('list', { name: 'Will stop working' }).getByRole('listitem');
  await broken.first().waitFor();
  expect(await broken.allTextContents()).toEqual(['alert rule full_up', 'view many.`100%`']);
  await page.keyboard.press('Escape');
  await page.getByLabel('Find a table').fill('100%');
  await page.getByRole('search').getByRole('button', { name: '100%' }).click();
  await page.getByRole('columnheader', { name: 'total' }).waitFor();
});

test('a chart spans a typed range, also with a single row', async () => {
  await run(
    'create database old keep 36500',
    'create table old.t (ts timestamp, v int)',
    "insert into old.t values ('2024-03-01T06:00:00+09:00', 7)",
  );
  const page = await visit('/#query');
  await ask(page, 'select ts, v from old.t where ts >= $from and ts < $to');
  await page.getByLabel('Time', { exact: true }).selectOption('Custom range …');
  await page.getByLabel('From', { exact: true }).fill('2024-02-30');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').getByText('“2024-02-30” is not a valid time').waitFor();
  await page.getByLabel('From', { exact: true }).fill('2024-03-01');
  await page.getByLabel('To', { exact: true }).fill('2024-03-02 00:00');
  await page.keyboard.press('Enter');
  await until(async () => {
    const plot = (await page.locator('.u-over').boundingBox())!;
    await page.mouse.move(plot.x + plot.width / 3, plot.y + 40);
    const point = (await page.locator('.u-cursor-pt').boundingBox())!;
    expect((point.x - plot.x) / plot.width).toBeCloseTo(6 / 24, 1);
  });
});
