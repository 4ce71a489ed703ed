/** Grants on tables and views, `insert`, limited tokens, and users without rights. Each test has the database `d` anew. */
import { connect } from '@tdnode/client';
import { startCluster, startDnode, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, until } from '@tdnode/testkit';
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { logIn } from '../../postgres/test/logins.ts';
import { TmqClient } from '../../websocket/test/tmq-client.ts';
import { Login, NO_RIGHTS, NO_TABLE, PASSWORD, createUser } from './login.ts';

let cluster: LocalCluster;
/** It has no mnode, and root's changes go to the other dnode. */
let dnode: LocalDnode;
let root: Login;
const T = 1_700_000_000_000;
const NORTH = "d.m with site = 'north'";

const userWith = (...grants: string[]) => createUser(dnode, 'u', ...grants);
const valuesFor = (login: Login, table = 'm') => login.column(`select v from ${table}`);

beforeAll(async () => {
  cluster = await startCluster({ dnodes: 2, settings: { ...WITH_POSTGRES, numOfMnodes: 1 } });
  dnode = cluster.dnodes[1]!;
  root = new Login(cluster.first, 'root');
});

beforeEach(async () => {
  for (const name of await root.names('show users'))
    if (!['root', 'monitor', '_root'].includes(name)) await root.run(`drop user ${name}`);
  await root.run(
    'drop database if exists d',
    'drop database if exists e',
    'purge dropped',
    'create database d keep 36500 vgroups 2',
    'create table m (ts timestamp, v int) tags (site nchar(8), floor int)',
    `insert into n1 using m tags ('north', 1) values (${T}, 1) s1 using m tags ('south', 1) values (${T}, 2)`,
    'create table plain (ts timestamp, v int)',
    `insert into plain values (${T}, 3)`,
  );
});

