/** A list such as `keep 30,90,365`, which in TDengine names tiers of disks. */
import type { SqlDialect } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

const HOUR_MS = 3_600_000;
const LOGIN = { user: 'root', password: '', pathDb: 'd', clientAddress: '127.0.0.1' };

async function open(settings = {}) {
  const site = await openSite('days 1 keep 1000', settings);
  const warningOf = async (options: string, dialect: SqlDialect = 2) => {
    const text = Buffer.from(`alter database d ${options}`);
    return (await site.server.coordinator.execute(text, { ...LOGIN, dialect })).warning;
  };
  return { ...site, warningOf };
}

test('the statement in the warning brings the expired rows back', async () => {
  const { server, run, column, warningOf } = await open();
  await run('insert into a (ts, v) values (now - 200d, 0)', 'flush database d');
  const warning = await warningOf('keep 30,90,365');
  expect(warning).toMatch(/keeps only 30 days.*keep was 1000.*within 86400 s/u);
  for (let i = 0; i < 4; i++) await server.advance(5 * HOUR_MS);
  await run('compact database d');
  expect(await column('select v from a')).toEqual([1]);
  await run(warning.split('run: ')[1]);
  expect(await column('select v from a')).toEqual([0, 1]);
});

test.each([
  ['keep 30,90', 2, 90],
  ['keep 30,30,365', 2, 365],
  ['keep 30d,90d,1y', 2, 365],
  ['keep 30,90,999999', 2, 365_000],
  ['keep 30,90,365 vgroups 1', 2, 365],
  ['keep 30,365,90', 3, 365],
] as const)('%s in dialect %i suggests %i days', async (options, dialect, days) => {
  const { warningOf } = await open();
  const [, remedy] = (await warningOf(options, dialect)).split('run: ');
  expect(remedy).toBe(`alter database d keep ${days}`);
});

test.each([
  ['keep 30', 2],
  ['keep 30,30,30', 2],
  ['keep 365,90,30', 2],
  ['keep 30,90,365 keep 60', 2],
  ['keep 30,90,365', 3],
] as const)('%s in dialect %i keeps what it says, without a warning', async (options, dialect) => {
  const { warningOf } = await open();
  expect(await warningOf(options, dialect)).toBeUndefined();
});

test('a list that shortens nothing names no expired rows', async () => {
  const { warningOf } = await open();
  expect(await warningOf('keep 1000,2000')).toContain('first value counts; to keep 2000 days');
});

test.each([{ dropGrace: 0 }, { maxFeatureLevel: Level.retentionCutoff - 1 }])(
  'with %j, the warning promises no grace period',
  async (settings) => {
    const { warningOf } = await open(settings);
    expect(await warningOf('keep 30,90,365')).toContain('only a backup has them');
  },
);

test('in dialect 2, a new database and a supertable take no list', async () => {
  const { refusal } = await open();
  expect(await refusal('create database e keep 30,90,365')).toContain('expected one number');
  expect(await refusal('alter stable m keep 30,90,365')).toContain('expected the end');
});
