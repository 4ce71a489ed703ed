/** `insert … select`, delete by tag, renames and the system tables, together, on a server in memory. */
import { TaosError } from '@tdnode/common';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

let clock: ManualClock;
let server: DirectServer;
let fs: Awaited<ReturnType<typeof openWithTables>>['fs'];
/** An hour ago, at the start of a minute. */
let T: number;

beforeEach(async () => {
  clock = new ManualClock();
  ({ server, fs } = await openWithTables(clock));
  T = Math.floor(clock.now() / 60_000) * 60_000 - 3_600_000;
  await sql(
    `insert into a values (${T}, 1, 1.5, '10') (${T + 1}, 2, -2.5, '20') b values (${T}, 3, null, null)`,
  );
});
afterEach(() => server.close());

const sql = (text: string): Promise<unknown[][]> => server.sql(text);
const column = async (text: string): Promise<unknown[]> => (await sql(text)).map(([one]) => one);

async function refusal(text: string): Promise<string> {
  const error = await sql(text).catch((thrown: unknown) => thrown);
  if (!(error instanceof TaosError)) throw new Error(`${text}: ${String(error)}`, { cause: error });
  return `${error.code} ${error.message} ${error.detail}`;
}

async function restart(): Promise<void> {
  await server.close();
  server = await DirectServer.open(fs, clock);
}

/** Doubles the rows of `a` `times` times, by copying it into itself. */
async function grow(times: number): Promise<void> {
  for (let i = 1; i <= times; i++)
    await sql(`insert into a select cast(ts as bigint) + ${2 ** i}, v, f, s from a`);
}

