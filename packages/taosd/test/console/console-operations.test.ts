/** The console's streams, backups, new alerts and server charts, with the browser and the server in different zones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { until, sql } from '@tdnode/testkit';
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CHROMIUM, HOSTILE, ask, confirm, logIn, useBrowser } from './console-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';

const BROWSER_ZONE = 'Asia/Shanghai';
const folder = mkdtempSync(join(tmpdir(), 'console-operations-'));
const SETTINGS = { timezone: 'America/Chicago', backupTarget: pathToFileURL(folder).href };

let taosd: Taosd;
const open = useBrowser(() => taosd);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  taosd = await startTaosd({
    ...SETTINGS,
    monitor: 1,
    monitorInterval: 1,
    backupWal: 1,
    maxFirstStreamCompDelay: 1000,
  });
  await run(
    'create database d',
    'create table d.m (ts timestamp, v int) tags (site int)',
    'insert into d.t using d.m tags (1) values (now - 5m, 91)',
    'create topic `Hot one` as select ts, v from d.m where v > 80',
    "create user reader pass 'r'",
    'grant read on d.* to reader',
  );
});
afterAll(async () => {
  await taosd?.dispose();
  rmSync(folder, { recursive: true });
});

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql(taosd, statement);
}

async function visit(name: string, server = taosd): Promise<Page> {
  const page = await open({ timezoneId: BROWSER_ZONE }, `/#${name}`, server);
  await logIn(page);
  return page;
}

function list(page: Page, name: string): Locator {
  return page.getByRole('group', { name, exact: true });
}

/** Opens a dialog with the button of its title, fills its fields by label, and confirms it. */
async function perform(
  page: Page,
  title: string,
  values: Readonly<Record<string, string>> = {},
): Promise<void> {
  await page.getByRole('button', { name: title, exact: true }).first().click();
  for (const [label, value] of Object.entries(values)) {
    const field = page
      .getByRole('dialog')
      .locator('label', { hasText: label })
      .locator('input, select');
    if ((await field.getAttribute('type')) === null) await field.selectOption(value);
    else await field.fill(value);
  }
  await confirm(page, title);
}

async function expectToFit(page: Page): Promise<void> {
  const tooWide = `[...document.querySelectorAll('html, main, .scroll')].filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.ariaLabel ?? one.tagName)`;
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    expect(await page.evaluate(tooWide), `at ${width} px`).toEqual([]);
  }
}

function browserTime(ms: number): string {
  return new Date(ms).toLocaleString('sv-SE', { timeZone: BROWSER_ZONE });
}

test('a user without rights is told so, and gets no buttons', async () => {
  const page = await open({ locale: 'zh-CN' }, '/#streams');
  await logIn(page, 'reader', 'r');
  await page.getByText('只有 root 可以查看连续查询').waitFor();
  await list(page, '主题').getByRole('cell', { name: 'Hot one', exact: true }).waitFor();
  expect(await page.locator('.streams button').count()).toBe(0);
  await page.locator('nav a[href="#recovery"]').click();
  await page.getByText('只有 root 可以查看、创建和还原备份').waitFor();
  await page.locator('nav a[href="#health"]').click();
  await page.getByText('您无权读取它').waitFor();
});

test('a new user has no rights until a grant by tag, which can be revoked', async () => {
  const privileges = async () =>
    (await sql(taosd, 'show privileges for site1')).map((row) => row.slice(1, 4));
  const page = await visit('people');
  await perform(page, 'Add a user', { Name: 'site1', 'New password': 'p' });
  expect(await privileges()).toEqual([['nothing', '*.*', '']]);
  await page.getByRole('cell', { name: 'site1', exact: true }).waitFor();
  await perform(page, 'Grant a privilege', {
    User: 'site1',
    Database: 'd',
    'Supertable, table or view': 'm',
    'Condition on tags': 'site = 1',
  });
  expect(await privileges()).toEqual([['query', 'd.m', 'site = 1']]);
  const row = list(page, 'Privileges').getByRole('row', { name: 'with site = 1' });
  await row.waitFor();
  await expectToFit(page);
  await row.getByRole('button', { name: 'Revoke' }).click();
  await confirm(page, 'Revoke');
  expect(await privileges()).toEqual([['nothing', '*.*', '']]);
});

