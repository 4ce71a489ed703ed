/** A change takes exactly the rows that its select finds. */
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, conditionTables, expectChangesLikeSelects, sql } from '@tdnode/testkit';
import pg from 'pg';
import { onTestFinished, test } from 'vitest';

test('generated conditions', async () => {
  const dnode = await startDnode(WITH_POSTGRES);
  for (const text of conditionTables.createTables('d')) await sql(dnode, text);
  const client = new pg.Client({ connectionString: dnode.postgresUrl() });
  await client.connect();
  onTestFinished(() => client.end());
  await client.query('use d');
  await expectChangesLikeSelects({
    syntax: 'postgres',
    refill: () => sql(dnode, conditionTables.insertRows('d')),
    query: async (text, values) => (await client.query(text, values)).rows,
    change: async (text, values) => (await client.query(text, values)).rowCount,
  });
});