describe('insert … select', () => {
  test('columns go by position, and values convert like literals', async () => {
    await sql(
      'create table t (ts timestamp, i int, b bool, x binary(8), n bigint, d float, at timestamp)',
    );
    await sql(`insert into t select ts, f, v - 1, f, s, v, '2021-01-01 00:00:01' from a`);
    await sql(`insert into t (n, ts) (select ts, ${T + 5} from b)`);
    expect(await sql('select * from t')).toEqual([
      [T, 2, 0, '1.5', 10, 1, 1_609_459_201_000],
      [T + 1, -3, 1, '-2.5', 20, 2, 1_609_459_201_000],
      [T + 5, null, null, null, T, null, null],
    ]);
  });

  test('64-bit integers stay exact', async () => {
    await sql('create table t (ts timestamp, n bigint, u bigint unsigned, x binary(20))');
    await sql(`insert into t values (${T}, 9007199254740993, null, '18446744073709551614')`);
    await sql('insert into t select cast(ts as bigint) + 1, n, x, n from t');
    expect((await sql('select n, u, x from t'))[1]).toEqual([
      9_007_199_254_740_993n,
      18_446_744_073_709_551_614n,
      '9007199254740993',
    ]);
  });

  test('a supertable gets child tables from tbname, also from interleaved rows', async () => {
    await grow(13);
    await sql('create table c (ts timestamp, v int) tags (note binary(4), g double)');
    await sql(
      `insert into c (v, g, ts, tbname) select v, g, ts, concat('C', tbname, cast(v as binary(2))) from m`,
    );
    expect(await sql('select tbname, note, g from c order by tbname')).toEqual([
      ['Ca1', null, 1],
      ['Ca2', null, 1],
      ['Cb3', null, 2],
    ]);
    expect(await sql('select count(*), sum(v) from c')).toEqual(
      await sql('select count(*), sum(v) from m'),
    );
  });

  test('JSON tags and VARBINARY are copied, and convert to and from text', async () => {
    await sql('create table j (ts timestamp, raw varbinary(4), hex binary(10)) tags (info json)');
    await sql(
      String.raw`insert into j (tbname, info, ts, raw) select 'j1', '{"k": 1}', ts, '\xff00' from b`,
    );
    await sql("insert into j (tbname, info, ts, raw, hex) select 'j2', info, ts, raw, raw from j");
    expect(await sql('select hex, length(raw) from j2')).toEqual([[String.raw`\xFF00`, 2]]);
    expect(
      await sql(
        "select tag_type, tag_value from information_schema.ins_tags where table_name = 'j2'",
      ),
    ).toEqual([['JSON', '{"k":1}']]);
    await sql("delete from j where info is not null and tbname <> 'j1'");
    expect(await column('select count(*) from j')).toEqual([1]);
  });

  test('a query does not see the rows that its statement writes', async () => {
    await grow(16);
    expect(await column('select count(*) from a')).toEqual([2 ** 17]);
    await sql('insert into b select cast(ts as bigint) + 1000000, v, f, s from m where g = 1');
    await sql(`insert into m (tbname, g, ts, v) select concat(tbname, 'x'), g, ts, v from m`);
    expect(await column('select count(*) from m')).toEqual([2 * (2 ** 18 + 1)]);
  });

  test('timestamps change precision exactly or not at all', async () => {
    await sql("create database n precision 'ns'");
    await sql('create table n.m (ts timestamp, at timestamp) tags (since bigint)');
    await sql('insert into n.m (tbname, since, ts, at) select tbname, ts, ts, ts from m');
    const ns = BigInt(T) * 1_000_000n;
    expect(await sql('select ts, at, since from n.b')).toEqual([[ns, ns, T]]);
    await sql('create table back (ts timestamp, at timestamp)');
    await sql(`insert into back select ts, '2021-01-01 00:00:00' from n.a`);
    expect(await column('select ts from back')).toEqual([T, T + 1]);
    await sql(`insert into n.b values (${ns + 1n}, null)`);
    for (const items of ['ts, at', 'ts, 5'])
      expect(await refusal(`insert into back select ${items} from n.b`)).toContain('is finer than');
  });

  test('an error says how many rows are stored', async () => {
    await grow(16);
    await sql(`insert into a values (${T + 500_000}, 1000, 0, 'x')`);
    await sql('create table t (ts timestamp, v tinyint)');
    const text = await refusal('insert into t select ts, v from a');
    expect(text).toContain('not 1000');
    const stored = Number(/(\d+) rows were stored/.exec(text)![1]);
    expect(stored).toBeGreaterThan(0);
    expect(await column('select count(*) from t')).toEqual([stored]);
  });

  test.each([
    ['insert into b select ts, v from a', 'returns 2 columns for the 4'],
    ['insert into b (v) select v from a', 'lacks "ts"'],
    ['insert into b (ts, v, v) select ts, v, v from a', '"v" is listed twice'],
    ['insert into b (ts, g) select ts, v from a', 'no column "g"'],
    ["insert into b (ts, v) select ts, 'x' from a", `"v" is INT and cannot hold 'x'`],
    ["insert into b (ts, s) select ts, '123456789' from a", 'overflow'],
    ['insert into b (ts, v) select f * 0, v from b', 'no valid timestamp'],
    ['insert into m select * from a', "name each row's child table"],
    ['insert into m (tbname, ts) select v, ts from a', 'must be a string'],
    ['insert into m (tbname, ts) select s, ts from b', 'tbname is NULL'],
    ["insert into m (tbname, ts) select '', ts from b", '1 to 192 bytes'],
    ["insert into m (tbname, ts) select 'm', ts from b", 'not a child table'],
    ['insert into nosuch select * from a', "no table 'nosuch'"],
    ['insert into b select * from a; drop table a', 'one statement'],
  ])('%s is refused', async (statement, why) => {
    expect(await refusal(statement)).toContain(why);
    expect(await column('select count(*) from m')).toEqual([3]);
  });
});

