/** Pipes between two servers. Each test has its own databases, and compares both ends by SQL. */
import { waitForLog } from '@tdnode/testcluster';
import { AWKWARD_COLUMNS, AWKWARD_ROWS, objectsOf, refusal, sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, METERS, T, filler, range, rows } from './meters.ts';
import { SMALL_VGROUPS, startPair } from './pair.ts';
import { fails, has, pipeToken, run, untilPipe } from './pipe-harness.ts';

const { plant, centre, token, addTargets, databases, same, verdicts } = await startPair({
  settings: { ...SMALL_VGROUPS, maxFirstStreamCompDelay: 1000 },
});

describe.concurrent('a pipe', () => {
  test('copies the outcome of duplicates while update is altered', async () => {
    await databases('altered');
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

  test('of each plant fills one supertable, and a conflict stops only its table', async () => {
    await sql(centre, 'create database fleet');
    await run(
      centre,
      'fleet',
      'create table odd (ts timestamp, v float) tags (site int)',
      'create table n_taken (ts timestamp, v int)',
    );
    for (const db of ['n', 's']) {
      await sql(plant, `create database ${db}`);
      await run(
        plant,
        db,
        `create table m ${METERS}`,
        rows('d1', range(3)),
        `create pipe ${db} from database ${db} to centre.fleet tag plant '${db}' with deletes`,
      );
    }
    const counts =
      'select tbname, plant, count(*) from fleet.m partition by tbname order by tbname';
    await has(centre, counts, [
      ['n_d1', 'n', 3],
      ['s_d1', 's', 3],
    ]);
    await sql(plant, "create pipe as_n from database s to centre.fleet tag plant 'n'");
    await fails(plant, 'as_n', "another database's tables arrive with the prefix 'n_'");
    await sql(plant, 'drop pipe as_n');
    await run(centre, 'fleet', "create table n_e_d1 using m tags (1, 'own')");
    const before = await sql(centre, 'describe fleet.odd');
    await run(
      plant,
      'n',
      'create table odd (ts timestamp, added int, v int) tags (site int)',
      'insert into o1 using odd tags (1) values (now, 1, 2)',
    );
    await fails(plant, 'n', 'odd is stopped: column v is INT, but FLOAT at the target', 'degraded');
    await run(
      plant,
      'n',
      ...['e_d1', 'taken', 'd1', 'x'.repeat(191)].map((name) => rows(name, [7])),
    );
    await fails(plant, 'n', '(and 3 more)', 'degraded');
    await run(plant, 'n', `drop table e_d1, taken, ${'x'.repeat(191)}`);
    expect(await verdicts('n')).toEqual({
      m: 'equal',
      odd: expect.stringMatching(/^differs odd: column v/),
    });
    expect(await sql(centre, counts)).toEqual([
      ['n_d1', 'n', 4],
      ['s_d1', 's', 3],
    ]);
    for (const name of ['n_taken', 'n_e_d1'])
      expect(await sql(centre, `select * from fleet.${name}`)).toEqual([]);
    expect(await sql(centre, 'describe fleet.odd')).toEqual(before);
    await sql(centre, 'drop stable fleet.odd');
    await has(centre, 'select added, v from fleet.n_o1', [[1, 2]]);
    await untilPipe(plant, 'n', { status: 'running' });
    await sql(plant, 'drop stable n.m');
    await has(centre, counts, [['s_d1', 's', 3]]);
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

  test('and one in the other direction do not echo', async () => {
    await databases('ring', 'update 1');
    await run(plant, 'ring', rows('a', range(5)), 'create pipe ring from database ring to centre');
    await same('select tbname, * from ring.m', 5);
    await run(
      centre,
      'ring',
      rows('b', range(2)),
      'create pipe ring from database ring to plant with deletes',
    );
    await fails(centre, 'ring', 'a copied delete could erase rows');
    await run(centre, 'ring', 'drop pipe ring', 'create pipe ring from database ring to plant');
    await same('select tbname, * from ring.m', 7);
    await untilPipe(centre, 'ring', { status: 'running' });
    for (const i of range(20)) {
      await run(
        plant,
        'ring',
        rows('a', [0], () => i),
        `alter table a set tag site = ${i}`,
      );
      await run(centre, 'ring', rows('a', [10 + i]));
    }
    // A check waits only for its own pipe, and the other one may still be overwriting rows.
    await same('select tbname, * from ring.m', 27);
    for (const server of [centre, plant, centre])
      expect(await verdicts('ring', server)).toEqual({ m: 'equal' });
    await same('select tbname, * from ring.m', 27);
    expect(await sql(plant, `select v, site from ring.m where ts = ${T} and tbname = 'a'`)).toEqual(
      [[19, 19]],
    );
    await untilPipe(plant, 'ring', { rows: 25 });
    await untilPipe(centre, 'ring', { rows: 22 });
  });

  test('with a tag passes on the tables of others, but not to their home', async () => {
    const ring = [
      [plant, 'ra', 'centre.rb'],
      [centre, 'rb', 'self.rc'],
      [centre, 'rc', 'plant.ra'],
    ] as const;
    for (const [server, db] of ring) await sql(server, `create database ${db}`);
    for (const [server, db] of ring)
      await run(server, db, `create table m ${METERS}`, rows('t', [0]));
    for (const [server, db, to] of ring)
      await sql(server, `create pipe ${db} from database ${db} to ${to} tag via_${db} '${db}'`);
    for (const [server, db] of ring) await run(server, db, rows('t', [1]));
    for (const [server, db] of [...ring, ...ring]) await verdicts(db, server);
    for (const [server, db] of ring)
      expect(await sql(server, `select count(*) from ${db}.m`)).toEqual([[6]]);
    expect(await objectsOf(plant, 'check pipe ra')).toMatchObject([
      { tables: 2, skipped_tables: 1 },
    ]);
    expect((await sql(plant, 'show ra.tables')).map(([name]) => name).sort()).toEqual([
      'rc_rb_t',
      'rc_t',
      't',
    ]);
  });

  test('copies again what the target loses, and tables that are restored at the source', async () => {
    await databases('lost');
    await run(plant, 'lost', rows('a', range(3)), 'create pipe lost from database lost to centre');
    const all = 'select tbname, * from lost.m';
    await same(all, 3);
    await sql(centre, 'backup database lost');
    await sql(centre, 'drop table lost.a');
    await run(plant, 'lost', rows('a', [3]));
    await fails(plant, 'lost', 'a is stopped: its copy a was dropped at the target', 'degraded');
    await sql(centre, 'purge table lost.a');
    await same(all, 4);
    await sql(centre, 'drop database lost');
    await sql(centre, 'restore database lost');
    await same(all, 4);
    await run(plant, 'lost', 'backup database lost', 'restore table lost.a as b');
    await same(all, 8);
  });

  test('is checked without changes, also beside writes', async () => {
    await databases('chk', 'update 1');
    await run(plant, 'chk', rows('a', range(2000)), 'create pipe chk from database chk to centre');
    const writes = { next: 2000, isOver: false };
    const writing = async () => {
      while (!writes.isOver)
        await run(plant, 'chk', rows(`w${writes.next >> 6}`, [0]), rows('a', [writes.next++]));
    };
    const [live] = await Promise.all([
      verdicts('chk').finally(() => (writes.isOver = true)),
      writing(),
    ]);
    expect(live).toEqual({ m: 'equal' });
    for (const [change, expected] of [
      [rows('a', [-5, 511.5], () => 0), { status: 'superset', extra_rows: 2, missing_rows: 0 }],
      [rows('a', [1500], () => 0), { status: 'differs', detail: 'a: rows have other values' }],
      [`delete from a where ts between ${T} and ${T + 2000}`, { missing_rows: 3, extra_rows: 2 }],
      ['alter table a set tag site = 5', { detail: 'a: tag site differs' }],
    ] as const) {
      await run(centre, 'chk', change);
      expect(await objectsOf(plant, 'check pipe chk')).toMatchObject([expected]);
    }
    await run(plant, 'chk', 'drop pipe chk', 'create pipe chk from database chk to centre');
    expect(await objectsOf(plant, 'check pipe chk')).toMatchObject([
      { status: 'superset', extra_rows: 2 },
    ]);
  });

  test('says what keeps it from copying, and shows no secret', async () => {
    await sql(plant, 'create database why future 100');
    await run(plant, 'why', `create table m ${METERS}`);
    addTargets(`limited ${centre.rest} token=${await pipeToken(centre, 'limited')}`);
    await sql(centre, 'revoke read on *.* from limited');
    for (const to of ['centre', 'wrong', 'limited'])
      await sql(plant, `create pipe ${to} from database why to ${to}`);
    await fails(plant, 'wrong', 'Authentication failure');
    await fails(plant, 'limited', 'Insufficient privilege');
    await fails(
      plant,
      'centre',
      "create database why precision 'ms' update 0 keep 3650 future 100",
    );
    await sql(centre, "create database why precision 'us'");
    expect(await refusal(plant, 'check pipe centre')).toContain(
      "why was created with precision ms, but the target's why with us",
    );
    await run(
      centre,
      'why',
      'drop database why',
      'create database why update 0 keep 30',
      'create pipe why from database why to self',
    );
    await fails(centre, 'why', 'its target is the database that it copies');
    await untilPipe(plant, 'centre', { status: 'running' });
    await run(plant, 'why', rows('a', [-50 * 86_400, 0, 50 * 86_400]));
    await untilPipe(plant, 'centre', {
      rows: 1,
      rejected: 2,
      last_error: expect.stringContaining('in the future'),
    });
    expect(await objectsOf(plant, 'check pipe centre')).toMatchObject([
      { rows: 2, missing_rows: 1 },
    ]);
    expect(JSON.stringify(await sql(plant, 'show pipes'))).not.toContain(token.slice(0, -4));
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
