/** Pipes between two servers. Each test has its own databases, and compares both ends by SQL. */
import { waitForLog } from '@tdnode/testcluster';
import { AWKWARD_COLUMNS, AWKWARD_ROWS, sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, METERS, T, filler, range, rows } from './meters.ts';
import { SMALL_VGROUPS, startPair } from './pair.ts';
import { has, run, untilPipe } from './pipe-harness.ts';

const { plant, centre, token, databases, same, verdicts } = await startPair({
  settings: { ...SMALL_VGROUPS, maxFirstStreamCompDelay: 1000 },
});

describe.concurrent('a pipe', () => {
  test('copies the outcome of duplicates while update is altered', async () => {
    await databases('altered', 'update 0');
    await run(centre, 'altered', 'alter database altered update 2');
    await run(
      plant,
      'altered',
      rows('t', [0, 1]),
      'create pipe altered from database altered to centre',
    );
    await same('select * from altered.t', 2);
    await run(
      plant,
      'altered',
      rows('t', [0], () => 7),
      'alter database altered update 1',
      rows('t', [1, 2], () => 8),
    );
    await has(centre, 'select v from altered.t', [[0], [8], [8]]);
    await sql(plant, 'drop pipe altered');
  });

  test('follows a BIGINT that becomes DOUBLE', async () => {
    await databases('rain');
    await run(
      plant,
      'rain',
      'create table n (ts timestamp, v bigint)',
      `insert into n values (${T}, 0)`,
      'create pipe rain from database rain to centre',
    );
    await same('select * from rain.n', 1);
    await run(
      plant,
      'rain',
      `insert into n values (${T + 1}, 1)`,
      'alter table n modify column v double',
      `insert into n values (${T + 2}, 0.4)`,
    );
    await same('select * from rain.n', 3);
    expect(await verdicts('rain')).toMatchObject({ n: 'equal' });
    await sql(plant, 'drop pipe rain');
  });

  test('tells the extremes of integers from NULL', async () => {
    await databases('extremes');
    const insert = (ms: number): string =>
      `insert into t using s tags (-32768) values (${T + ms}, -128, 4294967295) (${T + ms + 1}, null, null)`;
    await run(
      plant,
      'extremes',
      'create table s (ts timestamp, a tinyint, b int unsigned) tags (k smallint)',
      insert(0),
      'create pipe extremes from database extremes to centre',
    );
    await same('select * from extremes.s', 2);
    await run(plant, 'extremes', insert(2));
    await has(
      centre,
      'select count(*), count(a), min(a), max(b) from extremes.s where k = -32768',
      [[4, 2, -128, 4_294_967_295]],
    );
    await sql(plant, 'drop pipe extremes');
  });

  test.each(['ms', 'us', 'ns'])('copies every type exactly, stored and new, in %s', async (db) => {
    await databases(db, `precision '${db}' keep 36500`);
    const tags =
      'tb binary(9), tn nchar(9), ti bigint, tu bigint unsigned, tf float, tt timestamp, `T o` bool, tv varbinary(4)';
    const values = String.raw`'it\'s', '北京', -9223372036854775807, 18446744073709551614, 0.1, '2021-01-01T00:00:00.123456789Z', true, '\xff00'`;
    const fill = (n: number) =>
      run(
        plant,
        db,
        `insert into \`T ${n}\` using s tags (${values}) values ${AWKWARD_ROWS}`,
        `insert into empty${n} using s (ti) tags (1) (ts) values ('1965-01-01T00:00:00Z') (0)`,
        String.raw`insert into j${n} using j tags ('{"a":1,"b":"é"}') values (now, '\x00ff')`,
        `create table plain${n} (${AWKWARD_COLUMNS})`,
        `insert into plain${n} values ${AWKWARD_ROWS}`,
      );
    await run(
      plant,
      db,
      `create table s (${AWKWARD_COLUMNS}) tags (${tags})`,
      'create table j (ts timestamp, v varbinary(4)) tags (t json)',
    );
    await fill(1);
    await sql(plant, `create pipe ${db} from database ${db} to centre`);
    await untilPipe(plant, db, { status: 'running' });
    await fill(2);
    await same(`select tbname, * from ${db}.s`, 56);
    await same(`select tbname, * from ${db}.j`, 2);
    for (const n of [1, 2]) await same(`select * from ${db}.plain${n}`, 26);
    expect(await verdicts(db)).toEqual({
      j: 'equal',
      m: 'equal',
      plain1: 'equal',
      plain2: 'equal',
      s: 'equal',
    });
  });

  test.each([
    [0, 'with deletes'],
    [1, 'with deletes'],
    [2, ''],
  ])('copies corrections in order, with update %d %s', async (update, deletes) => {
    const db = `correct${update}`;
    await databases(db, `update ${update}`);
    await run(
      plant,
      db,
      rows('a', [1, 2, 3, 5]),
      `create pipe ${db} from stable m to centre ${deletes}`,
    );
    await same(`select * from ${db}.m`, 4);
    await run(centre, db, rows('a', [4]));
    await run(
      plant,
      db,
      `pause pipe ${db}`,
      'update m set v = v + 10 where v < 4',
      'update m set v = nullif(v + 10, 21) where v > 10',
      'delete from m where v > 0',
      rows('a', [2], () => 7),
      `resume pipe ${db}`,
    );
    const left = deletes === '' ? [null, 7, 23, 4, 5] : [null, 7, 4];
    await has(
      centre,
      `select v from ${db}.a`,
      left.map((v) => [v]),
    );
    await waitForLog(plant, /user root at \S+: update m set v = v \+ 10/);
    if (deletes !== '') await waitForLog(centre, new RegExp(`pipe ${db}: erase 3 rows of ${db}.m`));
  });

  test.each([0, 1, 2])('follows an undo, with update %d', async (update) => {
    const db = `undo${update}`;
    const undoLast = async () => {
      const ids = (await sql(plant, 'show dropped'))
        .filter((row) => String(row).includes(db))
        .map((row) => Number(row.at(-4)));
      await run(plant, db, `undo ${Math.max(...ids)}`);
    };
    await databases(db, `update ${update}`);
    await run(
      plant,
      db,
      rows('a', [1, 2, 3]),
      `create pipe ${db} from stable m to centre with deletes`,
    );
    const before = [1, 2, 3].map((v) => [v, null]);
    for (const [change, after] of [
      ['delete from m where v = 2', [before[0], before[2]]],
      ['delete from m where ts < now', []],
      ["update m set v = v + 10, note = 'x' where v > 2", [before[0], before[1], [13, 'x']]],
    ]) {
      await has(centre, `select v, note from ${db}.a`, before);
      await run(plant, db, change);
      await has(centre, `select v, note from ${db}.a`, after);
      await undoLast();
    }
    await run(plant, db, 'alter table m drop column v');
    await undoLast();
    await run(plant, db, rows('a', [4]));
    await has(centre, `select v, note from ${db}.a`, [...before, [4, null]]);
    expect(await verdicts(db)).toEqual({ m: 'equal' });
  });

  test.each([0, 1, 2])('follows rows, tags, schemas and splits with update %d', async (update) => {
    const db = `follow${update}`;
    await databases(db, `update ${update}`);
    await run(
      plant,
      db,
      ...range(9).map((i) => rows(`d${i}`, [5, 6])),
      `create pipe ${db} from stable m to centre`,
    );
    await same(`select tbname, * from ${db}.m`, 18);
    await sql(plant, `pause pipe ${db}`);
    await run(plant, db, ...range(9).map((i) => rows(`d${i}`, [1, 6, 7], () => 70)));
    for (const server of [plant, centre])
      await sql(server, `split vgroup ${Number((await sql(server, `show ${db}.vgroups`))[0][0])}`);
    await run(
      plant,
      db,
      'alter table m add column w double',
      'alter table m modify column note binary(20)',
      ...range(9).map(
        (i) =>
          `insert into d${i} (ts, w, note) values (${T + 7000}, 0.5, 'a longer note') (${T}, 1, 'another one')`,
      ),
      'alter table m add tag line nchar(8)',
      "alter table d1 set tag line = 'é'",
      'alter table d2 set tag site = null',
      'alter table m change tag site place',
      'create table other (ts timestamp, v int)',
      'insert into other values (now, 1)',
      `resume pipe ${db}`,
    );
    await same(`select tbname, ts, v, w, note, line, place from ${db}.m`, 45);
    expect(await verdicts(db)).toEqual({ m: 'equal' });
    expect(await sql(centre, `show ${db}.tables`)).toHaveLength(9);
    await untilPipe(plant, db, { status: 'running', last_error: '', lag_ms: 0 });
  });

  test('copies deletes and drops only on request, and expiry never', async () => {
    await databases('del', 'days 1');
    await sql(centre, 'create database archive');
    const old = [(-20 * DAY) / 1000];
    await run(
      plant,
      'del',
      ...['a', 'b', 'cc', 'd', 'e'].map((name) => rows(name, range(4))),
      rows('old', old),
    );
    await run(plant, 'del', `create table gone ${METERS}`, 'create table g1 using gone tags (1)');
    await run(
      plant,
      'del',
      'create pipe del from database del to centre with deletes',
      'create pipe archive from stable m to centre.archive',
    );
    for (const db of ['del', 'archive']) await has(centre, `select count(*) from ${db}.m`, [[21]]);
    await run(centre, 'del', rows('own', [0]));
    await sql(plant, 'pause pipe del');
    await run(
      plant,
      'del',
      `delete from m where ts = ${T}`,
      `delete from a where ts > ${T + 1000}`,
      rows('a', [3], () => 33),
      'delete from m where site = 2',
      'drop table b',
      rows('b', [9]),
      'drop table d',
      'drop table e',
      'undrop table e as f',
      'drop stable gone',
      'alter stable m keep 10',
    );
    await has(plant, 'select count(*) from del.old', []);
    await run(plant, 'del', 'alter stable m keep 100', 'resume pipe del');
    expect(await verdicts('del')).toEqual({ m: 'superset own: only the target has this table' });
    await untilPipe(plant, 'del', { status: 'running' });
    await same("select tbname, * from del.m where tbname not in ('own', 'old')", 6);
    expect(await sql(centre, 'select count(*) from del.m')).toEqual([[8]]);
    expect(await sql(centre, 'show del.stables')).toHaveLength(1);
    await has(centre, 'select count(*) from archive.m', [[22]]);
  });

  test('does not copy the deleted rows of a table that is undropped under another name', async () => {
    await databases('undo', 'update 1');
    await run(
      plant,
      'undo',
      'create table n (ts timestamp, v int)',
      'create pipe undo from database undo to centre with deletes',
    );
    await untilPipe(plant, 'undo', { status: 'running' });
    await sql(plant, 'pause pipe undo');
    await untilPipe(plant, 'undo', { status: 'paused' });
    await run(
      plant,
      'undo',
      rows('a', range(3)),
      `insert into n values (${T}, 0) (${T + 1}, 1)`,
      ...['a', 'n'].map((name) => `delete from ${name} where ts = ${T}`),
      `delete from m where ts = ${T + 1000}`,
      ...filler(24), // more than the pipe reads at once
      ...['a', 'n', 'm'].flatMap((name) => [
        `drop table ${name}`,
        `undrop table ${name} as ${name}2`,
      ]),
      'resume pipe undo',
    );
    expect(await verdicts('undo')).toEqual({ filler: 'equal', m2: 'equal', n2: 'equal' });
    await same('select tbname, * from undo.m2', 1);
  });

  test("has its deletes and drops in the target's audit log", async () => {
    await databases('seen');
    await run(
      plant,
      'seen',
      rows('a', range(3)),
      rows('b', [0]),
      'create pipe seen from database seen to centre with deletes',
    );
    await same('select tbname, * from seen.m', 4);
    for (const [statement, line] of [
      [`delete from a where ts > ${T}`, `delete from seen.a where _c0 >= ${T + 1}`],
      ['drop table b', 'drop table seen.b'],
      ['drop stable m', 'drop stable seen.m'],
    ]) {
      await run(plant, 'seen', statement);
      await waitForLog(centre, `user plant at 127.0.0.1: pipe seen: ${line}`);
    }
  });

  test('follows widened columns, and fills those that are wider at the target', async () => {
    await databases('grown');
    await sql(centre, 'create table grown.n (ts timestamp, i bigint, f double)');
    await run(
      plant,
      'grown',
      'create table n (ts timestamp, i int, f float)',
      `insert into n values (${T}, -1, 0.1) (${T + 1}, null, null)`,
      rows('a', [0]),
      'create pipe grown from database grown to centre',
    );
    await same('select * from grown.m', 1);
    await run(
      plant,
      'grown',
      rows('a', [1]),
      'alter table m modify column v bigint',
      rows('a', [2], () => 2 ** 40),
      `insert into n values (${T + 2}, 7, 0.3)`,
    );
    await same('select * from grown.m', 3);
    await same('select ts, i, f * 1 from grown.n', 3);
    expect(await verdicts('grown')).toEqual({ m: 'equal', n: 'equal' });
  });
});