describe('a writer with a condition', () => {
  test.each([
    `insert into fresh using m tags ('south', 1) values (${T}, 9)`,
    `insert into fresh using m (floor) tags (1) values (${T}, 9)`,
    `insert into s1 using m tags ('north', 1) values (${T + 1}, 9)`,
    `insert into /*+ by_tags */ fresh using m tags ('south', 1) values (${T + 1}, 9)`,
    `insert into m (tbname, site, ts, v) values ('fresh', 'south', ${T}, 9)`,
    `insert into m (tbname, site, ts, v) values ('s1', 'north', ${T + 1}, 9)`,
    "insert into m (tbname, site, ts, v) select 'fresh', 'south', ts, 9 from n1",
    "insert or replace into m (tbname, site, ts, v) select 's1', 'north', ts, 9 from n1",
    "create table fresh using m tags ('south', 1)",
    "create table ok using m tags ('north', 1) fresh using m tags ('south', 1)",
    "alter table n1 set tag site = 'south'",
    'alter table n1 set tag floor = 2, site = null',
    "update m set site = 'south' where floor = 1",
    "update n1 set site = 'south' where floor = 1",
  ])('is refused: %s', async (text) => {
    const user = await userWith(`all on ${NORTH}`);
    expect(await user.code(text)).not.toBe(0);
    expect(await root.run('select tbname, site, floor, v from m order by v')).toEqual([
      ['n1', 'north', 1, 1],
      ['s1', 'south', 1, 2],
    ]);
    expect(await root.column('show child tables')).toEqual(['n1', 's1']);
  });

  test('creates, retags, corrects and drops its own tables', async () => {
    const user = await userWith(`all on ${NORTH}`);
    await user.run(
      `insert into n2 using m tags ('north', 2) values (${T}, 4)`,
      'alter table n2 set tag floor = 3',
      'update m set floor = 7 where floor = 1',
      'update m set v = v + 10 where ts > 0',
    );
    expect(await root.run('select tbname, floor, v from m order by v')).toEqual([
      ['s1', 1, 2],
      ['n1', 7, 11],
      ['n2', 3, 14],
    ]);
    await user.run('drop table n2');
    expect(await root.column('show child tables')).toEqual(['n1', 's1']);
  });

  test.each([
    ['delete from m', 3],
    ['delete from m where true', 2],
    [`delete from m where ts <= ${T}`, 2],
    ['delete from m where v > 0', 3],
    ["delete from m where site = 'south' or floor = 1", 3],
  ] as const)(
    '%s, in dialect %i, takes only its own rows, which an undo brings back',
    async (text, dialect) => {
      const user = await userWith(`all on ${NORTH}`);
      expect(await user.ask(text, dialect)).toMatchObject({ error: '', rows: [[1]] });
      expect(await valuesFor(root)).toEqual([2]);
      const { head, rows } = await root.ask('show dropped');
      await root.run(`undo ${Number(rows[0]![head.indexOf('id')])}`);
      expect(await valuesFor(root)).toEqual([1, 2]);
    },
  );

  test('InfluxQL deletes and drops only its own series', async () => {
    const user = await userWith(`all on ${NORTH}`);
    for (const text of ['delete from m', 'drop series from m', 'drop measurement m'])
      await user.influx('d', text);
    expect(await valuesFor(root)).toEqual([2]);
  });

  test('cannot find rows by their values without the right to read', async () => {
    const user = await userWith(`write on ${NORTH}`);
    expect(await user.code('delete from m where v = 1')).toBe(NO_RIGHTS);
    expect(await user.code('update m set v = v + 1 where ts > 0')).toBe(NO_RIGHTS);
  });

  test('loses a table that it has cached, as soon as its tag changes', async () => {
    const user = await userWith(`insert on ${NORTH}`);
    await user.run(`insert into n1 values (${T + 1}, 4)`);
    expect(await user.write('d', [`m,site=north v=5i32 ${T}`], '&precision=ms')).toEqual([]);
    await root.run("update m set site = 'south' where site = 'north'");
    expect(await user.code(`insert into n1 values (${T + 2}, 6)`)).toBe(NO_TABLE);
    await user.write('d', [`m,site=north v=7i32 ${T + 3}`], '&precision=ms');
    expect(await root.column("select v from m where site = 'south'")).toEqual([1, 2, 4, 5]);
    await root.run("alter table s1 set tag site = 'north'");
    await user.run(`insert into s1 values (${T + 4}, 8)`);
  });

  test("is not served from root's caches, nor after a revoke", async () => {
    const user = await userWith(`insert on ${NORTH}`, 'insert on d.plain');
    const text = `insert into s1 values (${T + 1}, 4)`;
    await new Login(dnode, 'root').run(text, text);
    expect(await user.code(text)).toBe(NO_TABLE);
    await user.run(`insert into n1 values (${T + 1}, 4)`);
    await root.run('revoke insert on d.m from u');
    await until(async () => (await user.code(`insert into n1 values (${T + 1}, 4)`)) === NO_TABLE);
  });

  test('changes no schema by a point that is refused', async () => {
    const user = await userWith(`insert on ${NORTH}`);
    const before = await root.run('describe m');
    const lines = [
      'm,site=south v=5i32 1',
      'm,site=south w=5 2',
      'm,site=far_too_long,room=a v=5i32 1',
    ];
    expect(await user.write('d', lines)).toEqual(
      lines.map(() => expect.stringContaining('no grant')),
    );
    expect(await root.run('describe m')).toEqual(before);
    expect(await user.write('d', ['m,site=north,room=a w=5 2'])).toEqual([]);
  });

  test('is not advised a grant on the whole database', async () => {
    const user = await userWith(`insert on ${NORTH}`);
    for (const text of ['select * from m', 'drop table n1'])
      expect((await user.ask(text)).error).toMatch(/: see show privileges$/u);
  });

  test('has its own lines stored, and is told of the others', async () => {
    const user = await userWith(`insert on ${NORTH}`);
    const lines = ['m,site=north v=4i32 1', 'm,site=south v=5i32 1', 'other,site=north v=6i32 1'];
    expect(await user.write('d', lines)).toEqual([
      expect.stringMatching(/^2: .*grant/u),
      expect.stringMatching(/^3: /u),
    ]);
    expect(await valuesFor(root)).toEqual([1, 2, 4]);
    expect(await root.column('show stables')).toEqual(['m']);
  });
});

