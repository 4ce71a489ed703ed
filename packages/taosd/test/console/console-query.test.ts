/** The console's Query page on a phone, and its count of rows. */
import { sql } from '@tdnode/testkit';
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { CHROMIUM, ask, button, logIn, useBrowser } from './console-harness.ts';

let taosd: Taosd;
const open = useBrowser(() => taosd);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  taosd = await startTaosd({ restfulRowLimit: 3 });
  for (const statement of [
    'create database plant update 1',
    'create stable plant.m (ts timestamp, v int) tags (g int)',
    'create table plant.t (ts timestamp, v int)',
    'insert into plant.c using plant.m tags (1) values (now - 3m, 1) (now - 2m, 2) (now - 1m, 3) (now, 4)',
    'insert into plant.t values (now, 1)',
    'update plant.m set v = v + 10 where v > 0',
    'undo last',
    'delete from plant.m where v = 4',
    'insert into plant.t select ts, 2 from plant.t',
    'insert into plant.t select ts, v from plant.c',
  ])
    await sql(taosd, statement);
});
afterAll(() => taosd?.dispose());

/** The pairs of these elements that overlap, and those that leave the window sideways. */
async function collisions(elements: Locator, width: number): Promise<string[]> {
  const placed = await Promise.all(
    (await elements.all()).map(async (one) => ({
      name: await one.innerText(),
      ...(await one.boundingBox())!,
    })),
  );
  return placed.flatMap((a, i) => {
    if (a.x + a.width > width) return [`${a.name} is outside`];
    const covering = placed
      .slice(i + 1)
      .filter((b) => a.x < b.x + b.width && b.x < a.x + a.width)
      .filter((b) => a.y < b.y + b.height && b.y < a.y + a.height);
    return covering.map((b) => `${b.name} covers ${a.name}`);
  });
}

test('on a phone, nothing covers an error or a button', async () => {
  const width = 390;
  const page = await open({ viewport: { width, height: 844 } }, '/#query');
  await logIn(page);
  const parts = page.locator('.sheet :is(button, select, p, fieldset, .grid), .tree');
  await ask(page, 'select * from plant.nothing');
  await page.getByRole('alert').getByText('does not exist').waitFor();
  expect(await collisions(parts, width)).toEqual([]);
  await ask(page, 'select * from plant.t');
  await page.getByText('Only the first 3 rows are shown').waitFor();
  expect(await collisions(parts, width)).toEqual([]);
});

test('the sidebar counts no overwritten, undone or deleted rows', async () => {
  const page = await open({}, '/#query');
  await logIn(page);
  await button(page, 'plant').click();
  const summary = page.getByText(/\d rows, .*kept for/u);
  expect(await summary.textContent()).toBe('7 rows, in memory, kept for 3650 days');
});
