/** The console's Import page, in Chromium. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { DuckDBInstance } from '@duckdb/node-api';
import { sql, AWKWARD_COLUMNS, AWKWARD_ROWS } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { row, workbookOf, zipOf } from '../../../importer/src/testing/workbooks.ts';
import { TestCluster } from '../cluster-harness.ts';
import { CHROMIUM, HOSTILE, ask, logIn, useBrowser } from './console-harness.ts';

let cluster: TestCluster;
const open = useBrowser(() => cluster.first);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  cluster = new TestCluster({});
  await sql(await cluster.join(), 'create database d');
});
afterAll(() => cluster?.dispose());

test('a pasted table is previewed and imported', async () => {
  const page = await open({
    locale: 'zh-CN',
    viewport: { width: 390, height: 844 },
    colorScheme: 'dark',
  });
  await logIn(page);
  await page.getByRole('link', { name: '导入' }).click();
  await page
    .getByLabel('数据', { exact: true })
    .fill(`time,place,t\n2026-12-18 17:00:00,"${HOSTILE.replaceAll('"', '""')}",3.5\nnever,x,1`);
  await page.getByText('第 3 行：').waitFor();
  await page.getByRole('combobox', { name: '数据库' }).fill('d');
  await page.getByRole('button', { name: '写入' }).click();
  await page.getByText('已写入 1 行').waitFor();
  expect(await sql(cluster.first, 'select place, t from d.imported')).toEqual([[HOSTILE, 3.5]]);
});

test('a file with devices gets tags and types from the preview', async () => {
  const page = await open();
  await logIn(page);
  await page.getByRole('link', { name: 'Import' }).click();
  await page.getByRole('combobox', { name: 'Database' }).fill('files');
  const buffer = Buffer.from(
    'Zeit;Gerät;v\n02.01.2012 08:00;Süd;1,5\n02.01.2012 08:00;Nord;2\n',
    'latin1',
  );
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'm.csv', mimeType: 'text/csv', buffer });
  await page.getByText('line 1 is not valid UTF-8').waitFor();
  await page.locator('input[name=encoding]').fill('windows-1252');
  await page.getByText('an earlier row has the same table and time').waitFor();
  await page.getByLabel('Type of v').fill('float');
  await page.getByLabel('Type of v').blur();
  await page.getByLabel('gerät is a tag').check();
  await page.getByText('2 rows can be written').waitFor();
  await page.getByRole('button', { name: 'Write' }).click();
  await page.getByText('2 rows written').waitFor();
  const stored = await sql(cluster.first, 'select `gerät`, v from files.m order by v');
  expect(stored).toEqual([
    ['Süd', 1.5],
    ['Nord', 2],
  ]);
  expect(await sql(cluster.first, 'describe files.m')).toContainEqual(['v', 'FLOAT', 4, '']);
  // The console starts in dialect 3, whose databases take corrected rows.
  await sql(cluster.first, 'create table files.t (ts timestamp, v int)');
  await sql(cluster.first, 'insert into files.t values (1704067200000, 1)');
  await sql(cluster.first, 'insert into files.t values (1704067200000, 2)');
  expect(await sql(cluster.first, 'select v from files.t')).toEqual([[2]]);
  await sql(cluster.first, 'drop database files');
});

test('each format loads its library under the policy of the page', async (context) => {
  const page = await open({}, '/#import');
  const [ts, s] = [Date.now(), 'a b=1'];
  const files: Record<string, Uint8Array> = {
    // It also looks like line protocol.
    lines: Buffer.from(JSON.stringify({ s, ts })),
    packed: gzipSync(`ts,s\n${ts},${s}`),
    joined: Buffer.concat([gzipSync('ts,s\n'), gzipSync(`${ts},${s}`)]),
    workbook: await workbookOf({ a: row('ts', 's') + row(ts, s) }),
  };
  const folder = mkdtempSync(path.join(tmpdir(), 'formats-'));
  context.onTestFinished(() => rmSync(folder, { recursive: true }));
  const duckdb = await (await DuckDBInstance.create()).connect();
  for (const codec of ['zstd', 'brotli']) {
    const file = path.join(folder, codec);
    await duckdb.run(
      `copy (select ${ts} as ts, '${s}' as s) to '${file}' (format parquet, compression ${codec})`,
    );
    files[codec] = readFileSync(file);
  }
  duckdb.closeSync();
  await logIn(page);
  await page.getByRole('combobox', { name: 'Database' }).fill('d');
  for (const [name, bytes] of Object.entries(files)) {
    await page
      .locator('input[type=file]')
      .setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(bytes) });
    await page.getByText('1 row written').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Write' }).click();
    await page.getByText('1 row written').waitFor();
    expect(await sql(cluster.first, `select s from d.${name} where ts = ${ts}`)).toEqual([[s]]);
  }
  const cut = Buffer.concat([files['packed']!.subarray(0, -1), files['packed']!]);
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'cut', mimeType: 'text/plain', buffer: cut });
  await page.getByText('the gzip file cannot be read').waitFor();
});

test('line protocol may be compressed', async () => {
  const page = await open({}, '/#import');
  await logIn(page);
  await page.getByRole('combobox', { name: 'Database' }).fill('d');
  const now = Date.now();
  const point = (value: number): string => `unpacked v=${value} ${now + value}\n`;
  const files = [
    Buffer.concat([gzipSync(point(1)), gzipSync(point(2))]),
    Buffer.from(await zipOf({ points: point(3) + point(4) })),
  ];
  for (const [i, buffer] of files.entries()) {
    await page
      .locator('input[type=file]')
      .setInputFiles({ name: `points${i}`, mimeType: 'text/plain', buffer });
    await page.getByText('2 rows written').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Write' }).click();
    await page.getByText('2 rows written').waitFor();
  }
  expect(await sql(cluster.first, 'select v from d.unpacked')).toEqual([[1], [2], [3], [4]]);
});

test("times are read in the session's zone, and other data starts afresh", async () => {
  const page = await open({ timezoneId: 'Asia/Shanghai' }, '/#import');
  await logIn(page);
  const data = page.getByLabel('Data', { exact: true });
  const write = page.getByRole('button', { name: 'Write' });
  await page.getByRole('combobox', { name: 'Database' }).fill('zoned');
  await data.fill('ts,device,v\n2021-01-01 08:00,a,1\n2021-01-01 08:00,b,2\n');
  await page.getByText('Time zone: Asia/Shanghai, from this session').waitFor();
  await page.getByLabel('device is a tag').check();
  await page.getByText('2 rows can be written').waitFor();
  await write.click();
  await page.getByText('2 rows written').waitFor();
  const countAtNewYear = (table: string) =>
    sql(cluster.first, `select count(*) from zoned.${table} where _c0 = '2021-01-01T00:00:00Z'`);
  expect(await countAtNewYear('imported')).toEqual([[2]]);
  await sql(cluster.first, 'alter database zoned update 0');
  await write.click();
  await page.getByText('2 rows were discarded').waitFor();
  await page.getByText('Options', { exact: true }).click();
  await page.locator('input[name=overwrite]').fill('yes');
  await write.click();
  await page.getByText('2 rows written').waitFor();

  await data.fill('cpu,host=a v=1 447072\n');
  await page.getByText('Choose their precision').waitFor();
  expect(await write.isDisabled()).toBe(true);
  expect(await page.getByText(/rows? written/u).count()).toBe(0);
  expect(await page.locator('input[name=tags]').inputValue()).toBe('');
  await page.getByRole('combobox', { name: 'Precision' }).selectOption('ms');
  await page.getByText('First time: 1970-01-01 08:07:27.072+08:00').waitFor();

  await data.fill('cpu,host=a v=1 1609459200\n');
  await page.getByText('First time: 2021-01-01 08:00:00.000+08:00').waitFor();
  await write.click();
  await page.getByText('1 row written').waitFor();
  expect(await countAtNewYear('cpu')).toEqual([[1]]);
});

test.for([10_000, 3])(
  'the CSV button exports all rows with restfulRowLimit %i, and they import back',
  async (restfulRowLimit, context) => {
    const own = new TestCluster({ restfulRowLimit });
    context.onTestFinished(() => own.dispose());
    const dnode = await own.join();
    await sql(dnode, "create database d keep 36500 precision 'ns'");
    for (const table of ['a', 'b'])
      await sql(dnode, `create table d.${table} (${AWKWARD_COLUMNS})`);
    await sql(dnode, `insert into d.a values ${AWKWARD_ROWS}`);
    const page = await open({ timezoneId: 'Europe/Berlin' }, '/#query', dnode);
    await logIn(page);
    await ask(page, 'select * from d.a');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'CSV' }).click(),
    ]);
    const buffer = readFileSync(await download.path());
    expect(buffer.toString()).toContain(`,"'=1+1",`);
    await page.getByRole('link', { name: 'Import' }).click();
    await page.getByRole('combobox', { name: 'Database' }).fill('d');
    await page
      .locator('input[type=file]')
      .setInputFiles({ name: 'b.csv', mimeType: 'text/csv', buffer });
    await page.getByRole('button', { name: 'Write' }).click();
    await page.getByText(/rows? written/u).waitFor();
    const exported = async (table: string): Promise<string> => {
      const headers = { authorization: `Basic ${btoa('root:taosdata')}`, accept: 'text/csv' };
      return (
        await fetch(`${dnode.rest}/rest/sqlt`, {
          method: 'POST',
          headers,
          body: `select * from d.${table}`,
        })
      ).text();
    };
    expect(await exported('b')).toBe(await exported('a'));
    await page.close();
  },
);
