/** The manual as a server serves it, to a browser and to the shell's `help`. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { taosd } from '../shared-server.ts';
import { HOSTILE, useBrowser } from './console-harness.ts';

const TAOS = path.resolve(import.meta.dirname, '../../../taos/bin/taos.mjs');
const open = useBrowser(() => taosd);

test('a reader searches, follows a hit, returns, and switches the theme, all without a login', async () => {
  const page = await open({ colorScheme: 'light' }, '/manual/');
  await page.keyboard.press('/');
  await page.keyboard.type('asof join');
  await page.getByRole('link', { name: 'Joins › Asof joins' }).click();
  await page.locator('#asof-joins:target').waitFor();
  expect(await page.locator('.pages [aria-current]').innerText()).toBe('Joins');

  await page.goBack();
  await page.getByText('Best matches for “asof join”').waitFor();
  await page.getByRole('searchbox').fill(HOSTILE);
  await page.getByRole('status').getByText(HOSTILE).waitFor();
  await page.getByRole('searchbox').fill('');
  await page.getByRole('heading', { name: 'TDnode manual' }).waitFor();

  await page.getByRole('button', { name: 'Switch between light and dark' }).click();
  await page.getByRole('link', { name: 'Console', exact: true }).click();
  await page.locator('html[data-theme=dark] input[name=user]').waitFor();
});

test('a phone shows a whole page with its diagram, and the navigation on request', async () => {
  const page = await open({ viewport: { width: 390, height: 800 } }, '/manual/start/data-model');
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  await until(() => page.evaluate<boolean>('document.querySelector("img").naturalWidth > 0'));
  await page.getByRole('button', { name: 'Pages' }).click();
  await page.locator('.pages').getByRole('link', { name: 'Installation' }).click();
  await page.getByRole('heading', { name: 'Installation' }).waitFor();
});

test("the shell's help leads to a page that the server has", async () => {
  const words = [TAOS, '-h', 'localhost', '-P', String(taosd.port), '-s', 'help pivot'];
  const output = execFileSync(process.execPath, words, { encoding: 'utf8' });
  const [url] = /http:\S+/u.exec(output)!;
  expect(url).toBe(`http://localhost:${taosd.port + 11}/manual/query/pivot`);
  expect(await (await fetch(url)).text()).toContain('<h1 id="pivot">');
});
