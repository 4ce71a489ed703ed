/** Columns and names that come back at the source. Each test has its own databases. */
import { expect, test } from 'vitest';
import { T } from './meters.ts';
import { startPair } from './pair.ts';
import { beginOn } from './small-pipe.ts';

const { plant, centre } = await startPair({ settings: { pipeCheckInterval: 0 } });
const begin = beginOn(plant, centre);

test.each([
  ['column', 'w'],
  ['tag', 'line'],
])('an undone %s reaches what was sent while it was dropped', async (kind, name) => {
  const { here, paused, settles, column, end } = await begin(`undone_${kind}`);
  await here('alter stable m add tag line int');
  await paused(
    `insert into b using m tags (2, 30) values (${T}, 3, 30)`,
    `alter stable m drop ${kind} ${name}`,
  );
  await settles('equal');
  await here('undo last');
  await settles('equal');
  expect(await column(`${name} from b`)).toEqual([30]);
  await end();
});
