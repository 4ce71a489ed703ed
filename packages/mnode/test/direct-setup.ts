/** A single server under a clock that the test moves, whose statements run in `d`. */
import { errorMessageOf } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';

/** The child tables `a` and `b` of `m` have the values 1 and 2. `options` are those of `d`. */
export async function openSite(options = '', settings = {}) {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, options, settings);
  onTestFinished(() => server.close());
  const run = async (...statements: string[]): Promise<void> => {
    for (const text of statements) await server.sql(text);
  };
  const column = async (text: string, at = 0): Promise<unknown[]> =>
    (await server.sql(text)).map((row) => row[at]);
  const refusal = (text: string, user = 'root'): Promise<string> =>
    server.sql(text, user).then(() => 'accepted', errorMessageOf);
  /** What `show dropped` lists, as `db.name`. */
  const dropped = async (user = 'root'): Promise<string[]> =>
    (await server.sql('show dropped', user)).map((row) => row.slice(1, 3).join('.')).toSorted();
  await run('insert into a (ts, v) values (now, 1) b (ts, v) values (now, 2)');
  return { server, clock, run, column, refusal, dropped };
}
