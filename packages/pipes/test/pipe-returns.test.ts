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

test.each([
  { db: 'same_tags', site: 1, rows: [0, 1, 2, 3] },
  { db: 'other_tags', site: 2, rows: [3] },
  { db: 'renamed_copy', site: 2, rows: [3], atCentre: 'alter table a rename to mine' },
])('a new table of an old name has the rows $rows: $db', async ({ db, site, rows, atCentre }) => {
  const { here, there, settles, column, end } = await begin(db);
  if (atCentre !== undefined) await there(atCentre);
  await here('drop table a', `insert into a using m tags (${site}) values (${T + 2}, 3, 0)`);
  await settles('superset');
  expect(await column('v from a')).toEqual(rows);
  expect(await column('site from m order by v')).toEqual([1, 1, 1, site]);
  await end();
});

test('tables of one name that are sent together keep their own tags', async () => {
  const { paused, settles, column, end } = await begin('together');
  const insert = (site: number): string =>
    `insert into b using m tags (${site}) values (${T + site}, ${site}, 0)`;
  await paused(insert(3), 'drop table b', insert(4));
  await settles('superset');
  expect(await column('v from b')).toEqual([4]);
  expect(await column('site from m order by v')).toEqual([1, 1, 1, 3, 4]);
  await end();
});

test("an undropped table lacks the rows that its supertable's delete took meanwhile", async () => {
  const { here, settles, column, end } = await begin('deleted_meanwhile', 'with deletes');
  await here(`insert into b using m tags (2) values (${T}, 3, 0)`, 'drop table a');
  await settles('equal');
  await here(`delete from m where ts = ${T}`);
  await settles('equal');
  await here('undrop table a');
  await settles('equal');
  expect(await column('v from m')).toEqual([0, 2]);
  await end();
});
