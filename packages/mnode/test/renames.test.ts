/** Renames beside the caches of other dnodes, grants, restarts and backups. */
import { moment, startCluster, startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, sql, temporaryFolder, until } from '@tdnode/testkit';
import { Client } from 'pg';
import { expect, onTestFinished, test } from 'vitest';

const folder = temporaryFolder('renames');
const backupTarget = `file://${folder}`;

const settings = { ...WITH_POSTGRES, backupTarget, backupWal: 1, numOfMnodes: 1 };
const cluster = await startCluster({ dnodes: 2, settings });
const [first, second] = cluster.dnodes as [LocalDnode, LocalDnode];
let lastTime = Date.now() - 60_000;

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql(first, statement);
}

function swap(what: string, prefix: string, a: string, b: string): Promise<void> {
  const steps = [
    [a, 'spare'],
    [b, a],
    ['spare', b],
  ];
  return run(...steps.map(([from, to]) => `alter ${what} ${prefix}${from} rename to ${to}`));
}

/** Writes `value` through both dnodes. */
async function writeEverywhere(table: string, value: number): Promise<void> {
  const insert = (dnode: LocalDnode) =>
    sql(dnode, `insert into ${table} values (${++lastTime}, ${value})`);
  await Promise.all([second, first].map(insert));
}

async function valuesOf(table: string, dnode = second): Promise<unknown[]> {
  return (await sql(dnode, `select distinct v from ${table} order by v`)).flat();
}

test('every dnode writes to the table that has the name now', async () => {
  await run(
    'create database d',
    'create table d.m (ts timestamp, v int) tags (g int)',
    'create table d.a using d.m tags (1)',
    'create table d.b (ts timestamp, v int)',
  );
  for (let round = 0; round < 4; round++) {
    await writeEverywhere('d.a', round);
    await swap('table', 'd.', 'a', 'b');
  }
  expect([await valuesOf('d.a'), await valuesOf('d.b')]).toEqual([
    [0, 2],
    [1, 3],
  ]);
  await waitForLog(first, /user root at .*: alter table d.spare rename to b/);
});

test('schemaless writes follow a renamed child table, and not a renamed supertable', async () => {
  const write = async (value: number): Promise<void> => {
    const url = `${second.rest}/influxdb/v1/write?db=d&u=root&p=taosdata&precision=ms`;
    const response = await fetch(url, {
      method: 'POST',
      body: `cpu,host=a v=${value} ${++lastTime}`,
    });
    expect(await response.text()).toBe('');
  };
  await write(1);
  const [child] = (await sql(first, 'select tbname from d.cpu')).flat();
  await run('alter stable d.cpu rename to old');
  await write(2);
  expect(await valuesOf('d.cpu')).toEqual([2]);
  await swap('stable', 'd.', 'cpu', 'old');
  await run(`alter table d.${String(child)} rename to host_a`);
  await write(3);
  expect(await valuesOf('d.host_a')).toEqual([1, 3]);
});

test("a prepared insert of PostgreSQL's protocol goes to a new table of the old name", async () => {
  const client = new Client(second.postgresUrl('d'));
  await client.connect();
  onTestFinished(() => client.end());
  const insert = { name: 'one', text: 'insert into p values (now(), $1)' };
  await client.query('create table p (ts timestamp, v int)');
  await client.query({ ...insert, values: [1] });
  expect((await client.query('alter table public.p rename to "P 1"')).command).toBe('ALTER');
  await expect(client.query({ ...insert, values: [2] })).rejects.toMatchObject({ code: '42P01' });
  await client.query('create table p (ts timestamp, v int)');
  await client.query({ ...insert, values: [3] });
  expect([await valuesOf('d.`P 1`'), await valuesOf('d.p')]).toEqual([[1], [3]]);
});

test('swapped databases take their grants along, and are restored under the names of the time', async () => {
  for (const [value, db] of ['blue', 'green'].entries()) {
    await run(`create database ${db}`, `create table ${db}.t (ts timestamp, v int)`);
    await writeEverywhere(`${db}.t`, value);
  }
  await run("create user ann pass 'Secret_123'", 'grant read on blue.* to ann', 'backup cluster');
  const readable = async (dnode: LocalDnode): Promise<string[]> => {
    const headers = { authorization: `Basic ${btoa('ann:Secret_123')}` };
    const names: string[] = [];
    for (const db of ['blue', 'green']) {
      const body = `select v from ${db}.t`;
      const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body });
      if ((await response.text()).includes('"succ"')) names.push(db);
    }
    return names;
  };
  expect(await readable(second)).toEqual(['blue']);
  await writeEverywhere('blue.t', 2);
  const before = await moment(cluster.clock);
  await swap('database', '', 'blue', 'green');
  await writeEverywhere('blue.t', 3);
  const after = await moment(cluster.clock);
  expect(await readable(second)).toEqual(['green']);
  await run(
    `restore database blue as earlier until ${before}`,
    `restore database blue as later until ${after}`,
  );
  expect([await valuesOf('earlier.t'), await valuesOf('later.t')]).toEqual([
    [0, 2],
    [1, 3],
  ]);

  const other = await startDnode({ backupTarget }, cluster.clock);
  await sql(other, "restore cluster until 'latest'");
  expect([await valuesOf('green.t', other), await valuesOf('blue.t', other)]).toEqual([
    [0, 2],
    [1, 3],
  ]);
  expect(await readable(other)).toEqual(['green']);
});

test('a restored or undropped child table joins its renamed supertable', async () => {
  await run(
    'backup database d',
    'drop table d.a',
    'alter stable d.m rename to n',
    'restore table d.a',
  );
  expect(await valuesOf('d.n')).toEqual([0, 2]);
  await run('undrop table d.a as again');
  expect(await sql(second, 'select tbname from d.n order by tbname')).toEqual([['a'], ['again']]);
});

test('a stopped dnode learns of renames when it is back', async () => {
  await cluster.untilReady(second);
  await run(
    'create database e vgroups 2',
    'create table e.m (ts timestamp, v int) tags (g int)',
    'create table e.a using e.m tags (1) e.b using e.m tags (2)',
  );
  await second.kill();
  await until(async () => (await cluster.stateOf(second))?.status === 'offline');
  await run(
    'alter table e.a rename to x',
    'alter table e.b rename to a',
    'alter database e rename to f',
  );
  await second.startServing();
  await until(async () => {
    const { data } = await second.sql('select tbname, g from f.m order by g');
    expect(data).toEqual([
      ['x', 1],
      ['a', 2],
    ]);
    const labels = Object.keys(await second.metrics()).join();
    expect(labels).toContain('db="f"');
    expect(labels).not.toContain('db="e"');
  });
});
