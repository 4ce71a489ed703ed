/**
 * The web console, in Chromium against a cluster of real processes. It must show vnodes moving
 * under load, and run, cancel and chart statements, also by keyboard alone. It must
 * respect privileges and display any name or value safely.
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { pause, until, endPoint, sql } from '@tdnode/testkit';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { CHROMIUM, HOSTILE, ask, confirm, logIn, useBrowser } from './console-harness.ts';
import type { Taosd } from '../harness.ts';

const [TABLES, VNODES] = [40, 10];
const ROWS = 300_000;

let cluster: TestCluster;
const open = useBrowser(() => cluster.first);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  cluster = new TestCluster({
    minTablesPerVnode: TABLES / VNODES,
    tableIncStepPerVnode: TABLES / VNODES,
    maxVgroupsPerDb: VNODES,
    restfulRowLimit: 10_000_000,
  });
  const first = await cluster.join();
  await cluster.join({ role: 1 }); // takes no vnodes, so that two dnodes share the ten
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v double) tags (city binary(60))');
  for (let i = 0; i < TABLES; i++)
    await sql(first, `create table d.t${i} using d.s tags ('${i % 2 === 0 ? 'a' : HOSTILE}')`);
});

afterAll(() => cluster?.dispose());

/**
 * Writes single rows into all tables until `isOver`. Resolves with the number of acknowledged rows.
 */
async function write(dnode: Taosd, isOver: () => boolean): Promise<number> {
  let turns = 0;
  for (; !isOver(); turns++) {
    const rows = Array.from(
      { length: TABLES },
      (_, i) => `d.t${i} values (${1_700_000_000_000 + turns}, 1)`,
    );
    await sql(dnode, `insert into ${rows.join(' ')}`);
    await pause(5);
  }
  return turns * TABLES;
}

test('the page shows ten vnodes rebalancing from 10:0 to 5:5, and no row is lost', async () => {
  const page = await open();
  await logIn(page);
  const counts = (): Promise<string> =>
    page
      .locator('.house .count b')
      .allInnerTexts()
      .then((all) => all.join(':'));
  await until(async () => (await counts()) === '10:0');
  const newcomer = await cluster.add();
  newcomer.launch();
  let isOver = false;
  const writing = write(cluster.first, () => isOver);
  await page.getByRole('button', { name: 'Add a dnode' }).click();
  await page.getByLabel('End point').fill(endPoint(newcomer));
  expect(await page.locator('dialog pre').innerText()).toBe(`create dnode '${endPoint(newcomer)}'`);
  await page.locator('dialog').getByRole('button', { name: 'Run' }).click();
  await until(async () => (await counts()) === '5:0:5');
  await page.getByText(`${endPoint(newcomer)} has them`).waitFor();
  isOver = true;
  const rows = await writing;
  expect(await sql(cluster.first, 'select count(*) from d.s')).toEqual([[rows]]);
});

test('statements run, results are charted, and errors show their position', async () => {
  const page = await open({}, '/#query');
  await logIn(page);
  await ask(page, 'select _wstart, city, avg(v), max(v) from d.s partition by city interval(1s)');
  await page.getByRole('grid').getByText(HOSTILE).first().waitFor();
  await page.getByText('Chart', { exact: true }).click();
  await page.locator('.plot canvas').waitFor();
  await ask(page, 'select vv from d.s');
  await page.getByRole('alert').getByText('has no column vv').waitFor();
  expect(await page.locator('.cm-lintRange-error').innerText()).toBe('vv');
});

test('the editor starts in dialect 3, and remembers another choice', async () => {
  await sql(cluster.first, 'create table d.notes (ts timestamp, note binary(9))');
  await sql(cluster.first, String.raw`insert into d.notes values (1700000000000, 'in2\x')`);
  const page = await open({ timezoneId: 'UTC' }, '/#query');
  await logIn(page);
  const probe = String.raw`select ts, concat(note, '\y') from d.notes`;
  await ask(page, probe);
  await page
    .getByRole('grid')
    .getByText(String.raw`in2\xy`)
    .waitFor();
  await page.getByLabel('SQL dialect').selectOption('Default dialect');
  await ask(page, probe);
  await page
    .getByRole('grid')
    .getByText(String.raw`in2\x\y`)
    .waitFor();
  await page.getByRole('grid').getByText('2023-11-14 22:13:20.000').waitFor();
  await page.reload();
  expect(await page.getByLabel('SQL dialect').inputValue()).toBe('');
});

