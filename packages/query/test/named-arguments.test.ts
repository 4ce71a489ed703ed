/** Named arguments during an upgrade. `packages/postgres/testdata/named-arguments.txt` has their results. */
import { POSTGRES_DIALECT } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

test.each([
  'select time_bucket(10, v, `offset` => 2) as x from m',
  'select x from (select time_bucket_gapfill(1, v, 0, 1), locf(max(v), 2) as x from m where v < 0 group by 1)',
])('beside older dnodes, only what they can read is stored, and not: %s', async (sql) => {
  const settings = { maxFeatureLevel: Level.namedArguments - 1 };
  const { server } = await openWithTables(new ManualClock(), '', settings);
  onTestFinished(() => server.close());
  const execute = (text: string): Promise<unknown> =>
    server.coordinator.execute(Buffer.from(text), {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect: POSTGRES_DIALECT,
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
  await execute('create view plain as select make_date(2024, day => v, month => 1) as x from m');
  await expect(execute(`create view w as ${sql}`)).rejects.toMatchObject({
    detail: expect.stringContaining(`level ${Level.namedArguments}`) as string,
  });
});
