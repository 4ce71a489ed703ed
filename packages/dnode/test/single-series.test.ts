/** Frequent selects share the check behind the refusal of several tables in one group. */
import { Coordinator } from '@tdnode/coordinator';
import { allRowsOf, startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const CONTEXT = { user: 'root', password: '', pathDb: 'd', dialect: 3, clientAddress: '127.0.0.1' };
const DEVICES = 40;
/** More than the questions after which all tables are compared. */
const FREQUENT = 20;

async function withDevices() {
  const { first } = await startCluster({ dnodes: 1 });
  const addTable = (name: string, dev: number) =>
    sql(first, `insert into d.${name} using d.m tags (${dev}, 0) values (now, 1) (now + 1s, 2)`);
  await sql(first, 'create database d vgroups 1');
  await sql(first, 'create table d.m (ts timestamp, v int) tags (dev int, site int)');
  for (let dev = 0; dev < DEVICES; dev++) await addTable(`t${dev}`, dev);
  const { vnodes } = first.core.coordinatorOptions;
  let fragments = 0;
  const query = (request) => {
    fragments++;
    return vnodes.query(request);
  };
  const options = { ...first.core.coordinatorOptions, vnodes: { ...vnodes, query } };
  const coordinator = new Coordinator(options);
  const select = async (rest: string) => {
    fragments = 0;
    try {
      const text = Buffer.from(`select twa(v) from m ${rest}`);
      await allRowsOf((await coordinator.execute(text, CONTEXT)).batches);
      return { isRefused: false, fragments };
    } catch (error) {
      if (!String(error).includes('several tables')) throw error;
      return { isRefused: true, fragments };
    }
  };
  const repeat = async (rest: string) => {
    for (let run = 0; run < FREQUENT; run++) await select(rest.replace('?', String(run + 3)));
  };
  return { first, addTable, select, repeat };
}

test('frequent selects of any device run no check, and notice a new table at once', async () => {
  const { addTable, select, repeat } = await withDevices();
  await repeat('where dev = ?');
  expect(await select('where dev = 2')).toEqual({ isRefused: false, fragments: 1 });
  await addTable('second', 2);
  expect(await select('where dev = 2')).toMatchObject({ isRefused: true });
});

test.each([
  ['a new tag value', [], 'alter table d.t1 set tag dev = 2'],
  [
    'a table that returns',
    ['alter table d.t1 set tag dev = 2', 'drop table d.t1'],
    'undrop table d.t1',
  ],
])('they notice %s at once', async (_, before, change) => {
  const { first, select, repeat } = await withDevices();
  for (const text of before) await sql(first, text);
  await repeat('partition by dev');
  expect(await select('partition by dev')).toEqual({ isRefused: false, fragments: 1 });
  await sql(first, change);
  expect(await select('partition by dev')).toMatchObject({ isRefused: true });
});

test('a new table of another device costs one more check', async () => {
  const { addTable, select, repeat } = await withDevices();
  await repeat('where dev = 2');
  await addTable('other', DEVICES);
  expect(await select('where dev = 2')).toEqual({ isRefused: false, fragments: 3 });
  expect(await select('where dev = 2')).toEqual({ isRefused: false, fragments: 1 });
});

test('an occasional select notices a new table at once', async () => {
  const { addTable, select } = await withDevices();
  expect(await select('where dev = 2')).toMatchObject({ isRefused: false });
  await addTable('second', 2);
  expect(await select('where dev = 2')).toMatchObject({ isRefused: true });
});

test('if one device has two tables, only the answers for the others are reused', async () => {
  const { addTable, select, repeat } = await withDevices();
  await addTable('second', 2);
  await repeat('where dev = 1');
  expect(await select('where dev = 1')).toEqual({ isRefused: false, fragments: 1 });
  await repeat('where dev = 2');
  expect(await select('where dev = 2')).toMatchObject({ isRefused: true });
});

test.each(['where dev in (1, 2)', 'where dev >= 1', 'where dev <> 1', 'where dev = 1 or site = 0'])(
  'the answer for single devices does not serve %s',
  async (rest) => {
    const { select, repeat } = await withDevices();
    await repeat('where dev = ?');
    await repeat(rest);
    expect(await select(rest)).toMatchObject({ isRefused: true });
  },
);

test('a dnode notices a table that joins a group in a vgroup of another dnode', async () => {
  const { first } = await startCluster({ dnodes: 2, settings: { sqlDialect: 3 } });
  const addTable = (name: string, dev: number) =>
    sql(first, `insert into d.${name} using d.m tags (${dev}) values (now, 1) (now + 1s, 1)`);
  await sql(first, 'create database d vgroups 4');
  await sql(first, 'create table d.m (ts timestamp, v int) tags (dev int)');
  const select = () => sql(first, 'select twa(v) from d.m partition by dev');
  for (let dev = 0; dev < 8; dev++) {
    await addTable(`t${dev}`, dev);
    await select();
    expect(await select()).toHaveLength(dev + 1);
    await addTable(`second${dev}`, dev);
    await expect(select()).rejects.toThrow('several tables');
    await sql(first, `drop table d.second${dev}`);
  }
});