describe('grant insert', () => {
  test.each(['d.*', 'd.m', '*.*'])(
    'on %s adds rows, child tables and schemaless columns',
    async (object) => {
      const user = await userWith(`insert on ${object}`);
      await user.run(
        `insert into n1 values (${T + 1}, 4)`,
        `insert into n2 using m tags ('north', 2) values (${T}, 5)`,
        "create table n3 using m tags ('north', 3)",
      );
      expect(await user.write('d', ['m,site=far_north_east,room=a v=6i32,w=1 1'])).toEqual([]);
      expect(await valuesFor(root)).toEqual([1, 2, 4, 5, 6]);
      expect(await root.column('describe m')).toEqual(['floor', 'room', 'site', 'ts', 'v', 'w']);
      expect(await user.write('d', ['fresh,a=b v=1 1'])).toHaveLength(object === 'd.m' ? 1 : 0);
    },
  );

  test.each([
    'select * from m',
    'select tags site from m',
    'show tags from n1',
    'show table tags from m',
    'insert into n1 select * from s1',
    `insert or replace into n1 values (${T}, 9)`,
    'delete from m',
    'update m set v = 9 where ts > 0',
    'drop table n1',
    'drop stable m',
    'drop database d',
    'purge dropped',
    'alter table m add column w int',
    'alter table m keep 1',
    'alter table n1 ttl 1',
    "alter table n1 set tag site = 'x'",
    'alter table n1 rename to n2',
    'create table fresh (ts timestamp, v int)',
    'create table fresh (ts timestamp, v int) tags (g int)',
    'flush database d',
  ])('does not allow: %s', async (text) => {
    expect(await (await userWith('insert on d.*')).code(text)).toBe(NO_RIGHTS);
  });

  test('shows no tags, and no new rows', async () => {
    const user = await userWith('insert on d.*');
    for (const text of ['show create table n1', 'select * from information_schema.ins_tags'])
      expect(JSON.stringify(await user.ask(text))).not.toContain('north');
    expect((await user.post('/rest/subscribe/d', 'select v from m')).text).toContain(
      `"code":${NO_RIGHTS}`,
    );
  });
});

describe('a view', () => {
  const VIEW = "create view shared as select v from m where site = 'south'";

  test('is read without a right on its source, which stays hidden', async () => {
    await root.run(VIEW);
    const user = await userWith('read on d.shared');
    expect(await valuesFor(user, 'shared')).toEqual([2]);
    expect(await user.column('show views')).toEqual(['shared']);
    expect(await user.column('describe shared')).toEqual(['v']);
    for (const text of [
      'select * from m',
      'select * from shared where v in (select v from m)',
      'select * from s1',
    ])
      expect(await user.code(text), text).toBe(NO_TABLE);
  });

  test('and its source keep their own rights in one query', async () => {
    await root.run(VIEW);
    const user = await userWith('read on d.shared', `read on ${NORTH}`);
    expect(await user.run('select (select sum(v) from shared), (select sum(v) from m)')).toEqual([
      [2, 1],
    ]);
  });

  test('is not explained with the counts of the rows that it leaves out', async () => {
    await root.run(VIEW);
    const user = await userWith('read on d.shared');
    expect(await user.code('explain select * from shared')).toBe(0);
    expect(await user.code('explain analyze select * from shared')).toBe(NO_RIGHTS);
  });

  test('with a condition on tbname finds the tables that its reader may not see', async () => {
    await root.run("create view named as select v from m where tbname = 's1'");
    expect(await valuesFor(await userWith('read on d.named'), 'named')).toEqual([2]);
  });

  test('lends no more than its owner may read', async () => {
    const owner = await createUser(dnode, 'owner', `read on ${NORTH}`, 'write on d.*');
    await owner.run('create view theirs as select v from m');
    const user = await userWith('read on d.theirs');
    expect(await valuesFor(user, 'theirs')).toEqual([1]);
    await root.run('drop user owner');
    await until(async () => (await user.code('select * from theirs')) === NO_RIGHTS);
  });

  test("that is replaced does not keep root's rights", async () => {
    await root.run(
      'create view inner_one as select v from n1',
      'create view outer_one as select v from inner_one',
    );
    const user = await userWith('read on d.outer_one', 'write on d.*', 'read on d.n1');
    expect(await valuesFor(user, 'outer_one')).toEqual([1]);
    expect(await user.code('create or replace view inner_one as select v from s1')).not.toBe(0);
    await user.run('create or replace view inner_one as select v + 1 as v from n1');
    await root.run('revoke read on d.n1 from u');
    await until(async () => (await user.code('select * from outer_one')) !== 0);
  });

  test('can have a condition for each of its readers', async () => {
    await root.run('create view own as select v from m where site = current_user()');
    expect(await valuesFor(await createUser(dnode, 'south', 'read on d.own'), 'own')).toEqual([2]);
    expect(await valuesFor(await createUser(dnode, 'north', 'read on d.own'), 'own')).toEqual([1]);
  });
});

