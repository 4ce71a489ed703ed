import { startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('a session waits for its watermark in a database of nanoseconds', async () => {
  const cluster = await startCluster({ settings: { sqlDialect: 3 } });
  const run = (text: string) => sql(cluster.first, text);
  await run("create database d precision 'ns'");
  await run('create table d.t (ts timestamp, v int)');
  await run(
    'create stream s watermark 5m into d.r as select _wstart, count(*) as n from d.t session(ts, 5s)',
  );
  await run('insert into d.t values (now, 1) (now + 1s, 1)');
  for (let round = 0; round < 4; round++) await cluster.advance(10_000);
  expect(await run('select count(*) from d.r')).toEqual([[0]]);
  await cluster.advanceUntil(60_000, async () =>
    expect(await run('select n from d.r')).toEqual([[2]]),
  );
});