test('a browser with statements from an older console keeps the default dialect', async () => {
  const page = await open({}, '/#query');
  await page.evaluate(() => localStorage.setItem('tdnode-saved', '["select 1"]'));
  await logIn(page);
  expect(await page.getByLabel('SQL dialect').inputValue()).toBe('');
});

test('numbers without a time are bars, and the table cuts none of their digits', async () => {
  const page = await open({}, '/#query');
  await logIn(page);
  await ask(
    page,
    "select 'north' as site, 600 / 41 as kw, 1 as n union all select 'south', -7.0, 2",
  );
  const cell = page.getByRole('gridcell', { name: '14.634146341' });
  expect(await cell.evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0);
  await page.getByText('Chart', { exact: true }).click();
  expect(await page.getByRole('row', { name: 'south' }).locator('.bar').count()).toBe(2);
});

test('a chart zooms to a dragged time range, and back', async () => {
  await sql(cluster.first, 'create table d.curve (`at` timestamp, v int)');
  const rows = Array.from({ length: 600 }, (_, i) => `(${1_700_000_000_000 + i * 1000},${i})`);
  await sql(cluster.first, `insert into d.curve values ${rows.join('')}`);
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).press('Enter');
  await page.getByRole('button', { name: 'd', exact: true }).first().click();
  await page.getByRole('button', { name: 'curve', exact: true }).first().click();
  await page.getByRole('button', { name: 'Over time' }).click();
  const chart = page.locator('.u-over');
  const range = page.getByLabel('Time', { exact: true }).locator('option:checked');
  const whole = await range.innerText();
  const { x, y, width } = (await chart.boundingBox())!;
  await page.mouse.move(x + width / 2, y + 40);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.75, y + 40, { steps: 4 });
  await page.mouse.up();
  await until(async () => (await range.innerText()) !== whole);
  await page.getByText(/^1[45]\d rows/u).waitFor();
  await chart.dblclick();
  await until(async () => (await range.innerText()) === whole);
});

test('the latest value of a device is three clicks away, and queries stay open in tabs', async () => {
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).click();
  await ask(page, '-- Mine\nselect server_version()');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByLabel('Find a table').fill('t1');
  await page.getByRole('button', { name: 't17', exact: true }).click();
  await page.getByRole('columnheader', { name: 'last_row(v)' }).waitFor();
  await page.getByRole('button', { name: 'Mine', exact: true }).click();
  await page.getByRole('columnheader', { name: 'server_version()' }).waitFor();
  await page.reload();
  await page.getByRole('button', { name: 'Close Mine' }).click();
  await page.getByLabel('History').selectOption({ label: '-- Mine select server_version()' });
  await page.getByRole('button', { name: 'Mine', exact: true }).waitFor();
});

let longTable: Promise<void> | undefined;

/** Creates the large table `d.long`, once. */
function makeLongTable(): Promise<void> {
  const make = async (): Promise<void> => {
    await sql(cluster.first, 'create table d.long (ts timestamp, v int)');
    for (let from = 0; from < ROWS; from += 20_000) {
      const rows = Array.from(
        { length: 20_000 },
        (_, i) => `(${1_600_000_000_000 + from + i},${from + i})`,
      );
      await sql(cluster.first, `insert into d.long values ${rows.join('')}`);
    }
  };
  return (longTable ??= make());
}

/** A query that runs far longer than the page needs to list it, so the test must kill it. */
const ENDLESS = Array(30)
  .fill('select count(*) from (select spread(v * v) from d.long state_window(v))')
  .join(' union all ');

