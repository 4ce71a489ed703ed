/** Undrops and restores at either end of a pipe. Each test has its own databases. */
import { copyFiles, startCluster } from '@tdnode/testcluster';
import { refusal, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { T } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';
import { NORTH, beginOn } from './small-pipe.ts';

const { plant, centre, clock, token } = await startPair({
  settings: { pipeCheckInterval: 0 },
});
const begin = beginOn(plant, centre);

describe.concurrent('a pipe', () => {
  test.each([
    ['undone', ''],
    ['undone_tag', NORTH],
  ])('keeps the history when a drop is undone, early or late: %s', async (db, tag) => {
    const { here, there, paused, settles, column, end } = await begin(db, `${tag} with deletes`);
    await paused('drop stable m', 'undrop stable m');
    await settles('equal');
    await here(`backup database ${db}`);
    for (const [drop, undo] of [
      ['drop table a', 'undrop table a'],
      ['drop stable m', 'undrop stable m'],
      ['drop stable m', `restore stable ${db}.m`],
      ['drop table a', 'undrop table a as b'],
    ]) {
      await here(drop);
      await until(async () => (await there('show tables')).length === 0);
      await here(undo);
      await settles('equal');
      expect(await column('v from m'), undo).toEqual([0, 1, 2]);
    }
    await end();
  });

  test('of a restored plant stops the tables whose renames it has forgotten', async () => {
    const { here, paused, settles, degraded, repair, column, end } = await begin('forgot', NORTH);
    const swap = ['a rename to x', 'b rename to a', 'x rename to b'].map(
      (one) => `alter table ${one}`,
    );
    const restore = () =>
      here('drop database forgot', 'restore database forgot', 'resume pipe forgot');
    const rows = () => column('tbname, sum(v) from m group by tbname order by 1');
    await here(`insert into b using m tags (1) values (${T + 2}, 40, 0)`);
    await settles('equal');
    await paused(...swap);
    await settles('equal');
    await here('backup database forgot', 'alter table a rename to c');
    await settles('equal');
    await restore();
    await degraded(
      'a is stopped: the source has gone back in time, and a table of this name was renamed to c',
    );
    await here('alter table a rename to c', `insert into c values (${T + 3}, 500, 0)`);
    await untilPipe(plant, 'forgot', { status: 'running' });
    await settles('equal');
    expect(await rows()).toEqual(['n_b', 3, 'n_c', 540]);

    await here('alter table c rename to a', 'check pipe forgot', 'backup database forgot');
    await paused(...swap);
    await settles('equal');
    await restore();
    await degraded('the source has gone back in time');
    await paused(...swap);
    await degraded('the source has gone back in time');
    await repair();
    expect(await rows()).toEqual(['n_a', 3, 'n_b', 540]);
    await end();
  });

  test.each([
    ['forward', '', 'superset', [1, 2, 3], 1],
    ['mirrored', 'with deletes', 'equal', [1, 2], 1],
    ['fetched', 'from target', 'equal', [-1, 2, 3], 2],
  ])(
    'of a restored plant overwrites nothing until it is repaired: %s',
    async (db, clause, verdict, values, site) => {
      const { here, settles, degraded, repair, column, end } = await begin(db, NORTH);
      await here(
        `backup database ${db}`,
        'update a set v = -1 where v = 1',
        'alter table a set tag site = 2',
        `insert into b using m tags (3) values (${T + 2}, 3, 30)`,
      );
      await settles('equal');
      await here(`drop database ${db}`, `restore database ${db}`);
      expect(await refusal(plant, `repair pipe ${db}`)).toContain('is paused');
      await here(`resume pipe ${db}`);
      await degraded('the source was restored');
      expect(await column('v from m where site = 2')).toEqual([0, -1, 2]);
      await repair(clause, verdict);
      expect(await column('v from m order by ts')).toEqual([0, ...values]);
      expect(await column('distinct site from n_a')).toEqual([site]);
      await end();
    },
  );

  test('refills a lost plant with its own tables and columns', async () => {
    const { here, there, create, settles, repair, end } = await begin(
      'refilled',
      `${NORTH} with deletes`,
    );
    const texts = Array.from({ length: 60 }, (_, i) => `'${String(i).repeat(8000)}'`);
    await here(
      'create table notes (ts timestamp, t binary(16000))',
      'create table unused (ts timestamp, v int) tags (t int)',
      ...[0, 100, 200].map(
        (at) =>
          `insert into notes values ${texts.map((text, i) => `(${T + at + i}, ${text})`).join('')}`,
      ),
    );
    await settles('equal,equal,equal');
    await there(
      'alter stable m add column own int',
      `insert into s_a using m tags (1, 's') (ts) values (${T})`,
    );
    const contents = async () => [
      await here('select tbname, * from m'),
      await here('select * from notes'),
    ];
    const before = await contents();
    await here('drop database refilled', 'create database refilled keep 30', create);
    await settles('superset,superset', 'degraded');
    await repair('from target', 'equal,equal,equal');
    expect(await contents()).toEqual(before);
    await end();
  });

  test('of a restored plant stops a supertable until its columns have their later names', async () => {
    const { here, settles, degraded, column, end } = await begin('forgot_column');
    const rename = 'alter stable m rename column w x';
    await here('backup database forgot_column', rename);
    await settles('equal');
    await here('drop database forgot_column', 'restore database forgot_column');
    await here(`insert into a values (${T + 2}, 3, 30)`, 'resume pipe forgot_column');
    await degraded('its column w was renamed to x');
    await here(rename);
    await until(async () => expect(await column('x from m')).toEqual([5, 10, 20, 30]));
    await settles('equal');
    await end();
  });

  test('brings a restored copy up to date without waiting for a write', async () => {
    const { here, there, settles, column, end } = await begin('stale', NORTH);
    await there('backup database stale');
    await here('alter stable m rename column w x', 'alter stable m add column w int');
    await here(`insert into a values (${T + 2}, 3, 30, 7)`, 'alter table a rename to b');
    await settles('equal');
    await there('drop stable m', 'restore stable stale.m');
    await until(async () => expect(await column('v from m')).toEqual([0, 1, 2, 3]));
    await settles('equal');
    expect(await column('sum(x), sum(w) from n_b')).toEqual([65, 7]);
    await end();
  });
});

test('an older data folder repeats no delete and confuses no table, and the background check finds changes', async () => {
  const settings = { pipeTarget: `centre ${centre.rest} token=${token}`, pipeCheckInterval: 1 };
  const cluster = await startCluster({ settings, clock });
  const source = cluster.first;
  const { here, there, settles, degraded, repair, column } = await begin('older', 'with deletes', {
    source,
  });
  const start = async () => {
    await source.start();
    await cluster.untilReady(source);
  };
  await here('pause pipe older', `delete from a where ts > ${T}`);
  await source.stop();
  const older = copyFiles(source.fs);
  await start();
  await here(
    'resume pipe older',
    `insert into a values (${T + 2}, 3, 0) x using m tags (2) values (${T}, 4, 0)`,
  );
  await settles('equal');
  await source.stop();
  source.fs = older;
  await start();
  await here(`insert into y using m tags (3) values (${T}, 5, 0)`, 'resume pipe older');
  await degraded('the source was restored');
  expect(await column('tbname, v from m order by v')).toEqual([
    'a',
    0,
    'a',
    1,
    'a',
    3,
    'x',
    4,
    'y',
    5,
  ]);
  await repair('from target');
  await there('update y set v = 6 where v = 5');
  await degraded('y: rows have other values');
  await there('update y set v = 5 where v = 6');
  await untilPipe(source, 'older', { status: 'running' });
});