describe('delete by tag', () => {
  test.each<[string, number[]]>([
    ['g = 1', [3]],
    ['g = 7', [1, 2, 3]],
    ["tbname = 'b'", [1, 2]],
    ["m.g = 2 or tbname like 'a%'", []],
    ['g = 1 and ts > $T', [1, 3]],
    ['ts <= $T and (g in (1, 5) and ts >= $T)', [2, 3]],
    ['g % 2 = 0 and _c0 between 0 and $T', [1, 2]],
    ['g = 1 and ts > 9 and ts < 5', [1, 2, 3]],
    ['g is null', [1, 2, 3]],
    ['g = 1 and v = 1', [2, 3]],
    ['g = 2 or ts > $T', [1]],
    ['g = 1 and ts <> $T', [1, 3]],
    ['g = 1 and 1 = 0', [1, 2, 3]],
  ])('where %s', async (where, left) => {
    await sql(`delete from m where ${where.replaceAll('$T', String(T))}`);
    expect(await column('select v from m order by v')).toEqual(left);
  });

  test.each([
    ['m where g > ts', 'argument types'],
    ['m where v = 1 and ts > 2024/03/30', 'invalid timestamp'],
    ['m where g = 1 and ts > 2024/03/30', 'invalid timestamp'],
    ['m where g = 1 and nosuch = 1', 'no column nosuch'],
    ['m', 'expected where'],
  ])('delete from %s is refused', async (rest, why) => {
    expect(await refusal(`delete from ${rest}`)).toContain(why);
    expect(await column('select count(*) from m')).toEqual([3]);
  });

  test('a replay deletes from the same tables after their tags have changed', async () => {
    await sql('flush database d');
    await sql('delete from m where g = 1');
    await sql('alter table b set tag g = 1');
    await sql(`insert into a (ts, v) values (${T}, 9)`);
    await restart();
    expect(await column('select v from m order by v')).toEqual([3, 9]);
  });
});

describe('compact', () => {
  test('rows stay exact over deletes, late rows and a restart', async () => {
    await sql('flush database d');
    await sql(`delete from a where ts = ${T}`);
    await sql(`insert into b (ts, v) values (${T - 1}, 4)`);
    await sql("compact vnodes in (2, '2')");
    await sql('drop table a');
    await sql('create table a using m tags (3)');
    await sql('compact database d');
    await restart();
    expect(await column('select v from m order by v')).toEqual([3, 4]);
  });

  test('a database without vgroups has nothing to compact', async () => {
    await sql('create database empty');
    expect(await sql('compact database empty')).toEqual([]);
  });

  test.each([
    ['vnodes in (2, 99)', '1283 Invalid Vgroup ID there is no vgroup 99'],
    ['vnodes in (1)', 'there is no vgroup 1'],
    ["vnodes in ('x')", 'there is no vgroup x'],
    ['database nosuch', "there is no database 'nosuch'"],
    ['table a', 'expected database or vnodes'],
  ])('compact %s is refused', async (rest, why) => {
    expect(await refusal(`compact ${rest}`)).toContain(why);
  });
});

describe('rename', () => {
  test('data stays, and cached plans, inserts and points follow, over a restart', async () => {
    for (let i = 0; i < 4; i++) await sql(`select v from a where ts > ${i}`);
    await sql('flush database d');
    await sql('alter stable m rename column v to w');
    await sql('alter table m rename column f v');
    await sql('alter table m rename column ts `Time`');
    await sql('alter table m rename tag g to to');
    await sql(`insert into a (\`Time\`, v, w) values (${T + 2}, 0.5, 7)`);
    for (const step of [async () => {}, restart]) {
      await step();
      expect(await column('select v from a where `Time` > 4')).toEqual([1.5, -2.5, 0.5]);
      expect(await column('select w from m where to = 1')).toEqual([1, 2, 7]);
      expect(await refusal('select f from a')).toContain('invalid column name');
    }
    await server.writeLines(`p,k=1 x=1 ${T}`);
    await sql('alter stable p rename column x y');
    await server.writeLines(`p,k=1 y=2 ${T + 1}\np,k=1 x=3 ${T + 2}`);
    expect(await sql('select y, x from p')).toEqual([
      [1, null],
      [2, null],
      [null, 3],
    ]);
  });

  test('a continuous query protects the names it uses, and runs on when others change', async () => {
    await sql('create table r as select sum(v) as n from m where g > 0 interval(1m)');
    await server.advance(30_000);
    for (const action of ['m rename column v w', 'm rename tag g h', 'r rename column n k'])
      expect(await refusal(`alter table ${action}`)).toContain('continuous query d.r');
    await sql('alter table m rename column f sum');
    await sql('alter table m rename column sum total');
    await sql('alter table m rename column ts at');
    await restart();
    await sql(`insert into b (at, v) values (${T + 60_000}, 10)`);
    for (let i = 0; i < 3; i++) await server.advance(30_000);
    expect(await column('select n from r')).toEqual([6, 10]);
    expect(await sql('select stream_name, status from information_schema.ins_streams')).toEqual([
      ['d.r', 'running'],
    ]);
    await sql('drop table r');
    await sql('create table r as select last(*) from a interval(1m)');
    expect(await refusal('alter table m rename column s t')).toContain('reads s');
  });

  test.each([
    ['alter table m rename column v f', 'duplicated'],
    ['alter table m rename column v g', 'duplicated'],
    ['alter table m rename column v `tbname`', 'invalid column name'],
    ['alter table m rename column g h', 'use rename tag'],
    ['alter table m rename column nosuch h', 'not a column of m'],
    ['alter table m rename tag v h', 'not a tag'],
    ['alter table a rename column v w', 'super table'],
    ['rename table a to c', 'alter table t rename to u'],
    ["insert into a using m tags (1) comment 'x' values (now, 1, 1, '')", 'no table options'],
  ])('%s is refused', async (statement, why) => {
    expect(await refusal(statement)).toContain(why);
  });
});

