/** Queries that are shared as links, and the links to the manual, in Chromium. */
import { sql } from '@tdnode/testkit';
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { CHROMIUM, HOSTILE, ask, button, logIn, useBrowser } from './console-harness.ts';

let taosd: Taosd;
const open = useBrowser(() => taosd);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  taosd = await startTaosd();
  for (const db of ['theirs', 'mine']) {
    await sql(taosd, `create database ${db} keep 36500`);
    await sql(taosd, `create table ${db}.t (ts timestamp, place nchar(20))`);
    await sql(taosd, `insert into ${db}.t values ('2024-03-01T06:00:00Z', 'in ${db}')`);
  }
  await sql(taosd, "create user ann pass 'a'");
  await sql(taosd, 'alter user ann dialect 3.3');
});
afterAll(() => taosd?.dispose());

function linkTo(text: string, rest = 'db=theirs&dialect=3&tz=Asia/Tokyo&last=60000'): string {
  return `#query/link?sql=${encodeURIComponent(text)}&${rest}&v=1`;
}

/** Changes only the fragment, as pasting a link into the address bar does. */
async function paste(page: Page, fragment: string): Promise<void> {
  await page.goto(new URL(fragment, page.url()).href);
}

function activeTab(page: Page): Locator {
  return page.locator('.sheet:visible');
}

function tabTitles(page: Page): Promise<string[]> {
  return page.locator('.tab button:not(.close)').allTextContents();
}

/** The URL and body of each request that the page makes from now on. */
function recordRequests(page: Page): string[] {
  const requests: string[] = [];
  page.on('request', (request) => requests.push(`${request.url()} ${request.postData() ?? ''}`));
  return requests;
}

test('a copied link gives another user the same result, after the login and only on Run', async () => {
  const sender = await open({ timezoneId: 'Asia/Tokyo' }, '/#query');
  await logIn(sender);
  // As on plain HTTP from another host.
  await sender.evaluate('delete Navigator.prototype.clipboard');
  await ask(sender, 'use theirs');
  await sender.getByText('Database: theirs').waitFor();
  const text = `select ts, place, '${HOSTILE}' as marker from t where ts >= $from and ts < $to`;
  await ask(sender, text);
  await sender.getByLabel('Time', { exact: true }).selectOption('Custom range …');
  await sender.getByLabel('From', { exact: true }).fill('2024-03-01 14:00');
  await sender.getByLabel('To', { exact: true }).fill('2024-03-01 16:00');
  await sender.keyboard.press('Enter');
  await button(sender, 'Share').click();
  await sender.getByRole('dialog').getByRole('button', { name: 'Copy' }).click();
  await button(sender, 'Copied').waitFor();
  await sender.keyboard.press('Escape');
  await sender.getByLabel('Find a table').press('Control+v');
  const url = new URL(await sender.getByLabel('Find a table').inputValue());
  expect(url.search).toBe('');

  const reader = await open({ timezoneId: 'America/Lima' }, `/${url.hash}`);
  const requests = recordRequests(reader);
  await logIn(reader, 'ann', 'a');
  await reader.getByText('From a link').waitFor();
  expect(await activeTab(reader).locator('.cm-content').textContent()).toBe(text);
  expect(await activeTab(reader).getByLabel('SQL dialect').inputValue()).toBe('3');
  await reader.reload();
  await reader.getByText('From a link').waitFor();
  expect(await tabTitles(reader)).toHaveLength(2);
  expect(requests.filter((request) => request.includes('marker'))).toEqual([]);
  await button(reader, 'Run').click();
  await reader.getByRole('region', { name: 'Result' }).waitFor();
  const cells = reader.getByRole('gridcell');
  await cells.first().waitFor();
  expect(await cells.allTextContents()).toEqual(['2024-03-01 15:00:00.000', 'in theirs', HOSTILE]);
});

