/** A change takes exactly the rows that its select finds, however its condition is written. */
import { connect } from '@tdnode/client';
import { startDnode } from '@tdnode/testcluster';
import { conditionTables, expectChangesLikeSelects, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

async function open(dialect) {
  const dnode = await startDnode();
  for (const text of conditionTables.createTables('d')) await sql(dnode, text);
  const db = await connect(dnode.rest, { database: 'd', dialect });
  onTestFinished(() => db.close());
  return { db, refill: () => sql(dnode, conditionTables.insertRows('d')) };
}

test.each([2, 3, 3.3])('generated conditions of dialect %d', async (dialect) => {
  const { db, refill } = await open(dialect);
  await expectChangesLikeSelects({
    syntax: dialect,
    refill,
    query: (text, values) => db.query(text, values),
    change: async (text, values) => (await db.execute(text, values)).affectedRows,
  });
});

test('a bound number is set as its digits, and listed as it was sent', async () => {
  const { db, refill } = await open(3);
  await refill();
  await db.execute('update m set note = ? where id = ?', [-12, 1]);
  expect(await db.query('select note from m where id = 1')).toEqual([{ note: '-12' }]);
  const [change] = await db.query('show dropped');
  expect(Object.values(change)).toContain('update m set note = -12 where id = 1');
});
