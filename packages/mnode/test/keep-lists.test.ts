/** A list such as `keep 30,90,365`, which in TDengine names tiers of disks. */
import { expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

const LOGIN = { user: 'root', password: '', pathDb: 'd', clientAddress: '127.0.0.1' };

test.each([
  ['keep 30,90,365', 2],
  ['keep 30,90,365', 3],
  ['keep 30,365,90', 2],
  ['keep 30,365,90', 3],
  ['keep 365,90,30', 2],
  ['keep 30,365', 2],
  ['keep 30d,90d,1y', 2],
] as const)('%s in dialect %i keeps 365 days', async (options, dialect) => {
  const { server, run, column } = await openSite('days 1 keep 1000');
  await run('insert into a (ts, v) values (now - 400d, -1) (now - 360d, 0)');
  await server.coordinator.execute(Buffer.from(`alter database d ${options}`), {
    ...LOGIN,
    dialect,
  });
  expect(await column('select v from a')).toEqual([0, 1]);
});

test('in dialect 2, a new database and a supertable take no list', async () => {
  const { refusal } = await openSite('days 1 keep 1000');
  expect(await refusal('create database e keep 30,90,365')).toContain('expected one number');
  expect(await refusal('alter stable m keep 30,90,365')).toContain('expected the end');
});
