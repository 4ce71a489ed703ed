/** A condition on tags reaches only the vgroups that can match, and never misses one. */
import { startCluster, type ClusterOptions, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { outcomeOf, uncached } from './outcome.ts';

const START_MS = 1_700_000_000_000;
const DEVICES = Array.from({ length: 12 }, (_, i) => i);
const TAGS = 'serial binary(8), site int, n nchar(4), big bigint unsigned, f float, x double';

async function clusterWith(options: ClusterOptions = {}, vgroups = 3) {
  const settings = { sqlDialect: 3, numOfMnodes: 3, balance: 0 };
  const cluster = await startCluster({ ...options, settings });
  const { first } = cluster;
  await sql(first, `create database d keep 36500 replica 1 vgroups ${vgroups}`);
  await sql(first, `create table d.m (ts timestamp, v int) tags (${TAGS}, b bool, t timestamp)`);
  const tags = (i) =>
    `'s${i}', ${i >> 1}, 'é${i}', ${2n ** 63n + BigInt(i)}, ${i}.1, -${i}.0, ${i === 5}, ${START_MS + i}`;
  const rows = DEVICES.map((i) => `d.t${i} using d.m tags (${tags(i)}) values (${START_MS}, ${i})`);
  await sql(first, `insert into ${rows.join(' ')}`);
  return cluster;
}

async function vgroupsAsked({ core }: LocalDnode, where: string, user = 'root'): Promise<number> {
  const plan = await outcomeOf(core.coordinator, `explain select v from m where ${where}`, {
    user,
  });
  return plan.filter((line) => /vgroup \d+:/.test(line)).length;
}

/** Waits until each device is looked for in one vgroup. It must be found there all along. */
async function untilExact(dnode: LocalDnode): Promise<void> {
  const found = new Set<boolean>();
  await until(async () => {
    for (const i of DEVICES) {
      const asked = await vgroupsAsked(dnode, `serial = 's${i}'`);
      const rows = await outcomeOf(
        dnode.core.coordinator,
        `select v from m where serial = 's${i}'`,
      );
      found.add(String(rows) === String(i));
      expect(asked).toBe(1);
    }
  });
  expect([...found]).toEqual([true]);
}

const CONDITIONS = {
  "serial = 's1'": 1,
  "'s1' = serial and v >= 0": 1,
  "serial in ('s1', 's11', 'none')": 2,
  "serial = 's1' or site = 5": 2,
  "serial = 's1' and site = 5": 0,
  "serial = 'none'": 0,
  'site in (0, 1)': 1,
  'site = 2.0': 1,
  "n = 'é7'": 1,
  'x = 0': 1,
  'b = true': 1,
  [`t = ${START_MS + 3}`]: 1,
  'big = 9223372036854775811': 3,
  'f = 3.1': 3,
  "serial = 's1' or v = 11": 3,
  "serial <> 's1'": 3,
  'site not in (0, 1)': 3,
  'site is null': 3,
};

test('each condition chooses its vgroups, and gives the result of all', async () => {
  const { first } = await clusterWith();
  const oracle = uncached(first);
  const asked = {};
  for (const where of Object.keys(CONDITIONS)) {
    asked[where] = await vgroupsAsked(first, where);
    const range = `ts >= ${START_MS} and ts < ${START_MS + 3000}`;
    for (const text of [
      ...['*', 'count(*)', 'count(tbname)', 'last_row(v)', 'distinct site', 'top(v, 2)'].map(
        (items) => `select ${items} from m where ${where}`,
      ),
      `select ts from m where ${where} order by ts desc limit 2`,
      `select avg(v) from m where (${where}) and ${range} interval(1s) fill(value, 7)`,
      `select avg(v) from m where (${where}) and ${range} interval(1s) fill(null_f)`,
      `select interp(v) from m where ${where} range(${START_MS}, ${START_MS + 2000}) every(1s) fill(null)`,
      `select sum(v) from m where ${where} group by tbname`,
      `select v from m where v in (select v + 1 from m where ${where})`,
      `select a.v, o.v from t0 a left join (select ts, v from m where ${where}) o on a.ts = o.ts`,
    ])
      for (const dialect of [2, 3])
        expect(await outcomeOf(first.core.coordinator, text, { dialect }), text).toEqual(
          await outcomeOf(oracle, text, { dialect }),
        );
  }
  expect(asked).toEqual(CONDITIONS);
});

test("a grant chooses too, and explain does not reveal other customers' values", async () => {
  const { first } = await clusterWith();
  await sql(first, "create user u pass 'secret123!A'");
  await sql(first, 'revoke all on *.* from u');
  await sql(first, 'grant read on d.m with site = 0 to u');
  for (const where of ['v > 0', "serial = 's2'", "serial = 'none'"])
    expect(await vgroupsAsked(first, where, 'u')).toBe(1);
});

test('users who share a cached plan each get the vgroups of their own grant', async () => {
  const { first } = await clusterWith();
  await sql(first, 'create tsma hourly on d.m function(sum(v)) interval(1h)');
  for (const site of [0, 2, 5]) {
    const user = `u${site}`;
    await sql(first, `create user ${user} pass 'secret123!A'`);
    await sql(first, `revoke all on *.* from ${user}`);
    await sql(first, `grant read on d.m with site = ${site} to ${user}`);
    const least = () => outcomeOf(first.core.coordinator, 'select min(v) from m', { user });
    for (let run = 0; run < 3; run++) expect(await least()).toEqual([`${2 * site}`]);
  }
});

test('the choice outlasts a split, a restart and the undo of drops', async () => {
  const { first } = await clusterWith({}, 2);
  await sql(first, "alter table d.t0 set tag n = 'new'");
  await sql(first, 'drop table d.t1');
  await sql(first, 'split vgroup 2');
  await until(async () => (await vgroupsAsked(first, "serial = 's0'")) === 1);
  await sql(first, 'undrop table d.t1');
  await untilExact(first);
  await first.stop();
  await first.start();
  expect(await vgroupsAsked(first, "serial = 's0'")).toBe(1);
  expect(await outcomeOf(first.core.coordinator, "select v from m where n = 'new'")).toEqual(['0']);
  await sql(first, 'drop database d');
  await sql(first, 'undrop database d');
  await untilExact(first);
});

test('check database finds the values of every type in the sets, however a table got them', async () => {
  const { first } = await clusterWith();
  for (const text of [
    'create table d.j (ts timestamp, v int) tags (info json)',
    `insert into d.j1 using d.j tags ('{"b": 1.50, "a": "x"}') values (${START_MS}, 1)`,
    'create table d.w (ts timestamp, v int) tags (raw varbinary(4), small tinyint unsigned)',
    `insert into d.w1 using d.w tags ('\\x00ff', 255) values (${START_MS}, 1)`,
    'create tsma hourly on d.m function(sum(v)) interval(1h)',
    "update d.m set f = 0.3, x = -0.0, n = '', big = 1, t = 0 where site = 1",
    'undo last',
    'alter stable d.m add tag late int',
    'alter table d.t0 set tag late = 1',
    'alter stable d.m drop tag n',
    'drop table d.t5',
  ])
    await sql(first, text);
  const states = 'select count(*) from d.`$tsma$hourly`';
  await until(async () => Number((await sql(first, states))[0]?.[0]) > 0);
  const statuses = (await sql(first, 'check database d')).map(([, , status]) => status);
  expect(statuses).toEqual(['ok', 'ok', 'ok']);
});

test('values in several pages are all found', async () => {
  const { first } = await clusterWith();
  for (let from = 100; from < 12_100; from += 1000) {
    const ids = Array.from({ length: 1000 }, (_, i) => from + i);
    const tables = ids.map((i) => `d.t${i} using d.m (serial, site) tags ('s${i}', ${i})`);
    await sql(first, `create table ${tables.join(' ')}`);
  }
  const sites = Array.from({ length: 30 }, (_, i) => 100 + i);
  expect(await vgroupsAsked(first, `site in (${sites.join()})`)).toBe(1);
  for (let i = 100; i < 12_100; i += 397) {
    const text = `select tags tbname from m where site = ${i} and serial = 's${i}'`;
    expect(await outcomeOf(first.core.coordinator, text)).toEqual([`t${i}`]);
  }
});

test('a tag that is set too often matches any value, and the others still choose', async () => {
  const { first } = await clusterWith();
  const { mnode } = first.core.dnode;
  const [{ vgId, uid, schemaUid }] = await mnode.tables('d', ['t0']);
  const tags = Array.from({ length: 65_536 }, (_, i) => ({
    uid,
    schemaUid,
    colId: 2,
    valueHash: i + 1,
  }));
  await mnode.directory.assignTags({ vgId, tags });
  expect(await vgroupsAsked(first, 'site = 78')).toBe(0);
  await sql(first, 'alter table d.t0 set tag site = 77');
  expect(await outcomeOf(first.core.coordinator, 'select v from m where site = 77')).toEqual(['0']);
  expect(await vgroupsAsked(first, 'site = 78')).toBe(1);
  expect(await vgroupsAsked(first, "serial = 'none'")).toBe(0);
});

test('a first query by tag works while the host of the mnode leader and of other tables is down', async () => {
  const { dnodes } = await clusterWith({ dnodes: 3 });
  const lost = dnodes.find(({ core }) => core.dnode.mnode.local !== undefined)!;
  const lostVgIds = (await lost.core.dnode.vnodeStats()).map(({ vgId }) => vgId);
  const tables = await lost.core.dnode.mnode.tables(
    'd',
    DEVICES.map((i) => `t${i}`),
  );
  const left = DEVICES.filter((i) => !lostVgIds.includes(tables[i].vgId));
  expect(left).toHaveLength(8);
  await lost.kill();
  const { coordinator } = dnodes.find((dnode) => dnode !== lost)!.core;
  for (const i of left)
    expect(await outcomeOf(coordinator, `select v from m where serial = 's${i}'`)).toEqual([
      `${i}`,
    ]);
});

test('selects ask the mnode while a vgroup has missed a drop', async () => {
  const cluster = await clusterWith({ dnodes: 3 });
  const [first, second, third] = cluster.dnodes;
  const count = () => outcomeOf(second.core.coordinator, 'select count(*) from m');
  expect(await count()).toEqual(['12']);
  cluster.cut(first, third);
  await sql(first, 'drop table d.t0, d.t4, d.t8');
  await second.core.dnode.mnode.freshness.confirm();
  expect(second.core.dnode.mnode.freshness.isLagging('d')).toBe(true);
  cluster.heal(first, third);
  await until(async () => expect(await count()).toEqual(['9']));
});