test.for(['refresh', 'live'])('a link pasted during a %s runs nothing', async (mode) => {
  const page = await open({}, '/#query');
  await page.clock.install();
  await logIn(page);
  await ask(page, 'use mine');
  await page.getByText('Database: mine').waitFor();
  await ask(page, 'select place from t');
  await page.getByRole('gridcell', { name: 'in mine' }).waitFor();
  if (mode === 'refresh') await page.getByLabel('Refresh').selectOption('Every 5 s');
  else await button(page, 'Live').click();
  await button(page, 'Share').click();
  const requests = recordRequests(page);
  await paste(page, linkTo('select place as marker from t where ts < $to'));
  await page.getByText('From a link').waitFor();
  await activeTab(page).locator('.cm-content').press('Control+Space');
  await page.clock.runFor(20_000);
  await page.keyboard.press('Escape');
  await button(page, 'select place from t').click();
  await button(page, 'Run').click();
  await page.getByRole('gridcell', { name: 'in mine' }).waitFor();
  expect(requests.filter((request) => /marker|Tokyo/u.test(request))).toEqual([]);
});

test("a link's tab can take the reader's settings, which runs nothing", async () => {
  const page = await open({}, '/#query');
  await logIn(page);
  await ask(page, 'use mine');
  await page.getByText('Database: mine').waitFor();
  await paste(page, linkTo('select place from t'));
  await page.getByText('From a link').waitFor();
  await button(page, 'Run').click();
  await page.getByRole('gridcell', { name: 'in theirs' }).waitFor();
  await button(page, 'Use my settings').click();
  await activeTab(page).getByText('Ctrl + Enter runs').waitFor();
  await button(page, 'Run').click();
  await page.getByRole('gridcell', { name: 'in mine' }).waitFor();
});

test("a link names the sender's default dialect, and a text that is too long gets none", async () => {
  const page = await open({}, '/#query');
  await logIn(page, 'ann', 'a');
  await button(page, 'Share').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Copy' }).click();
  expect(await page.getByLabel('Link', { exact: true }).inputValue()).toContain('&dialect=3.3&');
  await page.keyboard.press('Escape');
  await ask(page, `select '${'电'.repeat(6000)}'`);
  await button(page, 'Share').click();
  await page.getByText('This text is too long for a link').waitFor();
});

test('a link that cannot be opened says why, and costs no tab', async () => {
  const page = await open({}, `/${linkTo('delete from t where ts < now').slice(0, 40)}`);
  await logIn(page);
  const alert = page.getByRole('alert');
  await alert.getByText('incomplete or damaged').waitFor();
  await paste(page, linkTo('x'.repeat(1_000_000)));
  await alert.getByText('more than 50,000 characters').waitFor();
  await paste(page, linkTo('select 1', 'tz=Nowhere'));
  await alert.getByText('“tz” is missing or invalid').waitFor();
  for (let tabs = 1; tabs < 12; tabs++) await button(page, 'New tab').click();
  await paste(page, linkTo('select 1'));
  await alert.getByText('Close one to open it').waitFor();
  await button(page, 'Close New').click();
  await page.getByText('From a link').waitFor();
  const titles = await tabTitles(page);
  expect([titles.length, titles[0], titles.at(-1)]).toEqual([12, 'show databases', 'select 1']);
});

test('the login form and each page link to the manual, in a new tab', async () => {
  const page = await open({}, '/#alerts');
  const index = page.getByRole('link', { name: 'Manual' });
  const help = page.getByRole('link', { name: 'Help for this page' });
  expect(await index.getAttribute('href')).toBe('/manual/');
  await logIn(page);
  expect(await help.getAttribute('href')).toBe('/manual/automate/alerts');
  for (const link of [index, help]) expect(await link.getAttribute('target')).toBe('_blank');
  await page.getByRole('link', { name: 'Query', exact: true }).click();
  await help.and(page.locator('[href="/manual/query/select"]')).waitFor();
});
