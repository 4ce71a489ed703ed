/** Rows of one request must not become one because the database's precision is coarser than their times. */
import { startDnode } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const MS = 1_700_000_040_000;

const dnode = await startDnode();
const client = new ProtocolClient(dnode);
await client.sql('create database cut keep 36500 update 2');

test('a point is refused if its cut time is that of another point of its table', async () => {
  const lines = [
    `m,site=a v=1 ${MS}100000`,
    `m,site=b v=2 ${MS}200000`,
    `m,site=a v=3 ${MS}200000`,
    `m,site=a v=4 ${MS}100000`,
    `m,site=a v=5 ${MS + 1}900000`,
  ];
  const response = await fetch(`${dnode.rest}/write?db=cut&u=root&p=taosdata`, {
    method: 'POST',
    body: lines.join('\n'),
  });
  expect(response.status).toBe(400);
  expect(await response.text()).toMatch(/precision 'ns'.*dropped=1.*"line":3/u);
  expect(await client.sql('select v from cut.m order by v')).toEqual([[2], [4], [5]]);
});

test.each([
  ["'2024-01-01 00:00:00.0001'", "'2024-01-01 00:00:00.0002'"],
  ["'2024-01-01 00:00:00'", "'2024-01-01 00:00:00.000000001'"],
  ['now + 100u', 'now + 200u'],
])('an insert with the times %s and %s is refused', async (first, second) => {
  await client.sql('create table if not exists cut.t (ts timestamp, v int)');
  const rowsOf = (time: string): string =>
    `into cut.t values (${first}, 1) (${MS}, 2) cut.t values (${time}, 3)`;
  const { text } = await client.post('/rest/sql', `insert ${rowsOf(second)}`);
  expect(text).toContain('rows would become one');
  await client.sql(`insert ${rowsOf(first)}`);
  await client.sql(`insert or replace ${rowsOf(second)}`);
});
