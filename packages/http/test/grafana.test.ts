/** TDengine's Grafana plug-in gets all rows, or an error. The requests are modelled on its source. */
import { readFileSync } from 'node:fs';
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, expect, test } from 'vitest';

const PAGE = readFileSync(new URL('../../../docs/connect/grafana.md', import.meta.url), 'utf8');
const START = 1_700_000_040_000;
const MINUTE = 60_000;
/** More than TDengine 2.1's row limit. */
const ROWS = 10_300;
const QUERY = /`(select [^`]*\$interval[^`]*)`/u
  .exec(PAGE)![1]!
  .replace('$from', String(START))
  .replace('$to', String(START + ROWS * MINUTE))
  .replace('$interval', '60s');

let rest: string;

function post(path: string, body: string): Promise<Response> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  return fetch(rest + path, { method: 'POST', headers, body });
}

const ask = async (path: string, body: string): Promise<unknown> => (await post(path, body)).json();

beforeAll(async () => {
  ({ rest } = await startDnode({ sqlDialect: 3, restfulRowLimit: [] }));
  const values = Array.from({ length: ROWS }, (_, i) => `(${START + i * MINUTE}, 1)`).join('');
  for (const sql of [
    'create database power',
    'create table power.meters (ts timestamp, current float)',
    `insert into power.meters values ${values}`,
  ])
    expect(await ask('/rest/sql', sql)).toMatchObject({ status: 'succ' });
});

test("the manual's query has a time and all rows", async () => {
  expect(await ask('/rest/sqlutc', QUERY)).toMatchObject({
    column_meta: [['_wstart', 9, 8], expect.anything()],
    rows: ROWS,
  });
});

test('the plug-in for TDengine 2.1 gets all rows, or an error at a limit that is set', async () => {
  const panel = (sql: string): string => JSON.stringify([{ refId: 'A', sql }]);
  expect(await ask('/grafana/query', panel(QUERY))).toMatchObject([
    { datapoints: { length: ROWS } },
  ]);
  await ask('/rest/sql', 'alter cluster restfulRowLimit 10240');
  expect(await ask('/grafana/query', panel(`${QUERY} limit 10240`))).toMatchObject([
    { datapoints: { length: 10_240 } },
  ]);
  expect(await ask('/grafana/query', panel(QUERY))).toMatchObject({
    status: 'error',
    desc: expect.stringContaining('more than 10240 rows'),
  });
});

test('a limit that is set gives an error', async () => {
  await ask('/rest/sql', 'alter cluster restfulDriverRowLimit 100');
  const response = await post('/rest/sqlutc', QUERY);
  expect([response.status, await response.text()]).toEqual([
    400,
    expect.stringContaining('more than 100 rows'),
  ]);
});
