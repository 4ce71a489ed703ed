/** Pipes between two servers. Each test has its own databases, and compares both ends by SQL. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { until, writeCertificate, refusal, sql } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { AWKWARD_COLUMNS, AWKWARD_ROWS } from '../awkward-values.ts';
import { clusterOf } from '../cluster-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { Cable, linesOf, objectsOf, pipeToken, untilPipe } from './pipe-harness.ts';

const DAY = 86_400_000;
const T = Math.floor(Date.now() / DAY - 1) * DAY;
const METERS = '(ts timestamp, v int, note binary(4)) tags (site int)';

const folder = mkdtempSync(`${tmpdir()}/tdnode-pipes-`);
let plant: Taosd;
let centre: Taosd;
let token: string;
/** The target `weak` is behind it. */
let cable: Cable;

const targets = (...lines: string[]) => ({ pipeTarget: lines.join('\npipeTarget ') });

beforeAll(async () => {
  const shared = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };
  const backups = () => ({ backupTarget: `file://${mkdtempSync(`${folder}/backups-`)}` });
  const certificate = writeCertificate(`${folder}/centre`);
  centre = await startTaosd({ ...shared, ...backups(), ...certificate, httpWorkers: 2 });
  token = await pipeToken(centre);
  const limited = await pipeToken(centre, 'limited');
  cable = await Cable.open(centre);
  const secure = `https://localhost:${centre.port + 11}`;
  plant = await startTaosd({
    ...shared,
    ...backups(),
    maxFirstStreamCompDelay: 1000,
    httpWorkers: 2,
    ...targets(
      `centre ${secure} token=${token} ca=${certificate.tlsCa}`,
      `weak http://127.0.0.1:${cable.port} token=${token}`,
      `untrusted ${secure} token=${token}`,
      `wrong ${centre.rest} token=${token.slice(0, -4)}AAAA`,
      `limited ${centre.rest} token=${limited}`,
    ),
  });
  centre.change(
    targets(
      `plant ${plant.rest} token=${await pipeToken(plant)}`,
      `self ${centre.rest} token=${token}`,
    ),
  );
  await centre.stop();
  await centre.start();
});

afterAll(async () => {
  cable.close();
  await Promise.all([plant.dispose(), centre.dispose()]);
  rmSync(folder, { recursive: true });
});

async function run(server: Taosd, db: string, ...statements: string[]): Promise<void> {
  for (const text of statements)
    expect(
      await server.sql(text, `/rest/sql/${db}?dialect=3`),
      text.slice(0, 200),
    ).not.toHaveProperty('desc');
}

/** Creates a database at both ends, and the supertable `m` at the plant. */
async function databases(db: string, options = ''): Promise<void> {
  for (const server of [plant, centre]) await sql(server, `create database ${db} ${options}`);
  await run(plant, db, `create table m ${METERS}`);
}

/** An insert of one row per second into a table of `m`. */
function rows(table: string, seconds: readonly number[], v = (i: number) => i): string {
  return `insert into ${table} using m (site) tags (${table.length}) (ts, v) values ${seconds.map((i) => `(${T + i * 1000}, ${v(i)})`).join('')}`;
}

const range = (length: number, from = 0, step = 1) =>
  Array.from({ length }, (_, i) => from + i * step);

/** Statements that write about this many MB to a new table. Its rows repeat unless `step` is 60. */
const filler = (megabytes: number, step = 0) => [
  'create table filler (ts timestamp, v binary(16000))',
  ...range(megabytes, T, step).map(
    (from) =>
      `insert into filler values ${range(60, from)
        .map((ts) => `(${ts}, '${'x'.repeat(16_000)}')`)
        .join('')}`,
  ),
];

/** Waits until a query has the same `count` rows at both ends. */
async function same(text: string, count: number): Promise<void> {
  await until(async () => {
    expect(await centre.sql(`select count(*) from (${text})`)).toMatchObject({ data: [[count]] });
    expect(await linesOf(centre, text)).toEqual(await linesOf(plant, text));
  });
}

const has = (server: Taosd, text: string, expected: unknown) =>
  until(async () => expect(await server.sql(text)).toMatchObject({ data: expected }));

async function verdicts(pipe: string, server = plant) {
  const found = await objectsOf(server, `check pipe ${pipe}`);
  return Object.fromEntries(
    found.map(({ name, status, detail }) => [name, [status, detail].join(' ').trim()]),
  );
}

const fails = (server: Taosd, pipe: string, error: string, status = 'failing') =>
  untilPipe(server, pipe, { status, last_error: expect.stringContaining(error) });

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
    await sql(centre, 'revoke read on *.* from limited');
    for (const to of ['centre', 'untrusted', 'wrong', 'limited'])
      await sql(plant, `create pipe ${to} from database why to ${to}`);
    await fails(plant, 'untrusted', 'CERT');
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