test('a pipe copies neither the states of a rollup nor their removal', async () => {
  await databases('rolled');
  await run(
    plant,
    'rolled',
    rows('a', range(3)),
    'create pipe rolled from database rolled to centre with deletes',
  );
  await same('select ts, v from rolled.m', 3);
  await run(plant, 'rolled', 'create tsma h on m function(sum(v)) interval(1s)');
  await has(plant, 'select count(*) from rolled.`$tsma$h`', [[3]]);
  await run(plant, 'rolled', rows('a', [3]));
  await same('select ts, v from rolled.m', 4);
  expect(Object.keys(await verdicts('rolled'))).toEqual(['m']);
  await run(plant, 'rolled', 'drop tsma h', 'purge tsma h', rows('a', [4]));
  await same('select ts, v from rolled.m', 5);
  expect(JSON.stringify(await untilPipe(plant, 'rolled'))).not.toContain('tsma');
  await run(plant, 'rolled', 'drop pipe rolled');
});

test('a running pipe has defined the supertables without tables, and follows their renames', async () => {
  for (const server of [plant, centre]) {
    await sql(server, 'create database childless');
    await run(server, 'childless', `create table m ${METERS}`);
  }
  await sql(plant, 'create pipe childless from database childless to centre');
  await untilPipe(plant, 'childless', { status: 'running' });
  await sql(plant, 'alter table childless.m rename column v to volts');
  await until(async () => {
    const names = (await sql(centre, 'describe childless.m')).map(([name]) => name);
    expect(names).toEqual(['ts', 'volts', 'note', 'site']);
  });
  await sql(plant, 'drop pipe childless');
});

test('no token is logged', async () => {
  await plant.stop();
  expect(plant.log.text).not.toContain(token.slice(0, -4));
});