test('a failing continuous query shows its error, and can be ended', async () => {
  await run("create user writer pass 'w'", 'grant all on d.* to writer');
  const created = await fetch(`${taosd.rest}/rest/sql`, {
    method: 'POST',
    headers: { Authorization: `Basic ${btoa('writer:w')}` },
    body: 'create table d.seconds as select avg(v) from d.m interval(1s)',
  });
  expect(created.status).toBe(200);
  await run('revoke read on d.* from writer');
  const page = await visit('streams');
  const row = list(page, 'Continuous queries').getByRole('row', { name: 'd.seconds Failing' });
  expect(await row.locator('.trouble').textContent()).toMatch(/^Last error, 20.*writer/u);
  expect(await row.locator('code').textContent()).toContain('avg(v)');
  await expectToFit(page);
  await perform(page, 'End the continuous query of d.seconds');
  expect(await sql(taosd, 'show streams')).toEqual([]);
});

test('a consumer and its group show their lag; the group and the topic can be dropped', async (context) => {
  const group = `It's\\${HOSTILE}`;
  const consumer = await TmqClient.subscribe(taosd, { group, topics: ['Hot one'] });
  context.onTestFinished(() => consumer.close());
  await run('insert into d.t values (now - 4m, 81)');
  await until(async () => (await consumer.poll()).some(({ values }) => values[1] === 81));
  await consumer.commit();
  await run('insert into d.t values (now - 3m, 82)', 'insert into d.t values (now - 2m, 83)');
  const page = await visit('streams');
  const cells = (name: string): Promise<string[]> =>
    list(page, name).getByRole('cell').allTextContents();
  await until(async () => {
    expect(await cells('Consumer groups')).toEqual([group, 'Hot one', '1 / 1', '2', 'Drop']);
    expect((await cells('Consumers')).slice(1, 5)).toEqual([group, 'Hot one', 'Ready', '2']);
  });
  const [created] = await sql(
    taosd,
    'select cast(create_time as bigint) from information_schema.ins_topics',
  );
  expect(await cells('Topics')).toContain(browserTime(Number(created![0])));
  await expectToFit(page);
  await consumer.unsubscribe();
  await perform(page, `Drop group ${group} of Hot one`);
  expect(await sql(taosd, 'show subscriptions')).toEqual([]);
  await perform(page, 'Drop topic Hot one');
  expect(await sql(taosd, 'show topics')).toEqual([]);
});

test.each([2, 3])(
  'a query in dialect %i becomes a rule that fires, and is dropped',
  async (dialect) => {
    const page = await visit('query');
    await page.getByRole('combobox', { name: 'dialect' }).selectOption(String(dialect));
    await ask(
      page,
      '-- peak\nselect max(v) as peak from d.m where ts >= $from and ts < $to group by site;',
    );
    await perform(page, 'Create alert', {
      'Rule name': 'Too `hot`',
      'Evaluate every': '1s',
      Summary: "it's \\",
    });
    // Only dialect 2 adds the key of a group to the result.
    const cells = list(page, 'Firing and pending').getByRole('cell');
    await cells.first().waitFor();
    const [name, state, labels, value] = await cells.allTextContents();
    expect([name, state, labels!.includes('site=1'), value]).toEqual([
      'Too `hot`',
      'Firing',
      dialect === 2,
      'peak=91',
    ]);
    await list(page, 'Rules').getByText('ts >= (now - 86400s) and ts < now').waitFor();
    await expectToFit(page);
    await perform(page, 'Drop a rule');
    expect(await sql(taosd, 'show alerts')).toEqual([]);
  },
);

