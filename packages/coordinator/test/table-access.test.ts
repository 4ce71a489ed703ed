/** The reads on which pipes decide what to delete, and writes by series below their feature level. */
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

test('during an upgrade, a point is not written into another table that has its name', async () => {
  const { server } = await open({ maxFeatureLevel: 35 });
  await server.writeLines('p,k=1 v=1i');
  const name = `\`${String(await server.sql('select tbname from p'))}\``;
  await server.sql(`drop table ${name}`);
  await server.sql(`create table ${name} using m tags (3)`);
  await expect(server.writeLines('p,k=1 v=2i')).rejects.toThrow('is not a child table of "p"');
  expect(await server.sql(`select v from ${name}`)).toEqual([]);
});
