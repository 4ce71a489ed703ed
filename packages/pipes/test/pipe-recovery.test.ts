/** Mistakes and recoveries at either end of a pipe. Each test has its own databases. */
import { copyFiles, startCluster, type LocalDnode } from '@tdnode/testcluster';
import { objectsOf, refusal, sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, T } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';

const OLD = T - 300 * DAY;
const METERS = 'create table m (ts timestamp, v int, w int) tags (site int)';
const NORTH = "tag plant 'n'";

const { plant, centre, clock, token, cable } = await startPair({
  settings: { pipeCheckInterval: 0 },
});

/** Runs statements in a database, and returns the rows of the last. */
const sessionOf =
  (server: LocalDnode, db: string) =>
  async (...statements: string[]) => {
    let result;
    for (const text of statements) {
      result = await server.sql(text, `/rest/sql/${db}?dialect=3`);
      expect(result, text.slice(0, 200)).not.toHaveProperty('desc');
    }
    return result.data;
  };

/** A pipe named as its database. The table `a` has two rows, and an older one that only the centre keeps. */
async function begin(
  db: string,
  clauses = '',
  { options = '', to = 'centre', source = plant } = {},
) {
  const [here, there] = [sessionOf(source, db), sessionOf(centre, db)];
  const create = `create pipe ${db} from database ${db} to ${to} ${clauses}`;
  /** The verdicts of a check or repair, and then the pipe's status. */
  const settles = async (verdicts: string, status = 'running', statement = `check pipe ${db}`) => {
    const rows = await objectsOf(source, statement);
    expect(rows.map((row) => row.status).join(), JSON.stringify(rows)).toBe(verdicts);
    return untilPipe(source, db, { status });
  };
  await sql(centre, `create database ${db}`);
  await sql(source, `create database ${db} keep 30 ${options}`);
  await here(
    METERS,
    `insert into a using m tags (1) values (${T}, 1, 10) (${T + 1}, 2, 20)`,
    create,
  );
  await settles('equal');
  await there(`insert into ${clauses.includes(NORTH) ? 'n_a' : 'a'} values (${OLD}, 0, 5)`);
  return {
    here,
    there,
    create,
    settles,
    repair: (clause = '', verdicts = 'equal') =>
      settles(verdicts, 'running', `repair pipe ${db} ${clause}`),
    paused: (...statements: string[]) =>
      here(`pause pipe ${db}`, ...statements, `resume pipe ${db}`),
    degraded: (text: string) =>
      untilPipe(source, db, { status: 'degraded', detail: expect.stringContaining(text) }),
    column: async (text: string) => (await there(`select ${text}`)).flat(),
    end: () => here(`drop pipe ${db}`),
  };
}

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