describe("a view with its reader's rights", () => {
  const VIEW = 'create view own sql security invoker as select v from m';

  test('gives each reader their rows, also from cached lookups', async () => {
    await root.run(VIEW);
    const north = await userWith('read on d.own', `read on ${NORTH}`);
    const south = await createUser(dnode, 'south', 'read on d.own', 'read on d.s1');
    const readers = [north, south, new Login(dnode, 'root')];
    for (let round = 0; round < 3; round++)
      expect(await Promise.all(readers.map((one) => valuesFor(one, 'own')))).toEqual([
        [1],
        [2],
        [1, 2],
      ]);
    expect(await north.column('describe own')).toEqual(['v']);
    expect(await north.code('explain analyze select * from own')).toBe(0);
  });

  test('needs a right on itself and on its tables, and none of its owner', async () => {
    await (await createUser(dnode, 'owner', 'all on d.*')).run(VIEW);
    await root.run('drop user owner');
    expect(await (await createUser(dnode, 'a', 'read on d.own')).code('select v from own')).toBe(
      NO_TABLE,
    );
    expect(await (await createUser(dnode, 'b', 'read on d.m')).code('select v from own')).toBe(
      NO_TABLE,
    );
    expect(await valuesFor(await userWith('read on d.own', 'read on d.m'), 'own')).toEqual([1, 2]);
  });

  test('stays so when it is replaced or its names change, until a statement says otherwise', async () => {
    await root.run(VIEW);
    const user = await userWith('read on d.own', `read on ${NORTH}`);
    await root.run('create or replace view own as select v + 10 as v from m');
    expect(await valuesFor(user, 'own')).toEqual([11]);
    await root.run('alter stable m rename to m2', 'drop database d', 'undrop database d');
    expect(await valuesFor(user, 'own')).toEqual([11]);
    expect((await root.run('show create view own'))[0]![1]).toContain(' sql security invoker as ');
    await root.run('create or replace view own sql security definer as select v from m2');
    expect(await valuesFor(user, 'own')).toEqual([1, 2]);
  });

  test("keeps its limit within a view with its owner's rights, also for a token", async () => {
    await root.run(VIEW, 'create view around as select v from own union all select v from plain');
    const user = await userWith('read on d.around', 'read on d.own', `read on ${NORTH}`);
    expect(await valuesFor(user, 'around')).toEqual([1, 3]);
    for (const view of ['own', 'around']) {
      const [token] = await root.names(`create token ${view} from user u for read on d.${view}`);
      expect(await valuesFor(new Login(dnode, 'u', token), view)).toEqual(
        await valuesFor(user, view),
      );
    }
  });

  test('opens no view within it', async () => {
    await root.run(
      'create view whole as select v from m',
      'create view own sql security invoker as select v from whole',
    );
    const user = await userWith('read on d.own', `read on ${NORTH}`);
    expect(await user.code('select v from own')).toBe(NO_TABLE);
  });

  test('is shown without the clause if it is the default', async () => {
    await root.run('create view one sql security definer as select 1');
    expect(await root.run('show create view one')).toEqual([
      ['one', 'create view d.one as select 1'],
    ]);
  });
});

describe('a statement that widens a grant by tag', () => {
  const BY_TAG = `grant read on ${NORTH} to u`;
  const VIEW = 'create view w as select v from m';
  const INVOKER = 'create view w sql security invoker as select v from m';
  const ON_VIEW = 'grant read on d.w to u';
  const AROUND = ['create view x as select v from w', 'grant read on d.x to u'];
  const STREAM = 'create table w as select sum(v) as v from m partition by tbname interval(1h)';

  async function warningAfter(statements: readonly string[]): Promise<string> {
    await userWith();
    await root.run(...statements.slice(0, -1));
    const { error, warning } = await root.ask(statements.at(-1)!);
    expect(error).toBe('');
    return warning;
  }

  test.each([
    ['within view d.w', [BY_TAG, VIEW, ON_VIEW]],
    ['within view d.w', [VIEW, ON_VIEW, BY_TAG]],
    ['within view d.w', [BY_TAG, 'create view w as select v from s1', ON_VIEW]],
    ['within view d.x', [BY_TAG, VIEW, ...AROUND]],
    ['within view d.x', [BY_TAG, INVOKER, ...AROUND, 'drop view w', VIEW]],
    [
      'within view d.w',
      [
        BY_TAG,
        INVOKER,
        ON_VIEW,
        'create or replace view w sql security definer as select v from m',
      ],
    ],
    ['all of d.w, which is computed', [BY_TAG, STREAM, ON_VIEW]],
    ['read on all of d.m', [BY_TAG, 'grant read on d.m to u']],
    ['read on all of d.m', [BY_TAG, 'grant all on d.* to u']],
    ['insert on all of d.m', [`grant insert on ${NORTH} to u`, 'grant write on *.* to u']],
  ])('warns: %s, after %j', async (expected, statements) => {
    expect(await warningAfter(statements)).toContain(expected);
  });

  test.each([
    [VIEW, ON_VIEW],
    [BY_TAG, VIEW],
    [BY_TAG, INVOKER, ON_VIEW],
    [BY_TAG, INVOKER, ...AROUND],
    [BY_TAG, 'grant read on d.m to u', VIEW, ON_VIEW],
    [BY_TAG, VIEW, ON_VIEW, 'grant read on d.plain to u'],
    [BY_TAG, STREAM, "grant read on d.w with site = 'north' to u"],
    [BY_TAG, 'grant insert on d.* to u'],
  ])('is not case %#', async (...statements) => {
    expect(await warningAfter(statements)).toBe('');
  });
});