test("another client's query is killed from the health page", async () => {
  await makeLongTable();
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Health' }).click();
  const asked = sql(cluster.first, ENDLESS);
  const ended = expect(asked).rejects.toThrow(/terminated/u);
  await page.getByRole('button', { name: 'Kill query' }).first().click();
  await page.locator('dialog').getByRole('button', { name: 'Run' }).click();
  await ended;
});

test('a long result is cut and scrolls to its end, and cancelling stops it on the server', async () => {
  const { first } = cluster;
  await makeLongTable();
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).press('Enter');
  await ask(page, 'select * from d.long');
  await page.getByText('Only the first 100,000 rows are shown').waitFor();
  const last = page.getByRole('gridcell', { name: '99999', exact: true });
  await until(async () => {
    await page.getByRole('grid').press('End');
    return (await last.count()) === 1;
  });
  await ask(page, ENDLESS);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByText('the server has stopped too').waitFor();
  await until(async () => (await sql(first, 'show queries')).length === 0);
});

async function droppedNames(db: string): Promise<unknown[]> {
  const rows = await sql(cluster.first, 'show dropped');
  return rows.filter((row) => row[1] === db).map((row) => row[2]);
}

test('a drop in the editor is confirmed and can be undone', async () => {
  const { first } = cluster;
  await sql(first, 'create database oops');
  await sql(first, 'create table oops.t (ts timestamp, v int)');
  await sql(first, 'insert into oops.t values (now, 7)');
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).click();
  await ask(page, '-- tidy up\nDROP TABLE oops.T');
  await page.getByRole('dialog').getByText('You can undo this within').waitFor();
  await page.keyboard.press('Enter'); // Cancel has the focus
  await page.locator('.cm-content:focus').waitFor();
  expect(await sql(first, 'select v from oops.t')).toEqual([[7]]);
  for (const object of ['table oops.t', 'database oops']) {
    await ask(page, `drop ${object}`);
    await confirm(page, `Drop ${object}`);
    await page.getByText(`Dropped ${object}.`).waitFor();
    await expect(sql(first, 'select v from oops.t')).rejects.toThrow(/not exist|invalid/iu);
    await page.getByRole('button', { name: 'Undo' }).press('Enter');
    await page.getByText(`Restored ${object}.`).waitFor();
    expect(await sql(first, 'select v from oops.t')).toEqual([[7]]);
  }
  await ask(page, 'drop table oops.t');
  await confirm(page, 'Drop table oops.t');
  await page.getByText('Dropped table oops.t.').waitFor();
  await sql(first, 'create table oops.t (ts timestamp, v int)');
  await page.getByRole('button', { name: 'Undo' }).click();
  await page.getByText(/Could not restore table oops.t: .*exists/u).waitFor();
  await ask(page, 'purge table oops.t');
  await page.getByRole('dialog').getByText('This cannot be undone').waitFor();
  await confirm(page, 'Purge table oops.t');
  await until(async () => (await droppedNames('oops')).length === 0);
});

