/** An outage that outlasts the feed, and perhaps the rows that it held back. */
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { DAY, T, filler } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';
import { beginOn } from './small-pipe.ts';

/** The database keeps its rows for 30 days, and `m` for 20. */
async function afterOutage(days: number) {
  const { plant, centre, clock } = await startPair({ walSegmentBytes: 1 << 18 });
  const pipe = await beginOn(plant, centre)('d', '', { options: 'wal_retention_size 1' });
  await pipe.here('alter stable m keep 20', 'pause pipe d');
  await untilPipe(plant, 'd', { status: 'paused' });
  await pipe.here(`insert into a values (${T + 2}, 3, 30)`);
  const segments = () => plant.fs.list('/data/vnode/vnode2/wal');
  const unsent = segments();
  await pipe.here(...filler(3), 'flush database d');
  await until(() => expect(segments().filter((name) => unsent.includes(name))).toEqual([]));
  const now = clock.now.bind(clock);
  clock.now = () => now() + days * DAY;
  await pipe.here('resume pipe d');
  return pipe;
}

test('within keep, the missing rows are sent and no loss is reported', async () => {
  const { settles, column } = await afterOutage(15);
  expect((await settles('equal,equal')).last_error).toContain('all tables are compared');
  expect(await column('v from a')).toEqual([0, 1, 2, 3]);
});

test('beyond the shortest keep, a loss is reported until a repair, and the copies stay', async () => {
  const { degraded, repair, column } = await afterOutage(21);
  await degraded('the outage has outlasted keep 20');
  await repair('', 'equal,equal');
  expect(await column(`v from a where ts < ${T + 2}`)).toEqual([0, 1, 2]);
});