describe('a query', () => {
  test('with a bound name does not mean a hidden table that has exactly that name', async () => {
    await root.run(`insert into \`N1\` using m tags ('south', 1) values (${T}, 9)`);
    await new Login(dnode, 'root').run(`insert into \`N1\` values (${T}, 9)`);
    await userWith(`read on ${NORTH}`);
    const db = await connect(dnode.rest, { user: 'u', password: PASSWORD, database: 'd' });
    onTestFinished(() => db.close());
    expect(await db.query('select v from ?', ['N1'])).toMatchObject([{ v: 1 }]);
  });

  test('that root has just run gets no plan, latest value or rollup of other tables', async () => {
    await root.run(
      'alter database d cachelast 1',
      'create tsma daily on m function (sum(v)) interval(1d)',
    );
    const [user, local] = [await userWith(`read on ${NORTH}`), new Login(dnode, 'root')];
    const chart = 'select sum(v) from m interval(1d)';
    await until(async () => String(await user.run(`explain ${chart}`)).includes('rollup daily'));
    for (const [text, all, own] of [
      [chart, 3, 1],
      ['select count(*) from (select last_row(v) from m partition by tbname)', 2, 1],
      ['select max(v) from m', 2, 1],
    ] as const)
      for (let run = 0; run < 3; run++)
        expect([await local.run(text), await user.run(text)], text).toEqual([[[all]], [[own]]]);
  });

  test('is explained with the same numbers, however many tables others have', async () => {
    const user = await userWith(`read on ${NORTH}`);
    const numbers = async () =>
      String(await user.run('explain analyze select sum(v) from m')).replaceAll(
        /[\d.]+ ?(ms|[KM]i?B)/gu,
        '',
      );
    const before = await numbers();
    await root.run(
      ...[2, 3, 4].map((i) => `insert into s${i} using m tags ('south', 1) values (${T}, 2)`),
    );
    expect(await numbers()).toBe(before);
  });

  test.each([
    ["alter table n1 set tag site = 'south'", true],
    ['revoke read on d.m from u', true],
    ['alter table n1 set tag floor = 5', false],
    ["alter table s1 set tag site = 'east'", false],
    ["grant read on d.m with site = 'east' to u", false],
  ])('with an open cursor, after %s, fails: %s', async (change, fails) => {
    await root.run(`insert into n1 values (${T + 1}, 4) (${T + 2}, 5)`);
    await userWith(`read on ${NORTH}`, 'read on d.plain');
    const { client } = await logIn(dnode, 'u', PASSWORD, { database: 'd' });
    await client.query('begin; declare c cursor for select v from m; fetch 1 from c');
    await root.run(change);
    const fetched = await client.query('fetch 1 from c').then(
      ({ rows }) => rows,
      ({ code }) => code,
    );
    expect(fetched).toEqual(fails ? '42501' : [{ v: 4 }]);
  });
});

