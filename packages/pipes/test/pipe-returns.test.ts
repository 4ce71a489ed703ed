/** Columns and names that come back at the source. Each test has its own databases. */
import { expect, test, vi } from 'vitest';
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

test('an undropped supertable gives no second copy to a table that a successor has continued', async () => {
  const { here, settles, column, end } = await begin('undropped_parent');
  await here('drop table a', `insert into a using m tags (1) values (${T + 7}, 7, 0)`);
  await settles('superset');
  await here('alter table a rename to b', 'drop stable m', 'undrop stable m');
  await settles('superset');
  expect(await column('v from m order by v')).toEqual([0, 1, 2, 7]);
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

test('a new table is compared with the last tags of its predecessor', async () => {
  const { paused, settles, column, end } = await begin('retagged');
  await paused(
    'alter table a set tag site = 9',
    `insert into a values (${T + 7}, 7, 0)`,
    'drop table a',
    `insert into a using m tags (1) values (${T + 8}, 8, 0)`,
  );
  await settles('superset');
  expect(await column('v from m where site = 1')).toEqual([8]);
  expect(await column('v from m where site = 9')).toEqual([0, 1, 2, 7]);
  await end();
});

test('a column returns under another name after a new one has taken its copy', async () => {
  const { here, settles, column, end } = await begin('displaced');
  await here(`insert into a values (${T + 6}, 6, 60)`, 'alter stable m drop column w');
  await settles('equal');
  await here('alter stable m add column w int', `insert into a values (${T + 7}, 7, 70)`);
  await settles('superset');
  await here(
    'undo last as earlier',
    `insert into a (ts, v, earlier, w) values (${T + 8}, 8, 1, 80)`,
  );
  await settles('superset');
  expect(await column('earlier from a where v > 5')).toEqual([60, null, 1]);
  expect(await column('w from a where v > 6')).toEqual([70, 80]);
  await end();
});

const MERGES = [
  { clauses: '', successor: 'a' },
  { clauses: '', successor: `t_${'0'.repeat(32)}` },
  { clauses: 'with deletes', successor: 'a' },
  { clauses: 'with deletes', successor: `t_${'0'.repeat(32)}` },
].flatMap((merge) => [0, 1, 2].map((copied) => ({ ...merge, copied })));

test.each(MERGES.map((merge, at) => ({ ...merge, db: `merged${at}` })))(
  'a merged successor $successor leaves one copy $clauses, if the pipe has followed $copied steps',
  async ({ db, clauses, successor, copied }) => {
    const { here, paused, settles, column, end } = await begin(db, clauses);
    const steps = [
      'drop tables from m where site = 1',
      `insert into ${successor} using m tags (1) values (${T + 1}, 3, 0) (${T + 2}, 4, 0)`,
      'undo last',
      `insert into a values (${T + 3}, 5, 0)`,
    ];
    for (const step of steps.slice(0, copied)) await here(step, `check pipe ${db}`);
    await paused(...steps.slice(copied));
    await settles('equal');
    expect(await column('v from m order by v')).toEqual([0, 1, 3, 4, 5]);
    expect(await column('v from a')).toEqual([0, 1, 3, 4, 5]);
    await end();
  },
);

test('a row that is deleted during a merge does not reach the target with its copy', async () => {
  const { here, settles, column, end } = await begin('taken_back', 'with deletes');
  const successor = `t_${'0'.repeat(32)}`;
  await here(
    'drop tables from m where site = 1',
    `insert into ${successor} using m tags (1) values (${T + 2}, 3, 0) (${T + 3}, 4, 0)`,
  );
  const { feed } = plant.core.coordinatorOptions.mnode;
  const { sealSuccessors } = feed;
  vi.spyOn(feed, 'sealSuccessors').mockImplementationOnce(async (request) => {
    await here(`delete from ${successor} where ts = ${T + 2}`);
    return sealSuccessors(request);
  });
  await here('undo last');
  await settles('equal');
  expect(await column(`v from m where ts >= ${T} order by v`)).toEqual([1, 2, 4]);
  await end();
});

test('tables that were dropped together are copied together, and namesakes in turn', async () => {
  const { paused, settles, column, end } = await begin('batched', '', { options: 'update 1' });
  const put = (name: string, v: number): string =>
    `insert into ${name} using m tags (2) values (${T}, ${v}, 0) (${T + v}, ${v}, 0)`;
  const drop = 'drop tables from m where site = 2';
  await paused(put('b', 3), put('c', 4), drop, put('b', 5), put('c', 6), drop);
  await settles('superset');
  expect(await column('v from m where site = 2 order by v')).toEqual([3, 4, 5, 5, 6, 6]);
  const { feed } = plant.core.coordinatorOptions.mnode;
  const dropped = await feed.droppedSince({ db: 'batched', schema: undefined, time: 0 });
  const groups = await feed.droppedTables({ db: 'batched', uids: dropped.map(({ uid }) => uid!) });
  expect(groups.map(({ tables }) => tables.map(({ name }) => name).join())).toEqual(['b,c', 'b,c']);
  await end();
});

test('an undo that merges a successor while the pipe defines it leaves one copy', async () => {
  const { here, paused, settles, column, end } = await begin('overtaken');
  const { feed } = plant.core.coordinatorOptions.mnode;
  const { locateTables } = feed;
  // The pipe has found the successor, and asks what has become of the table whose copy has its name.
  const undone = new Promise((resolve) => {
    vi.spyOn(feed, 'locateTables').mockImplementationOnce(async (request) => {
      resolve(await here('undo last'));
      return locateTables(request);
    });
  });
  await paused(
    'drop tables from m where site = 1',
    `insert into a using m tags (1) values (${T + 2}, 3, 0)`,
  );
  await undone;
  await settles('equal');
  expect(await column('v from m order by v')).toEqual([0, 1, 2, 3]);
  expect(await column('v from a')).toEqual([0, 1, 2, 3]);
  await end();
});
