import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const CONTEXT = {
  user: 'root',
  password: '',
  pathDb: 'd',
  dialect: 3,
  signal: undefined,
  clientAddress: '127.0.0.1',
} as const;

test.each([
  ['ms', 'integer'],
  ['ns', 'number'],
] as const)('a bound number counts days beside a date, in %s as %s', async (precision, form) => {
  const { server } = await openWithTables(new ManualClock(), `precision '${precision}'`);
  onTestFinished(() => server.close());
  const run = (sql: string, days: number) =>
    server.coordinator.execute(Buffer.from(sql), CONTEXT, [{ form, text: String(days) }]);
  for (const days of [40, 30, 3])
    await run(`insert into a (ts, v) values (current_date - ?, ${days})`, days);
  await run('delete from a where ts < current_date - ?', 30);
  expect(await server.sql('select v from a where current_date - ts::date = v')).toEqual([
    [30],
    [3],
  ]);
});