describe('a subscription', () => {
  async function follow(source: object) {
    const db = await connect(dnode.rest, { user: 'u', password: PASSWORD, database: 'd' });
    onTestFinished(() => db.close());
    const messages = (await db.subscribe(source))[Symbol.asyncIterator]();
    let ms = T;
    /** Writes a row to each table in turn, and returns the tables of those up to the last one. */
    return async (...tables: string[]): Promise<string[]> => {
      ms++;
      for (const table of tables) await root.run(`insert into ${table} values (${ms}, 9)`);
      const seen: string[] = [];
      while (!seen.includes(tables.at(-1)!))
        seen.push(...(await messages.next()).value.rows.map(({ tbname }) => tbname));
      return seen;
    };
  }

  test.each([{ sql: 'select v, tbname from m' }, { topic: 'news' }])(
    'to %j follows tags and grants',
    async (source) => {
      // With one vgroup, rows arrive in the order of writing.
      await root.run(
        'drop database d',
        'create database d keep 36500 vgroups 1',
        'create table m (ts timestamp, v int) tags (site nchar(8))',
        "create table n1 using m tags ('north') n2 using m tags ('north') s1 using m tags ('south')",
        'create topic news as stable m',
      );
      await userWith(`read on ${NORTH}`);
      const write = await follow(source);
      expect(await write('s1', 'n1', 'n2')).toEqual(['n1', 'n2']);
      await root.run("alter table n1 set tag site = 'east'");
      expect(await write('n1', 'n2')).toEqual(['n2']);
      await root.run(
        "grant read on d.m with site = 'south' to u",
        `revoke read on ${NORTH} from u`,
      );
      expect(await write('n2', 's1')).toEqual(['s1']);
      await root.run('revoke read on d.m from u');
      await expect(write('s1')).rejects.toMatchObject({ code: NO_RIGHTS });
    },
  );

  test('shares no consumer group with other users, and no topic of a database', async () => {
    await root.run('create topic news as stable m', 'create topic whole as database d');
    await userWith(`read on ${NORTH}`);
    const login = { user: 'u', password: PASSWORD };
    const consumers = [
      await TmqClient.subscribe(dnode, { group: 'g', topics: ['news'] }),
      await TmqClient.subscribe(dnode, { group: 'g', topics: ['news'], ...login }),
    ];
    onTestFinished(() => consumers.forEach((consumer) => consumer.close()));
    const groups = 'select distinct consumer_group from information_schema.ins_subscriptions';
    expect(await root.column(groups)).toEqual(['g', 'u:g']);
    expect(await new Login(dnode, 'u').column(groups)).toEqual(['u:g']);
    await expect(
      TmqClient.subscribe(dnode, { group: 'g', topics: ['whole'], ...login }),
    ).rejects.toMatchObject({ code: NO_RIGHTS });
  });
});

