/** The results of many tables are deleted side by side, since each delete waits for a disk. */
import { setImmediate } from 'node:timers/promises';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DELETES_IN_FLIGHT } from '../src/job-limits.ts';
import { hour, streamOf } from './stream-site.ts';

const TABLES = 40;

test.each(['interval(1h)', 'session(ts, 10m)'])('stale windows of %s', async (windows) => {
  const { server } = await openWithTables(new ManualClock(), '', { sqlDialect: 3 });
  onTestFinished(() => server.close());
  const countsOf = async () => (await server.sql('select count(*) from r')).flat().map(Number);
  for (let g = 0; g < TABLES; g++)
    await server.sql(
      `insert into t${g} using m tags (${g}) (ts, v) values (${hour(0)}, 1) (${hour(1)}, 2)`,
    );
  await server.sql(streamOf(`select _wstart, sum(v) as v from m partition by tbname ${windows}`));
  await server.advanceUntil(1000, async () => (await countsOf())[0] === 2 * TABLES);
  await server.sql('delete from m where v = 1');

  const { vnodes } = server.environment;
  const write = vnodes.write.bind(vnodes);
  let inFlight = 0;
  let most = 0;
  vi.spyOn(vnodes, 'write').mockImplementation(async (...request) => {
    most = Math.max(most, ++inFlight);
    await setImmediate();
    return write(...request).finally(() => inFlight--);
  });
  await server.advanceUntil(1000, async () => (await countsOf())[0] === TABLES);
  expect(await server.sql('select distinct v from r')).toEqual([[2]]);
  expect(most).toBe(DELETES_IN_FLIGHT);
});
