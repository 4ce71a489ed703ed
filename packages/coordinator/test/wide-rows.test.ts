/** Rows of more than 16 KiB: their feature level, and the size of their batches. */
import { BATCH_BYTES, batchBytes } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const CREATE = 'create table wide (ts timestamp, s varchar(60000))';

async function start(settings = {}) {
  const { server } = await openWithTables(new ManualClock(), '', settings);
  onTestFinished(() => server.close());
  await server.sql('alter user root dialect 3');
  return server;
}

test('a wide table needs its feature level', async () => {
  const server = await start({ maxFeatureLevel: 36 });
  await expect(server.sql(CREATE)).rejects.toMatchObject({
    detail: expect.stringContaining('65536 once the cluster has feature level 37'),
  });
  await server.dnode.stop();
  server.dnode.change({ maxFeatureLevel: 37 });
  await server.dnode.start();
  await server.advance(0);
  await server.sql(CREATE);
});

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