describe('a grant', () => {
  test('follows the renames of its supertable, tag and database', async () => {
    const user = await userWith(`read on ${NORTH}`);
    await root.run(
      'alter stable m rename tag site place',
      'alter stable m rename to g',
      'alter database d rename to e',
    );
    expect(await valuesFor(user, 'e.g')).toEqual([1]);
    expect((await user.run('show privileges'))[0]!.slice(2, 4)).toEqual(['e.g', "place = 'north'"]);
  });

  test.each([
    ['stable m', 'm', 'm'],
    ['table plain', 'plain', 'plain'],
    ['table n1', 'n1', 'n1'],
    ['database d', 'm', 'm'],
  ])('returns with an undrop of %s', async (object, granted, table) => {
    const user = await userWith(`read on d.${granted}`);
    const before = await valuesFor(user, table);
    await root.run(`drop ${object}`, `undrop ${object}`);
    expect(await valuesFor(user, table)).toEqual(before);
  });

  test('does not pass to a new table of the same name, but follows an undrop under another', async () => {
    const user = await userWith('read on d.plain');
    await root.run('drop table plain');
    await cluster.advance(10);
    await root.run('create table plain (ts timestamp, v int)');
    expect(await user.code('select * from plain')).not.toBe(0);
    await root.run('undrop table plain as old');
    expect(await valuesFor(user, 'old')).toEqual([3]);
  });

  test('keeps its tag from being dropped', async () => {
    await userWith('read on d.m with floor is null');
    expect((await root.ask('alter stable m drop tag floor')).error).toContain('used by a grant');
    await root.run('revoke read on d.m from u', 'alter stable m drop tag floor');
  });

  test('outlasts a restart', async () => {
    const single = await startDnode();
    const local = new Login(single, 'root');
    await local.run(
      'create database d',
      'create table m (ts timestamp, v int) tags (site nchar(8))',
    );
    await local.run(
      "insert into a using m tags ('north') values (now, 1) b using m tags ('south') values (now, 2)",
      'create view own sql security invoker as select v from m',
    );
    const user = await createUser(single, 'u', `read on ${NORTH}`, 'read on d.own');
    await single.stop();
    await single.start();
    await until(async () => expect(await valuesFor(user)).toEqual([1]));
    expect(await valuesFor(user, 'own')).toEqual([1]);
  });

  test.each([
    ['read on d.nothing', 'Table does not exist'],
    ['read on d.m with v > 1', 'v is not a tag of m'],
    ['read on d.m with place = 1', 'place is not a tag of m'],
    ['read on d.m with site = 0', 'quote the number'],
    ['read on d.m with floor in (select v from plain)', 'no subqueries'],
    ['read on d.m with floor < now', 'cannot depend on now'],
    ["read on d.m with floor = 1 or site match '('", 'invalid regular expression'],
    ["read on d.m with site = 'a\nb'", 'line break'],
    ['read on m', '<database>.<table>'],
    ["read on d.plain with tbname = 'x'", 'has no tags'],
    ["read on d.* with site = 'north'", 'with'],
    ['read on *.m', 'm'],
  ])('of %s is refused', async (grant, cause) => {
    const user = await userWith();
    expect((await root.ask(`grant ${grant} to u`)).error).toContain(cause);
    expect(await user.run('show privileges')).toEqual([
      ['u', 'nothing', '*.*', '', 'it has no grant'],
    ]);
  });

  test('takes bound values and a user with capitals', async () => {
    const db = await connect(cluster.first.rest, { dialect: 3 });
    onTestFinished(() => db.close());
    await db.execute("create user `Ann` pass 'x' privilege none");
    await db.execute('grant read on d.m with floor = ? and site = ? to `Ann`', [1, "o'er"]);
    const [[, , , condition]] = await root.run('show privileges for `Ann`');
    expect(condition).toBe("floor = 1 and site = 'o''er'");
    await root.run(
      "revoke read on d.m with floor = 1 and site = 'o''er' from `Ann`",
      'drop user `Ann`',
    );
  });

  test.each([2, 3] as const)('that is written in dialect %i keeps a backslash', async (dialect) => {
    const site = String.raw`'a\\tb'`;
    await root.run(
      `alter table s1 set tag site = ${site}`,
      String.raw`alter table n1 set tag site = 'a\tb'`,
    );
    const user = await userWith();
    expect(await root.code(`grant read on d.m with site = ${site} to u`, dialect)).toBe(0);
    expect(await valuesFor(user)).toEqual([2]);
    const [[, , , condition]] = await user.run('show privileges');
    expect(await root.code(`revoke read on d.m with ${String(condition)} from u`, dialect)).toBe(0);
  });

  test('with a time needs its offset, so that it means the same in every session', async () => {
    await root.run('alter stable m add tag since timestamp', `alter table n1 set tag since = ${T}`);
    const user = await userWith("read on d.m with since = '2023-11-15T07:13:20+09:00'");
    expect(await valuesFor(user)).toEqual([1]);
    for (const condition of [
      "since = '2023-11-14 22:13:20'",
      "since between '2023-11-14' and '2023-11-15'",
    ])
      expect((await root.ask(`grant read on d.m with ${condition} to u`)).error).toContain(
        'time zone',
      );
  });

  test('with a pattern is shown as it was written, and holds for new tables', async () => {
    const user = await userWith(
      String.raw`all on d.m with tbname like 'n\_%' and site match '^no'`,
    );
    expect((await user.run('show privileges'))[0]![3]).toContain(String.raw`'n\_%'`);
    await user.run("create table n_1 using m tags ('north', 1)");
    for (const text of ["nx1 using m tags ('north', 1)", "n_2 using m tags ('south', 1)"])
      expect(await user.code(`create table ${text}`)).toBe(NO_RIGHTS);
  });

  test("is what PostgreSQL's has_table_privilege reports", async () => {
    await userWith(`read on ${NORTH}`, 'insert on d.plain');
    const { client } = await logIn(dnode, 'u', PASSWORD, { database: 'd' });
    const held: string[] = [];
    for (const table of ['m', 'plain'])
      for (const right of ['select', 'insert', 'delete']) {
        const { rows } = await client.query(
          `select has_table_privilege('${table}', '${right}') as has`,
        );
        if (rows[0].has) held.push(`${right} ${table}`);
      }
    expect(held).toEqual(['select m', 'insert plain']);
  });

  test('twice is one, and a revoke that would leave the right is refused', async () => {
    const user = await userWith(`read on ${NORTH}`, `read on d.m with SITE='north'`);
    expect(await user.run('show privileges')).toHaveLength(1);
    for (const text of ["d.m with site = 'nort'", 'd.n1'])
      expect((await root.ask(`revoke read on ${text} from u`)).error).toContain(
        `by a grant on ${NORTH}`,
      );
    await root.run('grant read on d.* to u');
    expect((await root.ask(`grant read on ${NORTH} to u`)).warning).toContain('grants add up');
    expect((await root.ask('revoke read on d.m from u')).error).toContain('whole database');
    await root.run('revoke read on d.* from u', 'revoke read on d.m from u');
    await until(async () => (await user.code('select * from m')) === NO_RIGHTS);
  });

  test.each([
    ["read on d.m with site = 'south'", "also where site = 'south'"],
    ['all on d.n1', 'd.n1 whatever its tags'],
    [`read on ${NORTH}`, undefined],
    ["insert on d.m with site = 'south'", undefined],
    ['read on d.plain', undefined],
  ])('beside one by tag, %s warns: %s', async (grant, words) => {
    await userWith(`read on ${NORTH}`);
    const { warning } = await root.ask(`grant ${grant} to u`);
    expect(warning).toEqual(words === undefined ? '' : expect.stringContaining(words));
  });
});

