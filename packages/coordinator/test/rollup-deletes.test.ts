/** A day whose raw rows have expired is left as one window of a rollup. */
import { MS_PER_DAY, errorMessageOf } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const DAY = NOW - 100 * MS_PER_DAY;
const NOON = DAY + MS_PER_DAY / 2;
const NEXT_DAY = DAY + MS_PER_DAY;

test.each([1, 2])(
  'in %i vgroups, a delete may take all of such a window or none of it',
  async (vgroups) => {
    const { server } = await openWithTables(new ManualClock(NOW), `days 1 vgroups ${vgroups}`);
    onTestFinished(() => server.close());
    expect(await server.sql('show vgroups')).toHaveLength(vgroups);
    await server.sql(`insert into a (ts, v) values (${DAY + 1}, 1) (${NOON + 1}, 2)`);
    await server.sql('create tsma daily on m function(sum(v)) interval(1d) keep 3650');
    await server.sql('alter database d keep 30');
    const [meta] = await server.environment.mnode.tables('d', ['a']);
    await server.advanceUntil(MS_PER_DAY / 2, async () => {
      await server.advance(60_000);
      await server.sql('flush database d');
      return (await server.vnodes.stats({ vgId: meta!.vgId })).rows === 1;
    });
    const outcomeOf = (rest: string): Promise<string> =>
      server.sql(`delete from ${rest}`).then(() => 'accepted', errorMessageOf);

    for (const rest of [
      `a where ts < ${NOON}`,
      `m where ts >= ${NOON}`,
      `m where g = 1 and ts > ${DAY}`,
      `a where ts < ${NEXT_DAY - 1}`,
      `a where ts <= ${DAY}`,
    ])
      expect(await outcomeOf(rest), rest).toContain('one window of rollup daily');
    for (const rest of [`b where ts < ${NOON}`, `m where ts < ${DAY}`, `m where ts >= ${NEXT_DAY}`])
      expect(await outcomeOf(rest), rest).toBe('accepted');
    expect(await server.sql('select sum(v) from m')).toEqual([[3]]);
    expect(await outcomeOf(`a where ts >= ${DAY} and ts < ${NEXT_DAY}`)).toBe('accepted');
  },
);
