/** The reads and changes by which pipes delete, and writes by series below their feature level. */
import { ErrorCode } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TableAccess } from '../src/tables/table-access.ts';

const NOW = Date.UTC(2024, 0, 1);

async function open(settings = {}) {
  const { server } = await openWithTables(new ManualClock(NOW), '', settings);
  onTestFinished(() => server.close());
  await server.sql(`insert into a (ts) values (${NOW - 9}) (${NOW - 8}) (${NOW - 7}) (${NOW - 6})`);
  await server.sql(`insert into b (ts) values (${NOW - 8}) (${NOW - 2})`);
  const access = await TableAccess.open('d', { user: 'root' }, server.environment);
  return { server, reader: access.reader() };
}

test('a reader gives the tags and rows of the named tables, with both ends of the range', async () => {
  const { reader } = await open();
  const read: unknown[] = [];
  for await (const group of reader.groups(['a', 'nosuch'])) {
    read.push(...(await reader.tags(group)));
    const range = { from: NOW - 8, to: NOW - 7 };
    for await (const { table, batch } of reader.rows(group, group.layout.columns, range))
      read.push([table, batch.rows]);
  }
  expect(read).toEqual([
    ['a', [1]],
    ['a', 2],
  ]);
});

test('a dropped database is an error, and not one without tables', async () => {
  const { server, reader } = await open();
  await server.sql('drop database d');
  await expect(reader.groups(['a']).next()).rejects.toMatchObject({
    detail: 'there is no database d',
  });
});

async function openAccess() {
  const { server } = await open();
  const access = await TableAccess.open('d', { user: 'root' }, server.environment);
  const metasOf = async (...names: string[]) =>
    (await server.environment.mnode.tables('d', names)).map((meta) => meta!);
  const names = async (what: string) => (await server.sql(`show ${what}`)).map(([name]) => name);
  return { server, access, metasOf, names };
}

test('a drop takes the named tables, and their supertable only once it is empty', async () => {
  const { access, metasOf, names } = await openAccess();
  await access.drop(await metasOf('a', 'm'));
  expect([await names('tables'), await names('stables')]).toEqual([['b'], ['m']]);
  await access.drop(await metasOf('b'));
  expect(await names('stables')).toEqual(['m']);
  await access.drop(await metasOf('m'));
  expect(await names('stables')).toEqual([]);
});

test('an alter runs the actions after a refused one, and reports the first refusal', async () => {
  const { server, access } = await openAccess();
  const actions = ['drop column x', 'drop column f', 'drop column y'];
  expect(await access.alter('m', actions)).toContain('cannot alter table d.m drop column x');
  expect(await access.alter('m', ['add tag at timestamp'])).toBeUndefined();
  const columns = (await server.sql('describe m')).map(([name]) => name);
  expect(columns).toEqual(['ts', 'v', 's', 'g', 'at']);
});

test('ensuring child tables overwrites no tag, and leaves a missing one NULL', async () => {
  const { server, access, metasOf } = await openAccess();
  const [m] = await metasOf('m');
  const tag = (value: number) => new Map([[m!.schema.tags[0]!.colId, value]]);
  const wanted = new Map(Object.entries({ a: tag(7), c: tag(0), e: new Map() }));
  const tables = await access.ensureChildTables(m!, wanted);
  expect(tables.map(({ name }) => name)).toEqual(['a', 'c', 'e']);
  const tags = Object.fromEntries((await server.sql('select tbname, g from m')) as never);
  expect(tags).toEqual({ a: 1, b: 2, c: 0, e: null });
});

test('the right to write gives no reader, and no access to another database', async () => {
  const { server } = await open();
  await server.sql('create database e');
  await server.sql("create user u pass 'x'");
  await server.sql('grant write on d.* to u');
  const refusal = expect.objectContaining({ code: ErrorCode.MND_NO_RIGHTS });
  const access = await TableAccess.open('d', { user: 'u' }, server.environment);
  expect(() => access.reader()).toThrow(refusal);
  expect(() => access.forPipe('p', 1).reader()).toThrow(refusal);
  await expect(TableAccess.open('e', { user: 'u' }, server.environment)).rejects.toEqual(refusal);
});
