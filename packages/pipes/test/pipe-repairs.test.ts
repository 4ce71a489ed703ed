/** What repairs and copied deletes must leave alone. Each test has its own databases. */
import { refusal } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, T } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';
import { beginOn } from './small-pipe.ts';

const { plant, centre } = await startPair({ settings: { pipeCheckInterval: 0 } });
const begin = beginOn(plant, centre);

describe.concurrent('a repair', () => {
  test("with deletes spares what is older than the supertable's keep, in copies and in dropped tables", async () => {
    const { here, there, settles, repair, column, end } = await begin('shorter');
    const old = T - 20 * DAY;
    await here(
      `insert into a values (${old}, 3, 0) b using m tags (2) values (${old}, 4, 0)`,
      `insert into c using m tags (3) values (${T}, 5, 0)`,
    );
    await settles('equal');
    await here('drop table b, c', `delete from a where ts <= ${T}`, 'alter stable m keep 10');
    await there(`insert into own using m tags (4) values (${T}, 6, 0)`);
    await repair('', 'superset');
    expect(await column('v from m order by v')).toEqual([0, 1, 2, 3, 4, 5, 6]);
    await repair('with deletes', 'superset');
    expect(await column('v from m order by v')).toEqual([0, 2, 3, 4, 6]);
    await end();
  });

  test('of a pipe from one supertable, like its deletes and drops, spares all others', async () => {
    const { here, there, repair, settles, column, end } = await begin('narrow');
    await here(
      'create table k (ts timestamp, v int) tags (t int)',
      `insert into k1 using k tags (1) values (${T}, 7) k2 using k tags (2) values (${T}, 8)`,
    );
    await settles('equal,equal');
    await end();
    await here('create pipe narrow from stable m to centre with deletes');
    await settles('equal');
    await here('delete from k1 where ts > 0', 'drop table k2');
    await there(`insert into a values (${T + 2}, 3, 0)`);
    await repair('with deletes');
    expect([await column('v from a'), await column('v from k order by v')]).toEqual([
      [0, 1, 2],
      [7, 8],
    ]);
    await end();
  });

  test('with deletes is refused in a circle', async () => {
    const { here, there, column, end } = await begin('circle');
    await here('alter database circle keep 3650');
    await there('create pipe back from database circle to plant', 'check pipe back');
    await there('pause pipe back');
    await untilPipe(centre, 'back', { status: 'paused' });
    await there(`insert into a values (${T + 2}, 3, 0)`);
    expect(await refusal(plant, 'repair pipe circle with deletes')).toContain('copies the same');
    expect(await column('v from a')).toEqual([0, 1, 2, 3]);
    await there('drop pipe back');
    await end();
  });

  test('from target sends the rows that only the source has, and deletes at neither end', async () => {
    const { here, there, repair, column, end } = await begin('joined');
    await there(`delete from a where ts = ${T}`, `insert into a values (${T + 2}, 3, 0)`);
    await repair('from target');
    expect((await here('select v from a')).flat()).toEqual([1, 2, 3]);
    expect(await column('v from a')).toEqual([0, 1, 2, 3]);
    await end();
  });
});

test('a copied delete covers rows that only the target has, but no earlier delete is copied', async () => {
  const { here, settles, create, column, end } = await begin('earlier');
  await end();
  await here(`delete from a where ts = ${T + 1}`, `${create} with deletes`);
  await settles('superset', 'degraded');
  await here(`delete from m where ts < ${T}`);
  await settles('superset', 'degraded');
  expect(await column('v from a')).toEqual([1, 2]);
  await end();
});
