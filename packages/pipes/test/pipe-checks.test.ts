/** Several pipes at one target, rings, checks, and what a pipe reports. Each test has its own databases. */
import { objectsOf, refusal, sql } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { METERS, T, range, rows } from './meters.ts';
import { SMALL_VGROUPS, startPair } from './pair.ts';
import { fails, has, pipeToken, run, untilPipe } from './pipe-harness.ts';

const { plant, centre, token, addTargets, databases, same, verdicts } = await startPair({
  settings: SMALL_VGROUPS,
});

describe.concurrent('a pipe', () => {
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
      "create database why precision 'ms' update 2 keep 3650 future 100",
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

test('no token is logged', async () => {
  await plant.stop();
  expect(plant.log.text).not.toContain(token.slice(0, -4));
});
