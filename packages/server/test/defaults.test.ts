/** What a cluster does when nobody has chosen otherwise, also after an upgrade. */
import { BUILD_LEVEL, Level } from '@tdnode/contracts';
import { startCluster, startDnode, type LocalDnode } from '@tdnode/testcluster';
import { USERS_DEFAULTS, objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const T0 = 1_700_000_000_000;
const ROWS = 12_000;
const SYNCED = { wal: 2, fsync: 0 };
const UNSYNCED = { wal: 1, fsync: 3000 };
const SAFE = {
  ...SYNCED,
  replica: 3,
  quorum: 2,
  secondValue: 2,
  rows: ROWS,
  isNewUserRefused: true,
};
const OF_2_1 = {
  ...UNSYNCED,
  replica: 1,
  quorum: 1,
  secondValue: 1,
  rows: 10_240,
  isNewUserRefused: false,
};
let names = 0;

async function post(dnode: LocalDnode, body: string, login = 'root:taosdata') {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body });
  return (await response.json()) as { code: number; data: unknown[][] };
}

async function replicationOf(dnode: LocalDnode, db: string) {
  const row = (await sql(dnode, 'show databases')).find(([name]) => name === db)!;
  return { replica: row[4], quorum: row[5] };
}

async function walOf(dnode: LocalDnode, db: string) {
  const row = (await objectsOf(dnode, 'show databases')).find(({ name }) => name === db)!;
  return { wal: row['wallevel'], fsync: row['fsync'] };
}

/** Tries each default on a new database and a new user. */
async function defaultsOf(dnode: LocalDnode) {
  const name = `n${++names}`;
  const values = Array.from({ length: ROWS }, (_, i) => `(${T0 + i}, 1)`);
  await sql(dnode, `create database ${name} keep 36500`);
  await sql(dnode, `create table ${name}.t (ts timestamp, v int)`);
  await sql(dnode, `insert into ${name}.t values ${values.join(' ')}`);
  await sql(dnode, `insert into ${name}.t values (${T0}, 2)`);
  await sql(dnode, `create user ${name} pass 'secret'`);
  const { data } = await post(dnode, `select v from ${name}.t`);
  const replication = await replicationOf(dnode, name);
  const wal = await walOf(dnode, name);
  const { code } = await post(dnode, `drop database ${name}`, `${name}:secret`);
  const isNewUserRefused = code !== 0;
  return { ...replication, ...wal, secondValue: data[0]![0], rows: data.length, isNewUserRefused };
}

async function settingOf(dnode: LocalDnode, name: string) {
  const [, value, , origin] = (await sql(dnode, 'show cluster settings')).find(
    ([one]) => one === name,
  )!;
  return [value, origin];
}

test("the defaults are safe, and one statement brings back TDengine 2.1's", async () => {
  const { first } = await startCluster({ dnodes: 3, settings: USERS_DEFAULTS });
  expect(await defaultsOf(first)).toEqual(SAFE);
  expect(await settingOf(first, 'replica')).toEqual(['3', 'default']);
  await sql(first, 'alter cluster compatibleWith 2.1');
  expect(await defaultsOf(first)).toEqual(OF_2_1);
  await sql(first, 'alter cluster update 2');
  expect(await defaultsOf(first)).toEqual({ ...OF_2_1, secondValue: 2 });
  await sql(first, 'alter cluster reset compatibleWith');
  await sql(first, 'alter cluster replica 1');
  expect(await defaultsOf(first)).toEqual({ ...SAFE, replica: 1, quorum: 1 });
  await sql(first, 'alter cluster reset replica');
  expect(await defaultsOf(first)).toEqual(SAFE);
});

test('so does one line of taos.cfg', async () => {
  const settings = { ...USERS_DEFAULTS, compatibleWith: 2.1 };
  const { first } = await startCluster({ dnodes: 3, settings });
  expect(await defaultsOf(first)).toEqual(OF_2_1);
});

test("a sender's database has three replicas from the third dnode on", async () => {
  const cluster = await startCluster({ dnodes: 2, settings: USERS_DEFAULTS });
  const createdBySender = async (db: string) => {
    const url = `${cluster.first.rest}/write?db=${db}&u=root&p=taosdata`;
    expect((await fetch(url, { method: 'POST', body: 'm v=1' })).status).toBe(204);
    return replicationOf(cluster.first, db);
  };
  expect(await createdBySender('pair')).toEqual({ replica: 1, quorum: 1 });
  await cluster.join();
  expect(await createdBySender('triple')).toEqual({ replica: 3, quorum: 2 });
  expect(await walOf(cluster.first, 'pair')).toEqual(SYNCED);
  expect(await replicationOf(cluster.first, 'pair')).toEqual({ replica: 1, quorum: 1 });
});