describe('system tables', () => {
  beforeEach(async () => {
    await sql('create table `n中` (ts timestamp, x varchar(5))');
    await sql('use information_schema');
  });
  const ins = (text: string): Promise<unknown[][]> =>
    sql(text.replaceAll('ins_', 'information_schema.ins_'));

  test('ins_columns has every kind of table, and ins_tags the values', async () => {
    expect(
      await ins(
        'select table_name, count(*) from ins_columns partition by table_name order by table_name',
      ),
    ).toEqual([
      ['a', 4],
      ['b', 4],
      ['m', 4],
      ['n中', 2],
    ]);
    await sql('alter stable m add tag ok bool');
    await sql('alter table b set tag ok = true');
    expect(await ins("select * from ins_tags where table_name in ('b', 'c')")).toEqual([
      ['b', 'd', 'm', 'g', 'INT', '2'],
      ['b', 'd', 'm', 'ok', 'BOOL', 'true'],
    ]);
    expect(await ins("select table_name from ins_tags where tag_value = '1'")).toEqual([['a']]);
  });

  test.each([
    "table_name = 'a'",
    "table_name = ''",
    "table_name = 'a' or table_name = 'b'",
    "not table_name = 'a'",
    "table_name not in ('a')",
    "table_name like 'n___'",
    "table_name like 'A%' and db_name = 'd'",
    "table_name in ('a', 'b') and stable_name = 'm'",
    "stable_name = ''",
    "db_name = 'other'",
  ])('where %s selects the same rows with and without narrowing', async (where) => {
    expect(await ins(`select * from ins_tables where ${where}`)).toEqual(
      await ins(`select * from (select * from ins_tables) where ${where}`),
    );
  });

  test('a condition on one use of a table does not narrow another', async () => {
    expect(
      await ins(
        "select table_name from (select db_name as table_name from ins_tables) where table_name = 'd'",
      ),
    ).toHaveLength(3);
    expect(
      await ins(
        "select table_name from ins_tables union all select table_name from ins_tables where table_name = 'a'",
      ),
    ).toHaveLength(4);
  });

  test.each([
    [
      'select id, endpoint, status from ins_dnodes',
      [[1, expect.stringMatching(/^localhost:\d+$/u), 'ready']],
    ],
    ['select id, role from ins_mnodes', [[1, 'leader']]],
    ['select db_name, `tables`, v1_dnode, v2_status from ins_vgroups', [['d', 3, 1, null]]],
    ['select dnode_id, db_name from ins_vnodes', [[1, 'd']]],
    ['select name from ins_users where super = 1', [['root']]],
    ['select count(create_time) from ins_cluster', [[1]]],
    ["select * from ins_configs where name = 'version'", [['version', '2.1.2.0']]],
    ['select * from ins_views', []],
    ['show cluster alive', [[1]]],
    ["show d.views like 'x'", []],
  ])('%s', async (text, rows) => {
    expect(await ins(text)).toEqual(rows);
  });
});
