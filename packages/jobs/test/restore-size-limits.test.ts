/** Restored rows that do not fit under a `max_size` stay for its grace period. */
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { clusterWith, fill, newTarget } from './backup-setup.ts';

/** Longer than a limit takes to remove rows. */
const CUT_MS = 15_000;
const LIMIT = 'max_size 16KB';
const ROWS = 4000;

test.each([
  ['a database has its own limit', [`alter database d ${LIMIT}`], 'database d as e'],
  [
    "a supertable meets its new database's limit",
    [`create database e days 1 update 1 ${LIMIT}`],
    'stable d.meters as e.meters',
  ],
])('%s', async (_name, statements, restored) => {
  const cluster = await clusterWith(1, newTarget());
  const { first } = cluster;
  await fill(first, 'd');
  await cluster.advance(CUT_MS);
  for (const text of [...statements, 'backup database d']) await sql(first, text);
  await sql(first, 'alter database d max_size 0');

  const [row] = await sql(first, `restore ${restored}`);
  await cluster.advance(CUT_MS);
  expect(await sql(first, 'select count(*) from e.meters')).toEqual([[ROWS]]);
  expect(row.at(-1)).toContain(`${LIMIT}, its oldest rows are removed in 300 s`);
  expect(await objectsOf(first, 'show sizes')).toContainEqual(
    expect.objectContaining({ database: 'e', note: expect.stringContaining('will be removed in') }),
  );
});