test('a slip in a delete is named before it runs, and the recovery page undoes it', async () => {
  const { first } = cluster;
  await sql(first, 'create database slip');
  await sql(first, 'create table slip.t (ts timestamp, v int)');
  await sql(first, 'insert into slip.t values (now - 1h, 7)');
  const page = await open({}, '/#query');
  await logIn(page);
  await ask(page, 'delete from slip.t where ts < now - 6M');
  await page.getByRole('dialog').getByText('6M is read as 6 minutes').waitFor();
  await confirm(page, 'Delete rows of slip.t');
  await until(async () => (await sql(first, 'select v from slip.t')).length === 0);
  await page.getByRole('link', { name: 'Recovery' }).click();
  const row = page.getByRole('row').filter({ hasText: 'delete from slip.t' });
  await row.getByText('1 row').waitFor();
  await row.getByRole('button', { name: /^Undo change/u }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Run' }).click();
  await row.waitFor({ state: 'detached' });
  expect(await sql(first, 'select v from slip.t')).toEqual([[7]]);
});

test('undo last names its statement, and what was dropped since, before it runs', async () => {
  const { first } = cluster;
  await sql(first, 'create database hurry');
  for (const name of ['t', 'u'])
    await sql(first, `create table hurry.${name} (ts timestamp, v int)`);
  await sql(first, 'insert into hurry.t values (now - 1h, 7)');
  await sql(first, 'delete from hurry.t where v = 7');
  await sql(first, 'drop table hurry.u');
  const page = await open({}, '/#query');
  await logIn(page);
  await ask(page, 'undo last');
  await page
    .getByRole('dialog')
    .getByText(/delete from hurry.t where v = 7.*drop table hurry.u/u)
    .waitFor();
  expect(await sql(first, 'select v from hurry.t')).toEqual([]);
  await confirm(page, 'Undo your last change');
  await until(async () => (await sql(first, 'select v from hurry.t')).length === 1);
});

async function expectCells(page: Page, cells: readonly string[]): Promise<void> {
  await until(async () => {
    expect(await page.getByRole('gridcell').allTextContents()).toEqual(cells);
  });
}

test("a displayed time selects its own row, in the browser's zone and in a chosen one", async () => {
  const { first } = cluster;
  await sql(first, "create database zones keep 36500 precision 'ns'");
  await sql(first, 'create table zones.t (ts timestamp, v int)');
  const rows = [0, 1, 2].map((hour) => `('2021-10-31T0${hour}:30:00.000000007Z', ${hour})`);
  await sql(first, `insert into zones.t values ${rows.join(' ')}`);
  const page = await open({ timezoneId: 'Europe/Berlin' }, '/#query');
  await logIn(page);
  const zone = page.getByRole('banner').getByLabel('Time zone');
  expect(await zone.inputValue()).toBe('Europe/Berlin');
  const clocks = ['02:30:00.000000007+02:00', '02:30:00.000000007+01:00', '03:30:00.000000007'];
  for (const [v, clock] of clocks.entries()) {
    await ask(page, `select * from zones.t where ts = '2021-10-31 ${clock}'`);
    await expectCells(page, [`2021-10-31 ${clock}`, String(v)]);
  }
  await ask(page, 'select _wstart, count(*) from zones.t interval(1d)');
  await expectCells(page, ['2021-10-31 00:00:00.000000000', '3']);
  await zone.selectOption('America/Chicago');
  await expectCells(page, ['2021-10-30 00:00:00.000000000', '3']);
  await page.reload();
  await ask(page, "subscribe select * from zones.t where ts < '2022-01-01 07:00:00'");
  await page.getByText('Live · 0 rows').waitFor();
  await sql(first, "insert into zones.t values ('2022-01-01T12:00:00Z', 9)");
  await expectCells(page, ['2022-01-01 06:00:00.000000000', '9']);
  await zone.selectOption('Asia/Tokyo');
  await expectCells(page, ['2022-01-01 21:00:00.000000000', '9']);
});

test('selected statements run in order, and each removal is counted and confirmed', async () => {
  const page = await open({}, '/#query');
  await logIn(page);
  const runAll = async (text: string): Promise<void> => {
    await page.locator('.editor .cm-content').fill(text);
    await page.keyboard.press('Control+a');
    await page.keyboard.press('Control+Enter');
  };
  await runAll(`create database script; use script;
    create table s (ts timestamp, v int, w int) tags (g int, h int); create table n (ts timestamp, v int);
    insert into t using s tags (1, 1) values (now - 99d, 1, 1) (now - 2h, 2, 2) (now - 1h, 3, 3) n values (now - 99d, 1);
    select v from t;
    update t set v = 0 where (v > 2); update s set h = 2 where g = 1;
    delete from s where g = 1 and ts >= $from;
    alter table s drop column w; alter table s drop tag h;
    alter database script keep 30; drop table t; -- the end`);
  const dialog = page.getByRole('dialog');
  for (const [title, count] of [
    ['Overwrite values in script.t', '1 row will be updated.'],
    ['Overwrite values in script.s', 'The tags of 1 table will be updated.'],
    ['Delete rows of script.s', '2 rows will be deleted.'],
    ['Drop column w of script.s', '1 row will lose a value.'],
    ['Drop tag h of script.s', '1 table will lose a value.'],
  ] as const) {
    await dialog.getByText(count).waitFor();
    await confirm(page, title);
  }
  await dialog.getByText('2 rows older than that will be deleted.').waitFor();
  await dialog.getByRole('button', { name: 'Run' }).dispatchEvent('click', { detail: 2 });
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  const notRun = page.getByRole('list', { name: 'Statements' }).getByText('Not run');
  await until(async () => (await notRun.count()) === 2);
  await page.getByRole('button', { name: 'select v from t', exact: true }).click();
  await expectCells(page, ['1', '2', '3']);
  await runAll('select 1; select nope from t; insert into t values (now, 4)');
  await page.getByRole('alert').getByText('nope').waitFor();
  expect(await page.locator('.cm-lintRange-error').innerText()).toBe('nope');
  expect(await sql(cluster.first, 'select v from script.t')).toEqual([[1]]);
  await ask(page, 'drop database script');
  await dialog.getByText('2 rows will be dropped.').waitFor();
  await confirm(page, 'Drop database script');
  await page.getByText('Dropped database script.').waitFor();
  await ask(page, "select 'works'");
  await expectCells(page, ['works']);
});

test('old rows are found and charted by a numeric tag, and rows follow a chart', async () => {
  await sql(cluster.first, 'create table d.grouped (ts timestamp, v int) tags (g int)');
  for (const g of [1, 2])
    await sql(
      cluster.first,
      `insert into d.g${g} using d.grouped tags (${g}) values (now - 9d, 1) (now - 8d, 2)`,
    );
  const page = await open({ timezoneId: 'Asia/Tokyo' }, '/#query');
  await logIn(page);
  await ask(
    page,
    'select _wstart, g, avg(v) from d.grouped where ts >= $from and ts < $to partition by g interval($step)',
  );
  await page.getByRole('button', { name: 'Go to the table’s rows' }).click();
  await page.getByText('g=2').waitFor();
  expect(await page.locator('.u-label').allTextContents()).toEqual(['Asia/Tokyo', 'g=1', 'g=2']);
  await ask(page, 'select ts, v, g as device from d.grouped where ts >= $from');
  await page.getByText('device=2').waitFor();
  await ask(page, 'describe d.grouped');
  await page.getByRole('gridcell', { name: 'TAG' }).waitFor();
});

test('every list whose query fails shows the error instead of claiming to be empty', async () => {
  const page = await open();
  await logIn(page);
  await page.route('**/rest/sqlutc*', (route) =>
    route.fulfill({ status: 400, json: { code: 11, desc: 'No route' } }),
  );
  for (const name of ['Health', 'Alerts', 'Streams', 'Balance', 'Recovery', 'Users']) {
    await page.getByRole('link', { name, exact: true }).click();
    await page.getByRole('heading', { name, level: 1 }).waitFor();
    // The lists about this dnode come from the event stream, and the charts need `monitor 1`.
    const silent = page
      .locator('.list:not(.server-charts):visible')
      .filter({ hasNotText: /No route|this dnode/u });
    await page.getByText('No route').filter({ visible: true }).first().waitFor();
    await until(async () => {
      expect(await silent.allInnerTexts()).toEqual([]);
    });
  }
});

test('dropped objects are undropped under another name, or purged', async () => {
  const { first } = cluster;
  const name = '<b>A`; b';
  const table = 'bin.`<b>A``; b`';
  await sql(first, 'create database bin');
  await sql(first, `create table ${table} (ts timestamp, v int)`);
  await sql(first, `insert into ${table} values (now, 7)`);
  await sql(first, 'create table bin.s (ts timestamp, v int) tags (n int)');
  await sql(first, `drop table ${table}`);
  await sql(first, 'drop table bin.s');
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).click();
  await ask(page, 'drop table bin.none');
  await page.getByText('You can undo this within 1 day').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('link', { name: 'Recovery' }).click();
  await page.getByText('Backups are not configured').waitFor();
  await page.getByRole('button', { name: `Undrop table bin.${name}` }).click();
  await page.getByRole('dialog').getByLabel('Name').fill('Back again');
  await confirm(page, `Undrop table bin.${name}`);
  expect(await sql(first, 'select v from bin.`Back again`')).toEqual([[7]]);
  await page.getByRole('cell', { name: `bin.${name}`, exact: true }).waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Purge supertable bin.s' }).click();
  await confirm(page, 'Purge supertable bin.s');
  expect(await droppedNames('bin')).toEqual([]);
});