describe('a limited token', () => {
  async function tokenFor(limit: string): Promise<Login> {
    const [[token]] = await root.run(`create token t from user u for ${limit}`);
    return new Login(dnode, 'u', token);
  }

  test('may do what both it and its user may', async () => {
    await userWith('all on d.m with floor = 1', 'read on d.plain');
    await root.run(`insert into n2 using m tags ('north', 2) values (${T}, 4)`);
    const token = await tokenFor(`read on ${NORTH}`);
    expect(await valuesFor(token)).toEqual([1]);
    expect(await token.column('show tables')).toEqual(['n1']);
    expect(await token.run('select current_user()')).toEqual([[expect.stringMatching(/^u\b/u)]]);
    for (const text of [
      `insert into n1 values (${T + 1}, 9)`,
      'drop table n1',
      "alter user u pass 'mine'",
    ])
      expect(await token.code(text), text).toBe(NO_RIGHTS);
    const { client } = await logIn(dnode, 'u', token.password, { database: 'd' });
    expect((await client.query('select v from m')).rows).toEqual([{ v: 1 }]);
  });

  test("of root's has none of root's rights", async () => {
    const [[secret]] = await root.run('create token gateway from user root for insert');
    onTestFinished(async () => {
      await root.run('drop token gateway');
    });
    const token = new Login(dnode, 'root', secret);
    await token.run(`insert into n1 values (${T + 1}, 4)`);
    for (const text of [
      'select * from m',
      'drop table n1',
      'drop database d',
      'alter cluster balance 0',
      'backup cluster',
      'kill connection 1',
    ])
      expect(await token.code(text), text).toBe(NO_RIGHTS);
  });

  test('cannot be widened by editing it, and ends with its drop', async () => {
    await userWith('all on d.*');
    const token = await tokenFor('insert');
    const edited = new Login(dnode, 'u', token.password.replace('.t.', '.'));
    expect(await edited.code('select * from m')).toBe(3);
    await root.run('drop token t');
    await until(async () => (await token.code(`insert into n1 values (${T}, 1)`)) === 3);
    expect(await root.run('show privileges for u')).toHaveLength(2);
  });

  test('is no user', async () => {
    await userWith('all on d.*');
    const token = await tokenFor('read');
    await root.run('create token other from user u');
    expect(await token.run('show tokens')).toMatchObject([{ 0: 't', 1: 'u' }]);
    expect(await root.column('show users')).not.toContain('u/t');
    for (const text of [
      'drop user `u/t`',
      'grant all on *.* to `u/t`',
      "alter user `u/t` pass 'x'",
    ])
      expect(await root.code(text), text).not.toBe(0);
    expect(await new Login(dnode, 'u/t', '').code('select * from m')).not.toBe(0);
  });
});

describe('a new user', () => {
  test('with privilege none sees and changes nothing', async () => {
    const user = await userWith();
    expect(await user.run('show databases')).toEqual([]);
    for (const text of ['select * from m', 'drop database d', 'create database e', 'purge dropped'])
      expect(await user.code(text), text).toBe(NO_RIGHTS);
  });

  test('with the privilege write may change every database', async () => {
    await root.run(`create user u pass '${PASSWORD}' privilege write`);
    const user = new Login(dnode, 'u');
    await user.run('drop table plain');
    expect((await user.run('show privileges')).map((row) => row[4])).toEqual(
      Array.from({ length: 2 }, () => 'privilege write, which holds until the first grant'),
    );
    await root.run('alter user u privilege none');
    await until(async () => (await user.code('select * from m')) === NO_RIGHTS);
  });

  test("gets the cluster's default", async () => {
    await root.run('alter cluster newUserPrivilege none');
    onTestFinished(async () => {
      await root.run('alter cluster reset newUserPrivilege');
    });
    expect(await root.ask(`create user u pass '${PASSWORD}'`)).toMatchObject({
      code: 0,
      warning: '',
    });
    expect(await new Login(dnode, 'u').code('select * from m')).toBe(NO_RIGHTS);
  });
});
