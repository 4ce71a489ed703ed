/** A query that has begun to read a table still knows its name and tags after a purge. */
import { openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 5, 1);
/** Most of the memory for names and tags, so that the vnode frees it at once. */
const NAME = 'a'.repeat(100);
const CLIENT = { user: 'root', password: '', pathDb: 'd', signal: undefined, clientAddress: '' };

test('the rows of a table that is purged during a query keep its name and tags', async () => {
  const { server } = await openWithTables(new ManualClock(NOW));
  onTestFinished(() => server.close());
  await server.sql(`insert into a (ts, v) values (${NOW - 1}, 1)`);
  // More rows than a vnode sends ahead of its reader.
  for (let rows = 1; rows < 500_000; rows *= 2)
    await server.sql(`insert into a (ts, v) select ts - ${rows}a, v from a`);
  await server.sql('flush database d');
  await server.sql(`alter table a rename to ${NAME}`);

  const { batches } = await server.coordinator.query('select tbname, v + g from m', {
    ...CLIENT,
    dialect: 3,
  });
  const seen = new Set<string>();
  for await (const batch of batches) {
    if (seen.size === 0) {
      await server.sql(`drop table ${NAME}`);
      await server.sql(`purge table ${NAME}`);
    }
    for (const row of rowsOf(batch)) seen.add(row.join(' '));
  }
  expect([...seen]).toEqual([`${NAME} 2`]);
});