test('a user with grants sees only the recovery and balance controls that work', async () => {
  const { first } = cluster;
  await sql(first, "create user app pass 'a'");
  for (const [db, right] of [
    ['mine', 'all'],
    ['theirs', 'read'],
  ]) {
    await sql(first, `create database ${db}`);
    await sql(first, `grant ${right} on ${db}.* to app`);
    for (const table of ['t', 'u'])
      await sql(first, `create table ${db}.${table} (ts timestamp, v int)`);
    await sql(first, `drop table ${db}.t`);
  }
  const page = await open();
  await logIn(page, 'app', 'a');
  await page.getByRole('link', { name: 'Recovery' }).click();
  await page.getByRole('button', { name: 'Undrop table mine.t' }).waitFor();
  await page.getByRole('cell', { name: 'theirs.t' }).waitFor();
  expect(await page.locator('.recovery button').allInnerTexts()).toEqual(['Undrop', 'Purge']);
  await page.getByRole('link', { name: 'Balance' }).click();
  await page.getByRole('group', { name: 'Vgroups' }).waitFor();
  expect(await page.locator('.balance :is(button, .trouble)').count()).toBe(0);
});

test('a skewed database is balanced by a job, its backup is listed, and its outage is named', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'console-backups-'));
  const own = new TestCluster({ balance: 0, backupTarget: pathToFileURL(folder).href });
  context.onTestFinished(async () => {
    await own.dispose();
    rmSync(folder, { recursive: true });
  });
  const dnode = await own.join();
  await sql(dnode, 'create database d wal 1');
  await sql(dnode, 'create table d.s (ts timestamp, v int) tags (n int)');
  for (let i = 0; i < TABLES; i++)
    await sql(dnode, `insert into d.t${i} using d.s tags (${i}) values (now, 1)`);
  const second = await own.join();
  const page = await open({}, '/', dnode);
  await logIn(page);
  await page.getByRole('link', { name: 'Balance' }).click();
  await page.getByRole('group', { name: 'Dnodes' }).getByText('2.00 ×').waitFor();
  await page
    .getByRole('group', { name: 'Disk use' })
    .getByRole('cell', { name: String(TABLES), exact: true })
    .waitFor();
  await page.getByRole('group', { name: 'Dnodes' }).getByText('100.0 %').first().waitFor();
  await page.getByText('uneven: balance is 0').waitFor();
  await page.getByText('Split into 2 vgroups, new on dnode 2').waitFor();
  await page.getByRole('button', { name: 'Balance …' }).click();
  await confirm(page, 'Balance database d');
  const state = page
    .getByRole('group', { name: 'Jobs' })
    .getByRole('cell', { name: /^(?:done|failed)$/u });
  expect(await state.innerText()).toBe('done');
  await page.getByText('No split or move is needed').waitFor();
  expect(await sql(dnode, 'show d.vgroups')).toHaveLength(2);
  await page.getByRole('link', { name: 'Recovery' }).click();
  await page
    .locator('.list', { hasText: /^Backups/u })
    .getByText(/^No/u)
    .waitFor();
  await sql(dnode, 'backup database d');
  await page.getByRole('button', { name: 'Refresh' }).click();
  await page.getByRole('group', { name: 'Backups' }).getByText('complete').waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  const risks = page.getByRole('group', { name: 'What is at risk' });
  await risks.getByRole('button', { name: 'loses all rows' }).click();
  await page.getByText('It needs 1 more dnode').waitFor();
  await risks.getByRole('button', { name: 'loses last 3 seconds' }).click();
  await page.getByRole('button', { name: 'Mend d' }).click();
  await confirm(page, 'Mend d');
  await page.getByText('each write is synced before it is acknowledged').waitFor();
  await page.getByRole('link', { name: 'Health' }).click();
  await second.stop();
  await page.getByText(/^d is unavailable.* 1 of 2/u).waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByRole('heading', { name: '1 database is unavailable' }).waitFor();
  await page.close();
});