/** The options of `create database` and of each later `alter database`, and the `wal` and `fsync` in the end. */
type WalCase = readonly [statements: string, wal: number, fsync: number];

const WAL_CASES: readonly (readonly [Record<string, number>, readonly WalCase[]])[] = [
  [
    {},
    [
      ['wal 1', 1, 3000],
      ['wal 0', 0, 3000],
      ['wal 2', 2, 0],
      ['fsync 3000', 2, 3000],
      ['wal 1 fsync 0', 1, 0],
      ['; wal 1', 1, 3000],
      ['; wal 0', 2, 0],
      ['; fsync 500', 2, 500],
      ['wal 1; wal 2', 2, 0],
      ['wal 1; keep 100', 1, 3000],
      ['fsync 9000; wal 1', 1, 9000],
      ['wal 1 fsync 9000; wal 2', 2, 9000],
    ],
  ],
  [
    { walLevel: 1 },
    [
      ['', 1, 3000],
      ['wal 2', 2, 0],
    ],
  ],
  [
    { walLevel: 2 },
    [
      ['', 2, 0],
      ['wal 1', 1, 3000],
    ],
  ],
  [
    { fsync: 3000 },
    [
      ['', 2, 3000],
      ['wal 1; wal 2', 2, 3000],
    ],
  ],
  [{ walLevel: 2, fsync: 0 }, [['wal 1', 1, 0]]],
  [
    { compatibleWith: 2.1 },
    [
      ['wal 2', 2, 3000],
      ['; wal 2', 2, 3000],
    ],
  ],
  [
    { compatibleWith: 3.3 },
    [
      ['', 2, 0],
      ['wal_level 1', 1, 3000],
    ],
  ],
];

test.each(WAL_CASES)('fsync follows wal unless it is chosen, with %j', async (settings, cases) => {
  const dnode = await startDnode(settings);
  for (const [statements, wal, fsync] of cases) {
    const name = `n${++names}`;
    const [created, ...altered] = statements.split(';');
    await sql(dnode, `create database ${name} ${created}`);
    for (const options of altered) await sql(dnode, `alter database ${name} ${options}`);
    const stored = await dnode.core.coordinator.catalog('root').requireDatabase(name);
    expect(stored.options, statements).toMatchObject({ walLevel: wal, fsync });
  }
});

test('an upgrade keeps a WAL level that was chosen, and the options of existing databases', async () => {
  const former = { walLevel: 1, fsync: 3000 };
  const dnode = await startDnode({ ...former, maxFeatureLevel: Level.unsetSettings - 1 });
  await sql(dnode, 'create database old');
  await sql(dnode, 'alter cluster walLevel 1');
  await dnode.stop();
  dnode.change({ walLevel: [], fsync: [], maxFeatureLevel: BUILD_LEVEL });
  await dnode.startServing();
  await until(async () => expect(await settingOf(dnode, 'fsync')).toEqual(['3000', 'default']));
  expect(await defaultsOf(dnode)).toMatchObject(UNSYNCED);
  await sql(dnode, 'alter cluster reset walLevel');
  expect(await defaultsOf(dnode)).toMatchObject(SYNCED);
  expect(await walOf(dnode, 'old')).toEqual(UNSYNCED);
});

test('a raised level ends the stored defaults, but not what a statement has chosen', async () => {
  // These lines store what 0.7.0 stored for a file without them.
  const former = {
    replica: 1,
    quorum: 1,
    update: 0,
    newUserPrivilege: 'write',
    walLevel: 1,
    fsync: 3000,
  };
  const dnode = await startDnode({ ...former, maxFeatureLevel: Level.unsetSettings - 1 });
  await sql(dnode, 'alter cluster newUserPrivilege write');
  const restart = async (maxFeatureLevel: number) => {
    await dnode.stop();
    dnode.change({ ...USERS_DEFAULTS, update: [], walLevel: [], fsync: [], maxFeatureLevel });
    await dnode.startServing();
  };
  await restart(Level.unsetSettings - 1);
  expect((await settingOf(dnode, 'update'))[0]).toBe('0');
  await restart(BUILD_LEVEL);
  await until(async () => expect(await settingOf(dnode, 'update')).toEqual(['2', 'default']));
  expect(await settingOf(dnode, 'newUserPrivilege')).toEqual(['write', 'alter cluster']);
  expect(await defaultsOf(dnode)).toMatchObject({
    ...SYNCED,
    secondValue: 2,
    isNewUserRefused: false,
  });
});