test('a pipe sends only what is missing after an outage that outlasts the feed', async () => {
  await databases('gap', 'update 1 wal_retention_size 1');
  const noise = (i: number) => Math.imul(i * i + 1, 0x9e3779b1) >> 1;
  for (const part of range(20))
    await run(
      plant,
      'gap',
      rows(part < 18 ? 'large' : `d${part}`, range(20_000, -40_000 * (part + 1), 2), noise),
    );
  await sql(plant, 'create pipe gap from stable gap.m to weak with deletes');
  await untilPipe(plant, 'gap', { status: 'running', rows: 400_000 });
  const whole = cable.bytes;
  cable.cut();
  await fails(plant, 'gap', 'target weak cannot be reached');
  await run(
    plant,
    'gap',
    rows('large', [...range(3990), -100_001, -500_001], noise),
    rows('d18', [-760_000], () => 7),
    rows('d19', range(8)),
    'alter table d18 set tag site = 99',
    `delete from d19 where ts = ${T - 800_000_000}`,
  );
  // The WAL is removed in segments of 64 MiB.
  await run(plant, 'gap', ...filler(75), 'flush database gap');
  const [[vgId]] = await sql(plant, 'show gap.vgroups');
  await until(() => readdirSync(`${plant.dataDir}/vnode/vnode${Number(vgId)}/wal`).length === 1);
  cable.restore();
  await untilPipe(plant, 'gap', {
    status: 'running',
    lag_ms: 0,
    rows: 404_001,
    last_error: expect.stringContaining('all tables are compared'),
  });
  await same('select tbname, site, count(*), sum(v), last(ts) from gap.m partition by tbname', 3);
  expect(cable.bytes - whole).toBeLessThan(whole / 20);
  expect(await verdicts('gap')).toEqual({ m: 'equal' });
});

test('a table that is too wide for its memory is stopped alone, until there is more', async () => {
  const small = await startTaosd({
    memoryLimit: 256,
    userMemoryLimit: 32,
    ...targets(`centre ${centre.rest} token=${token}`),
  });
  onTestFinished(() => small.dispose());
  for (const server of [small, centre]) await sql(server, 'create database wide');
  await run(
    small,
    'wide',
    ...filler(70, 60),
    `create table m ${METERS}`,
    rows('a', [0]),
    'flush database wide',
    'create pipe p from database wide to centre',
  );
  await fails(small, 'p', 'filler is stopped: there is not enough memory', 'degraded');
  await run(small, 'wide', rows('a', [1]));
  await has(centre, 'select count(*) from wide.m', [[2]]);
  small.change({ memoryLimit: 2048, userMemoryLimit: 0 });
  await small.stop();
  await small.start();
  await has(centre, 'select count(*) from wide.filler', [[4200]]);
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

test('a pipe keeps to its rate', async () => {
  await databases('slow');
  await run(
    plant,
    'slow',
    rows('a', range(30_000), (i) => Math.imul(i * i + 1, 0x9e3779b1) >> 1),
  );
  const began = performance.now();
  await sql(plant, 'create pipe slow from database slow to centre rate 16');
  const { bytes } = await untilPipe(plant, 'slow', { rows: 30_000, status: 'running' });
  expect(bytes).toBeGreaterThan(100_000);
  expect(bytes).toBeLessThan(16 * 1024 * ((performance.now() - began) / 1000 + 2));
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
  expect(await plant.finalLog()).not.toContain(token.slice(0, -4));
});

test('a target with quorum 1 loses no copied row with its leader, and the pipe finds another dnode', async () => {
  const { dnodes, first } = await clusterOf(3, { numOfMnodes: 3 });
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  const source = await startTaosd(
    targets(`centre ${dnodes.map(({ rest }) => rest).join()} token=${await pipeToken(first)}`),
  );
  onTestFinished(() => source.dispose());
  await sql(first, 'create database d replica 3 quorum 1');
  await sql(source, 'create database d');
  await run(
    source,
    'd',
    `create table m ${METERS}`,
    rows('a', [0]),
    'create pipe p from database d to centre',
  );
  await has(first, 'select count(*) from d.m', [[1]]);
  for (const [round, dnode] of dnodes.entries()) {
    for (const i of range(20)) {
      await run(source, 'd', rows('a', range(100, 1 + (round * 20 + i) * 100)));
      if (i === 10) await dnode.stop('SIGKILL');
    }
    await has(dnodes[(round + 1) % 3], 'select count(*) from d.m', [[2001 + round * 2000]]);
    await dnode.start();
  }
});
