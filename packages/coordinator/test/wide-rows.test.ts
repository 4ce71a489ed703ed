/** The size of batches whose rows have more than 16 KiB. */
import { BATCH_BYTES, batchBytes } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const CREATE = 'create table wide (ts timestamp, s varchar(60000))';

async function start() {
  const { server } = await openWithTables(new ManualClock());
  onTestFinished(() => server.close());
  await server.sql('alter user root dialect 3');
  return server;
}

test('an aggregate of long strings returns short batches', async () => {
  const server = await start();
  await server.sql(CREATE);
  for (let i = 0; i < 50; i++)
    await server.sql(`insert into wide values (now + ${i}s, '${'x'.repeat(60_000)}')`);
  const sql = Buffer.from('select first(s), last(s) from d.wide interval(1s)');
  const context = { user: 'root', password: '', pathDb: undefined, clientAddress: '' };
  const result = await server.coordinator.execute(sql, context);
  let rows = 0;
  for await (const batch of result.kind === 'rows' ? result.batches : []) {
    expect(batchBytes(batch)).toBeLessThanOrEqual(BATCH_BYTES);
    rows += batch.rows;
  }
  expect(rows).toBe(50);
});