test('a waiting job is killed, and with dropGrace 0 a drop offers no undo', async (context) => {
  // A backup target that never responds keeps the first job running and the second waiting.
  const silent = createServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const own = new TestCluster({
    dropGrace: 0,
    backupTarget: 's3://bucket/console',
    backupS3Endpoint: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`,
    backupS3AccessKey: 'key',
    backupS3SecretKey: 'secret',
  });
  context.onTestFinished(async () => {
    await own.dispose();
    silent.close().closeAllConnections();
  });
  const dnode = await own.join();
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.t (ts timestamp, v int)');
  await sql(dnode, 'verify backup async');
  await sql(dnode, 'backup database d async');
  const page = await open({}, '/', dnode);
  await logIn(page);
  await page.getByRole('link', { name: 'Balance' }).click();
  await page.getByRole('progressbar', { name: 'Progress' }).waitFor();
  await page.getByRole('row', { name: 'backup database d' }).getByRole('button').click();
  await confirm(page, 'Kill job: backup database d async');
  await page.getByText('the job was killed').waitFor();
  await page.getByRole('link', { name: 'Query' }).click();
  await ask(page, 'drop table d.t');
  await page.getByRole('dialog').getByText('cannot be undone').waitFor();
  await confirm(page, 'Drop table d.t');
  await page.getByText('rows affected').waitFor();
  await page.getByRole('link', { name: 'Recovery' }).click();
  await page.getByText('None. Dropped databases').waitFor();
  expect(await page.getByRole('button', { name: 'Undo' }).count()).toBe(0);
  await page.close();
});

test('live rows are appended up to a limit, and stay when the subscription ends', async () => {
  const { first } = cluster;
  await sql(first, 'create database live');
  await sql(first, 'create table live.t (ts timestamp, v int, note binary(60))');
  await sql(first, 'create topic notes as select v, note from live.t');
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Query' }).click();
  await ask(page, 'select * from live.t where v >= 0');
  await page.getByText(/^0 rows/u).waitFor();
  await page.getByRole('button', { name: 'Live', exact: true }).click();
  await page.getByText('Live · 0 rows').waitFor();
  await sql(first, `insert into live.t values (now, 0, '${HOSTILE}') (now + 1s, -1, 'filtered')`);
  await page.getByRole('gridcell', { name: HOSTILE }).waitFor();
  const start = Date.now() + 60_000;
  const rows = Array.from({ length: 12_000 }, (_, i) => `(${start + i}, ${i}, 'row ${i}')`);
  await sql(first, `insert into live.t values ${rows.join(' ')}`);
  await page.getByText('Live · 12,001 rows · showing the newest 10,000').waitFor();
  await page.getByRole('gridcell', { name: 'row 11999' }).waitFor();
  await page.getByRole('button', { name: 'Stop', exact: true }).click();
  await page.getByText('Stopped · 12,001 rows').waitFor();
  await ask(page, 'subscribe topic notes from earliest');
  await page.getByText('Live · 12,002 rows').waitFor();
  await ask(page, 'subscribe topic notes');
  await page.getByText('Live · 0 rows').waitFor();
  await sql(first, "insert into live.t values (now - 1h, 1, 'late')");
  await page.getByRole('gridcell', { name: 'late' }).waitFor();
  await sql(first, 'drop topic notes');
  await page.getByRole('alert').getByText(/topic/iu).waitFor();
  expect(await page.getByRole('gridcell').allTextContents()).toEqual(['1', 'late']);
});

test('alert rules and what is firing are listed as text', async () => {
  const rule = { db_name: 'd', user: 'root', interval_ms: 10_000, for_ms: 60_000, pending: 0 };
  const labels = JSON.stringify({ city: HOSTILE });
  const results: Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>> = {
    'show alerts': [
      {
        ...rule,
        alert_name: 'a',
        sql: 'select 1',
        status: 'failing',
        firing: 0,
        targets: '',
        last_error: HOSTILE,
      },
      {
        ...rule,
        alert_name: 'hot',
        sql: HOSTILE,
        status: 'firing',
        firing: 1,
        targets: 'ops',
        last_error: null,
      },
    ],
    'show alert states': [{ alert_name: 'hot', labels, state: 'firing', value: '{"v":81}' }],
  };
  const page = await open();
  await page.route('**/rest/sqlutc*', (route) => {
    const rows = results[route.request().postData() ?? ''];
    if (rows === undefined) return route.continue();
    const head = Object.keys(rows[0]!);
    const meta = head.map((name) => [name, typeof rows[0]![name] === 'number' ? 5 : 8, 8]);
    const data = rows.map((row) => Object.values(row));
    return route.fulfill({ json: { head, column_meta: meta, data, rows: rows.length } });
  });
  await logIn(page);
  await page.getByRole('link', { name: 'Alerts' }).click();
  const cells = async (list: string): Promise<string[]> => {
    await page.getByRole('group', { name: list }).waitFor();
    return page.getByRole('group', { name: list }).getByRole('cell').allTextContents();
  };
  const facts = 'every 10 seconds, fires after 1 minute · d · root';
  const untold = 'Notifies nobody: set alertTarget in taos.cfg.';
  expect(await cells('Firing and pending')).toEqual([
    'hot',
    'Firing',
    `city=${HOSTILE}`,
    'v=81',
    '–',
  ]);
  expect(await cells('Rules')).toEqual(
    [
      ['hot', 'Firing', `${HOSTILE}${facts} · → ops`, '1', '0', '–'],
      ['a', 'Failing', `select 1${facts}${untold}${HOSTILE}`, '0', '0', '–'],
    ].flat(),
  );
  expect(await page.locator('main img').count()).toBe(0);
});

test('no page has a serious accessibility violation', async () => {
  const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
  const page = await open({ colorScheme: 'dark' });
  const found: string[] = [];
  const look = async (name: string): Promise<void> => {
    const serious: string[] = await page.evaluate(
      `${axe};axe.run().then(({ violations }) => violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')
        .map(({ id, nodes }) => id + ' ' + nodes[0].html))`,
    );
    found.push(...serious.map((fault) => `${name}: ${fault}`));
  };
  await look('login');
  await logIn(page);
  for (const name of [
    'Cluster',
    'Query',
    'Health',
    'Alerts',
    'Streams',
    'Balance',
    'Recovery',
    'Import',
    'Users',
  ]) {
    await page.getByRole('link', { name, exact: true }).press('Enter');
    await page.locator('main h1:visible').waitFor();
    await look(name);
  }
  await page.evaluate("location.assign('#query/supertable?db=d&name=s')");
  await page.getByRole('group', { name: 'Tables', exact: true }).waitFor();
  await look('supertable');
  expect(found).toEqual([]);
});

test('a read-only user sees no button that would fail; a password change ends the session', async () => {
  const { first } = cluster;
  await sql(first, "create user reader pass 'r'");
  await sql(first, 'alter user reader privilege read');
  const page = await open({}, '/#cluster');
  await logIn(page, 'reader', 'r');
  expect(await page.getByRole('button', { name: /Add a dnode|Remove/u }).count()).toBe(0);
  await page.getByRole('link', { name: 'Import' }).click();
  await page.getByText('This user is read-only').waitFor();
  await sql(first, "alter user reader pass 'other'");
  await page.getByText('The session has expired').waitFor();
});

test('the page survives a restart of its server', async () => {
  const page = await open();
  await logIn(page);
  await cluster.first.stop();
  await page.getByText('No connection to this dnode').waitFor();
  await cluster.first.start();
  await page.getByText('No connection to this dnode').waitFor({ state: 'detached' });
});