test('a backup is taken, verified, and restored whole, to a time, by table and on a new cluster', async (context) => {
  await run(
    'create database `Lab`',
    'create table `Lab`.t (ts timestamp, v int)',
    'insert into `Lab`.t values (now - 1m, 1)',
  );
  const expectValues = (db: string, values: readonly number[], server = taosd): Promise<unknown> =>
    until(async () =>
      expect((await server.sql(`select v from ${db}.t`)).data?.flat()).toEqual(values),
    );
  const page = await visit('recovery');
  await perform(page, 'Back up');
  await page.getByRole('searchbox').fill('Lab');
  await perform(page, `Verify backup ${await page.locator('.backup-id').textContent()}`);
  await list(page, 'Jobs').getByText('backups are sound').waitFor();
  await run('insert into `Lab`.t values (now, 2)');
  const beforeDelete = Math.ceil((Date.now() + 1) / 1000) * 1000;
  await until(() => Date.now() > beforeDelete + 1);
  await run('delete from `Lab`.t where ts <= now');
  await perform(page, 'Restore database Lab');
  await expectValues('`Lab_restored`', [1]);
  await perform(page, 'Restore database Lab', {
    'Restore as': 'later',
    'Up to a time': browserTime(beforeDelete),
  });
  await expectValues('later', [1, 2]);
  const taken = await page
    .getByRole('row', { name: 'Restore a table of Lab Verify' })
    .locator('[data-label=Taken]')
    .textContent();
  await perform(page, 'Restore a table of Lab', {
    Name: 't',
    'Up to a time': taken!,
    'Into database': 'scratch',
  });
  await expectValues('scratch', [1]);
  await expectToFit(page);
  const other = await startTaosd(SETTINGS);
  context.onTestFinished(() => other.dispose());
  await perform(await visit('recovery', other), 'Restore cluster');
  await expectValues('`Lab`', [1], other);
});

test("the server's history is charted, and a failed query shows its error", async () => {
  await until(async () => (await taosd.sql('describe log.dn_activity')).status === 'succ');
  await run(
    "insert into log.a9 using log.dn_activity tags (9, 'other') values (now - 50m, 30, 6000, 4, 10, 2, 14) (now - 40m, 30, 0, 0, 0, 0, 0)",
    "insert into log.m9 using log.dn tags (9, 'other') (ts, mem_taosd) values (now - 50m, 500) (now - 40m, 1)",
  );
  const page = await visit('health');
  const firstValues = {
    'Rows written per second': '200',
    'Resident memory (MB)': '524.29',
    'Mean insert latency (ms)': '2.5',
    'Mean select latency (ms)': '7',
  };
  for (const [name, value] of Object.entries(firstValues))
    await until(async () => {
      // The axis spans the last hour, so the first sample is at a sixth of it.
      const plot = list(page, name).locator('.u-over');
      const { width } = (await plot.boundingBox())!;
      await plot.hover({ position: { x: width / 6, y: 20 } });
      const legend = list(page, name).locator('.u-series', { hasText: 'other' });
      expect(await legend.locator('.u-value').textContent()).toBe(value);
    });
  await page.route('**/rest/sqlutc*', (route) =>
    route.fulfill({ status: 400, json: { code: 11, desc: 'out of order' } }),
  );
  await page.locator('.server-charts header select').selectOption({ index: 0 });
  await page.locator('.server-charts').getByText('out of order').waitFor();
});

test('the health page shows no error before the monitor has created its tables', async (context) => {
  const fresh = await startTaosd({ monitor: 0 });
  context.onTestFinished(() => fresh.dispose());
  await sql(fresh, 'create database log');
  const page = await visit('health', fresh);
  await page.getByText('None was slow.').waitFor();
  await page.locator('.server-charts').getByText('Too few samples for this time range').waitFor();
  expect(await page.getByText('Table does not exist').count()).toBe(0);
});

test('a topic whose table was dropped says so', async () => {
  await run(
    'create database lost',
    'create table lost.t (ts timestamp, v int)',
    'create topic lost as select v from lost.t',
    'drop table lost.t',
  );
  const page = await visit('streams');
  await until(async () =>
    expect(await list(page, 'Topics').innerText()).toContain('its table lost.t was dropped'),
  );
});
