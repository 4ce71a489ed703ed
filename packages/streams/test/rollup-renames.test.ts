/** A select returns names, so a rename during a run must not give a table another's states. */
import { MS_PER_DAY as DAY, sourceUidOf, stateSupertableName } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RollupSources } from '../src/rollup-sources.ts';

const RENAME = 'alter table a rename to c';
const CHANGES = [
  ['a rename', [RENAME]],
  ['a swap', [RENAME, 'alter table b rename to a', 'alter table c rename to b']],
  ['a reuse of the name', [RENAME, 'create table a using m tags (3)']],
  ['a reuse by a normal table', [RENAME, 'create table a (ts timestamp, v int)']],
] as const;

test.each(
  CHANGES.flatMap(([name, texts]) => ['first', 'later'].map((run) => [name, run, texts] as const)),
)('after %s during a %s run, each table has its own states', async (_, run, texts) => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  onTestFinished(() => server.close());
  const [a, b] = await server.environment.mnode.tables('d', ['a', 'b']);
  const time = clock.now() - (clock.now() % DAY) - 3 * DAY;
  const insert = (at: number, v: number) =>
    server.sql(`insert into a (ts, v) values (${at}, ${v}) b (ts, v) values (${at}, ${10 * v})`);
  const expectSums = (v: number) =>
    server.advanceUntil(11_000, async () => {
      const rows = await server.sql(
        `select tbname, s1 from \`${stateSupertableName('daily')}\` order by s1`,
      );
      expect(rows.map(([name, sum]) => [sourceUidOf(String(name)), Number(sum)])).toEqual([
        [a!.uid, v],
        [b!.uid, 10 * v],
      ]);
    });
  await insert(time, 1);
  await server.sql('create tsma daily on m function(sum(v)) interval(1d)');
  if (run === 'later') await expectSums(1);

  const spy = vi.spyOn(RollupSources.prototype, 'byUid');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(async function (this: RollupSources, partitions) {
    for (const text of texts) await server.sql(text);
    return this.byUid(partitions);
  });
  if (run === 'later') await insert(time + 1, 2);
  await expectSums(run === 'later' ? 3 : 1);
  expect(spy).toHaveBeenCalled();
});
