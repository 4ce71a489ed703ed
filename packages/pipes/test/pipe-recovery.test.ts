/** Mistakes and recoveries at either end of a pipe. Each test has its own databases. */
import { sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, T } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';
import { METERS, NORTH, beginOn, sessionOf } from './small-pipe.ts';

const { plant, centre, cable } = await startPair({
  settings: { pipeCheckInterval: 0 },
});
const begin = beginOn(plant, centre);

describe.concurrent('a pipe', () => {
  test('follows renames and swaps, and leaves the names that the centre has chosen', async () => {
    const { here, there, paused, settles, column, end } = await begin('renamed', NORTH);
    await here(`insert into b using m tags (2) values (${T}, 3, 30)`);
    await settles('equal');
    await paused(
      `insert into a values (${T + 2}, 4, 40)`,
      ...['a rename to x', 'b rename to a', 'x rename to b'].map((one) => `alter table ${one}`),
      ...['column v x', 'column w v', 'column x w', 'tag site place', 'to g'].map(
        (one) => `alter stable m rename ${one}`,
      ),
    );
    await settles('equal');
    expect(await column("w from g where tbname = 'n_b' and place = 1")).toEqual([0, 1, 2, 4]);
    await there('alter table n_a rename to mine', 'alter stable g rename column v volts');
    await here('alter table a rename to c', `insert into c (ts, v) values (${T + 1}, 31)`);
    await settles('equal');
    expect(await column('volts from mine')).toEqual([30, 31]);
    await end();
  });

  test('renames a column of several plants once all have, and keeps their tables apart', async () => {
    const { here, settles, column, end } = await begin('several', NORTH);
    const other = sessionOf(plant, 'several2');
    await sql(plant, 'create database several2');
    await other(
      METERS,
      `insert into a using m tags (1) values (${T}, 0, 100)`,
      "create pipe several2 from database several2 to centre.several tag plant 'n_e'",
      'check pipe several2',
    );
    await here('alter stable m rename column w watts', `insert into a values (${T + 2}, 0, 1000)`);
    await settles('equal');
    expect(await column('sum(w) from m')).toEqual([1135]);
    await other(
      'alter stable m rename column w watts',
      'check pipe several2',
      'drop pipe several2',
    );
    await here(`insert into e_a using m tags (1) values (${T + 1}, 0, 1)`);
    const { detail } = await settles('differs', 'degraded');
    expect(detail).toContain("n_e_a belongs to its inflow with the prefix 'n_e_'");
    expect(await column('sum(watts) from m')).toEqual([1135]);
    await end();
  });

  test.each([0, 1, 2])(
    'writes only changed rows and its own columns, with update %d',
    async (update) => {
      const db = `columns${update}`;
      const { here, there, create, settles, column, end } = await begin(db, '', {
        options: `update ${update}`,
      });
      await there('alter stable m add column note int', 'update m set note = 9 where v >= 0');
      await here(
        `insert into a (ts, v) values (${T + 1}, 3)`,
        `delete from a where ts = ${T}`,
        `insert into a values (${T}, 7, 70)`,
      );
      await settles('equal');
      const expected = [
        [2, 20],
        [3, null],
        [3, 20],
      ][update];
      expect(await column(`v, w, note from a where ts >= ${T}`)).toEqual([
        7,
        70,
        9,
        ...expected,
        9,
      ]);
      await end();
      await here(
        'alter stable m drop column w',
        'alter stable m add column w int',
        'update a set v = 8 where v = 7',
        create,
      );
      await settles('superset');
      await untilPipe(plant, db, { rows: 1 });
      expect(await column(`v, w, note from a where ts = ${T}`)).toEqual([8, 70, 9]);
      await end();
    },
  );

  test.each([
    ['reused', 1, '', 'running'],
    ['reused_deletes', 0, 'with deletes', 'degraded'],
  ])(
    'keeps and reports the earlier values of what was added again: %s',
    async (db, update, clause, status) => {
      const { here, paused, settles, repair, column, end } = await begin(db, clause, {
        options: `update ${update}`,
      });
      await here('alter stable m add tag g int', 'alter table a set tag g = 7');
      await settles('equal');
      await here('alter stable m drop tag g', 'alter stable m add tag g int');
      await settles('superset', status);
      await paused('alter stable m drop column w', 'alter stable m add column w int');
      await here('alter table a set tag g = 8', `insert into a values (${T + 2}, 3, 30)`);
      await settles('superset', status);
      await here(
        'update a set v = v + 10 where v > 0',
        'update a set w = null where w = 30',
        `insert into a (ts, v) values (${T}, 11)`,
      );
      await settles('superset', status);
      expect(await column('v, w from a')).toEqual([0, 5, 11, 10, 12, 20, 13, null]);
      await repair('with deletes');
      expect(await column('w from a')).toEqual([5, null, null, null]);
      await end();
    },
  );

  test('stops a table that the centre has dropped, and counts it as lag', async () => {
    const { here, there, settles, degraded, column, end } = await begin('mistake');
    await there('alter table a rename to mine', 'backup database mistake');
    for (const [i, undo] of ['undrop stable m', 'restore stable mistake.m'].entries()) {
      await there('drop stable m');
      await here(`insert into a values (${T + 2 + i}, ${3 + i}, 0)`);
      await degraded('its copy m was dropped at the target');
      await until(async () => (await untilPipe(plant, 'mistake')).lag_ms > 4000);
      await there(undo);
      await untilPipe(plant, 'mistake', { status: 'running', lag_ms: 0 });
    }
    await settles('equal');
    expect(await column('v from m')).toEqual([0, 1, 2, 3, 4]);
    await end();
  });

  test('sends the rows of dropped tables, and reports those of purged ones', async () => {
    const { paused, settles, degraded, repair, column, end } = await begin('batches');
    const batch = (v: number) => `insert into b using m tags (2) values (${T + v}, ${v}, 0)`;
    await paused(
      batch(3),
      'drop table b',
      batch(4),
      'drop table b',
      batch(5),
      'create table k (ts timestamp, v int) tags (t int)',
      `insert into k1 using k tags (8) values (${T}, 9)`,
      'drop stable k',
    );
    await settles('superset,superset');
    expect(await column('v from b')).toEqual([3, 4, 5]);
    expect(await column('t, v from k')).toEqual([8, 9]);
    await paused('alter table a rename to z', 'drop table z');
    await settles('superset,superset');
    expect(await column('v from z')).toEqual([0, 1, 2]);
    await paused(batch(6), 'drop table b', 'purge table b');
    await degraded('was purged before all its rows were sent');
    await repair('', 'superset,superset');
    await end();
  });

  test('reports a purge that it has not read in the feed', async () => {
    const { here, there, degraded, repair, end } = await begin('unread');
    await here('pause pipe unread', `insert into b using m tags (2) values (${T}, 3, 0)`);
    await here('drop table b', 'purge table b');
    // As after a gap, the pipe then skips the feed.
    await there('drop database unread', 'create database unread');
    await here('resume pipe unread');
    await degraded('m: a table was purged');
    await repair();
    await end();
  });

  test('sends rejected rows again', async () => {
    const { here, there, degraded, column, end } = await begin('ahead', '', {
      options: 'future 60',
    });
    await here(`insert into a values (${T + 30 * DAY}, 3, 0)`);
    await degraded('the target rejects rows');
    await there('alter database ahead future 60');
    await untilPipe(plant, 'ahead', { status: 'running', rejected: 1 });
    expect(await column('v from a')).toEqual([0, 1, 2, 3]);
    await end();
  });

  test('leaves alone what a continuous query or another source writes', async () => {
    const { here, there, degraded, column, end } = await begin('rival', 'with deletes');
    await there('create table sums as select count(*) as n from m interval(1h)');
    await here('create table sums (ts timestamp, n bigint)');
    await degraded('a continuous query of the target writes its sums');
    await here('drop table sums');
    await sql(plant, 'create database rival2');
    await sessionOf(plant, 'rival2')(
      METERS,
      `insert into a using m tags (1) values (${T}, -1, 0) (${T + 2}, 3, 0)`,
      'create pipe rival2 from database rival2 to centre.rival',
      'check pipe rival2',
    );
    await untilPipe(plant, 'rival2', {
      detail: expect.stringContaining('another source without a prefix'),
    });
    await here('drop table a', 'check pipe rival', 'drop pipe rival2');
    expect(await column('v from a')).toEqual([0, 1, 2, 3]);
    expect(await there('show tables')).toHaveLength(2);
    await end();
  });

  test('gets its deletes through a link that keeps breaking', async () => {
    const { paused, column, end } = await begin('weak', 'with deletes', { to: 'weak' });
    cable.requestLimit = 30;
    await paused(...Array.from({ length: 31 }, (_, i) => `delete from a where ts = ${T + 31 - i}`));
    await until(async () => expect(await column('v from a')).toEqual([0, 1]));
    await end();
  });
});
