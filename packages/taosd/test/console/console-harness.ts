/** Drives the web console in Chromium. */
import { existsSync } from 'node:fs';
import { LIMIT_MS, skipUnless } from '@tdnode/testkit';
import {
  chromium,
  type Browser,
  type BrowserContextOptions,
  type Locator,
  type Page,
} from 'playwright-core';
import { afterAll, beforeEach, expect } from 'vitest';
import type { Taosd } from '../harness.ts';

/** The browser's path; undefined if it is not installed. */
export const CHROMIUM = [
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
].find((file) => existsSync(file));
/** A value that must be displayed as text. */
export const HOSTILE = '<img src=x onerror="document.title=1">';

type Server = Pick<Taosd, 'port'>;

/** Opens the console in a browser profile of its own, in English unless `options` has a locale. */
export type OpenConsole = (
  options?: BrowserContextOptions,
  path?: string,
  dnode?: Server,
) => Promise<Page>;

/**
 * Gives a test file one browser, or skips its tests if there is none. After each test, its pages
 * are closed, and it fails if one of them had a script error.
 */
export function useBrowser(defaultDnode: () => Server): OpenConsole {
  let browser: Browser | undefined;
  const faults: string[] = [];
  beforeEach(async (context) => {
    skipUnless(context, CHROMIUM !== undefined, 'there is no Chromium');
    browser ??= await chromium.launch({ executablePath: CHROMIUM!, args: ['--no-sandbox'] });
    return async () => {
      await Promise.all(browser!.contexts().map((one) => one.close()));
      expect(faults.splice(0)).toEqual([]);
    };
  });
  afterAll(() => browser?.close());
  return async (options = {}, path = '/', dnode = defaultDnode()) => {
    const context = await browser!.newContext({ locale: 'en-US', ...options });
    context.setDefaultTimeout(LIMIT_MS);
    const page = await context.newPage();
    page.on('pageerror', (error) => faults.push(error.message));
    page.on('dialog', (dialog) => faults.push(dialog.message()));
    await page.goto(`http://localhost:${dnode.port + 11}${path}`);
    return page;
  };
}

/** Logs in by keyboard alone; the first field has the focus. */
export async function logIn(page: Page, user = 'root', password = 'taosdata'): Promise<void> {
  await page.locator('input[name=user]:focus').waitFor();
  await page.keyboard.type(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
  // The footer, or the tree of a user who begins on Query, is filled from the first state of the cluster.
  await page
    .locator(page.url().endsWith('#query') ? '.editor' : '.release:not(:empty), .tree li .branch')
    .first()
    .waitFor({ state: 'attached' });
}

/** Replaces the editor's text, and runs the statement at its end. */
export async function ask(page: Page, text: string): Promise<void> {
  await page.locator('.editor .cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText(text);
  await page.keyboard.press('Control+Enter');
}

/** Confirms the dialog that has this title. */
export async function confirm(page: Page, title: string): Promise<void> {
  const dialog = page.getByRole('dialog', { name: title, exact: true });
  await dialog.getByRole('button', { name: 'Run' }).press('Enter');
  await dialog.waitFor({ state: 'detached' });
}

/** The first button with exactly this name that is not hidden. */
export function button(page: Page, name: string): Locator {
  return page.getByRole('button', { name, exact: true }).first();
}
