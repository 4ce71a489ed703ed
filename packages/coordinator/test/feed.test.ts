/** The change feed, while vgroups move, split, fail over and are restored. */
import { startCluster, startDnode, type LocalDnode } from '@tdnode/testcluster';
import {
  MeterLoad,
  createMeters,
  endPoint,
  isFull,
  sql,
  temporaryFolder,
  until,
} from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { SteadyConsumer } from '../../websocket/test/steady-consumer.ts';
import { TmqClient, type TmqRow } from '../../websocket/test/tmq-client.ts';

const MIB = 1024 ** 2;

async function consumerOn(dnode: LocalDnode, group = 'g', topic = 't'): Promise<TmqClient> {
  const client = await TmqClient.subscribe(dnode, { group, topics: [topic] });
  onTestFinished(() => client.close());
  return client;
}

async function take(client: TmqClient, count: number): Promise<TmqRow[]> {
  const rows: TmqRow[] = [];
  await until(async () => rows.push(...(await client.poll())) >= count);
  return rows;
}

/** The values of `v` by table, each at its first delivery. */
class Deliveries {
  readonly byTable = new Map<string | undefined, Set<number>>();

  readonly add = (rows: readonly TmqRow[]): void => {
    for (const { table, values } of rows)
      this.byTable.set(
        table,
        (this.byTable.get(table) ?? new Set<number>()).add(Number(values[1])),
      );
  };

  get lists(): number[][] {
    return Array.from(this.byTable.values(), (values) => [...values]);
  }
}

function rounds(tables: number, count: number): number[][] {
  return Array.from({ length: tables }, () => Array.from({ length: count }, (_, v) => v));
}

function insertRound(dnode: LocalDnode, tables: number, v: number): Promise<unknown> {
  const clauses = Array.from(
    { length: tables },
    (_, i) => `d.t${i} (ts, v) values (now - ${v}h, ${v})`,
  );
  return sql(dnode, `insert into ${clauses.join(' ')}`);
}

async function vgroupIds(dnode: LocalDnode): Promise<number[]> {
  return (await sql(dnode, 'show d.vgroups')).map(([id]) => Number(id));
}

test('a group that was offline gets flushed rows from a vgroup that has moved twice', async () => {
  const cluster = await startCluster({ dnodes: 0 });
  const first = await cluster.join({ role: 1 });
  let holder = await cluster.join();
  await sql(first, 'create database d');
  await createMeters(first, 'd', 3);
  await sql(first, 'flush database d'); // so that a new replica needs a snapshot
  await sql(first, 'create topic t as stable d.meters');
  await (await consumerOn(first)).unsubscribe();
  for (let v = 0; v < 4; v += 2) {
    await insertRound(first, 3, v);
    await sql(first, 'flush database d');
    await insertRound(first, 3, v + 1);
    const next = await cluster.join();
    await sql(first, `drop dnode '${endPoint(holder)}'`);
    await until(() => !holder.isRunning);
    holder = next;
  }
  expect(holder.fs.list('/data/vnode/vnode2/wal_earlier')).not.toEqual([]);
  await holder.kill();
  await holder.start();
  const deliveries = new Deliveries();
  deliveries.add(await take(await consumerOn(first), 12));
  expect(deliveries.lists).toEqual(rounds(3, 4));
});

test('a new replica is in sync only once it has the unread rows, so they survive the first host', async () => {
  const cluster = await startCluster({ dnodes: 0 });
  const first = await cluster.join({ role: 1, balance: 0 });
  const holder = await cluster.join({ balance: 0 });
  await sql(first, 'create database d');
  await createMeters(first, 'd', 3);
  await sql(first, 'flush database d'); // so that a new replica needs a snapshot
  await sql(first, 'create topic t as stable d.meters');
  await (await consumerOn(first)).unsubscribe();
  await insertRound(first, 3, 0);
  await sql(first, 'flush database d');
  for (let i = 0; i < 2; i++) await cluster.join({ balance: 0 });
  await sql(first, 'alter database d replica 3');
  await until(async () => (await sql(first, 'show d.vgroups'))[0]![3] === 3);
  await holder.kill();
  expect(await take(await consumerOn(first), 3)).toHaveLength(3);
});

test('rows of moved tables keep their order through two splits, also long after splitGrace', async () => {
  const first = await startDnode({ splitGrace: 0 });
  await sql(first, 'create database d');
  await createMeters(first, 'd', 8);
  await sql(first, 'create topic t as stable d.meters');
  await (await consumerOn(first)).unsubscribe();
  for (let v = 0; v < 3; v++) {
    await insertRound(first, 8, v);
    if (v < 2) await sql(first, `split vgroup ${(await vgroupIds(first)).at(-1)}`);
  }
  await sql(first, 'compact database d');
  await first.stop();
  await first.start();
  for (const group of ['g', 'new']) {
    const deliveries = new Deliveries();
    deliveries.add(await take(await consumerOn(first, group), 24));
    expect(deliveries.lists).toEqual(rounds(8, 3));
  }
});

test('once a split has forgotten its moved tables, their unread rows are an error', async () => {
  const first = await startDnode({ splitGrace: 0 });
  await sql(first, 'create database d wal_retention_period 1');
  await createMeters(first, 'd', 4);
  await sql(first, 'create topic t as stable d.meters');
  await (await consumerOn(first)).unsubscribe();
  await insertRound(first, 4, 0);
  await sql(first, 'split vgroup 2');
  const isLost = async (): Promise<boolean> => {
    const client = await consumerOn(first);
    const message = await client.poll().then(() => '', String);
    await client.unsubscribe();
    return message.includes('rows were missed');
  };
  await until(isLost);
  await sql(first, 'drop consumer group g on t');
  const client = await consumerOn(first);
  await insertRound(first, 4, 1);
  expect((await take(client, 4)).map(({ values }) => values[1])).toEqual([1, 1, 1, 1]);
});

test('two consumers get every row in order while dnodes are killed, a vgroup splits and the schema changes', async () => {
  const cluster = await startCluster({
    dnodes: 3,
    settings: {
      numOfMnodes: 3,
      minTablesPerVnode: 4,
      tableIncStepPerVnode: 4,
      maxVgroupsPerDb: 2,
    },
  });
  const { first, dnodes } = cluster;
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 8);
  await sql(first, 'create topic t as stable d.meters');
  const deliveries = new Deliveries();
  const consumers = [0, 1].map(() => new SteadyConsumer(dnodes, 't', deliveries.add));
  const load = new MeterLoad(dnodes, 'd', 8);
  onTestFinished(async () => {
    await Promise.all([load, ...consumers].map((one) => one.stop()));
  });
  await load.start();
  await sql(first, `split vgroup ${(await vgroupIds(first))[0]}`);
  await sql(first, 'alter table d.meters add tag site int');
  for (const dnode of dnodes) {
    await dnode.kill();
    await load.more();
    await dnode.start();
    await cluster.untilReady(dnode);
    await load.more();
  }
  await load.stop();
  const acknowledged = () => deliveries.lists.map((list) => list.filter((v) => v < load.rounds));
  await until(() => expect(acknowledged()).toEqual(rounds(8, load.rounds)));
  expect(consumers.flatMap(({ gaps }) => gaps)).toEqual([]);
});

test('a stalled consumer costs bounded disk space, and gets an error for its gap', async () => {
  const { first } = await startCluster({ settings: { feedMaxSize: 1 }, walSegmentBytes: MIB });
  await sql(first, 'create database d cache 4 blocks 3');
  await sql(first, 'create table d.t (ts timestamp, pad binary(10000))');
  await sql(first, 'create topic t as select * from d.t');
  const client = await consumerOn(first);
  let walMib = 0;
  const [pad, start] = ['x'.repeat(10_000), Date.now() - 86_400_000];
  const wal = '/data/vnode/vnode2/wal';
  // 46 or 122 MiB are written.
  const statements = isFull ? 160 : 60;
  for (let i = 0; i < statements; i++) {
    const rows = Array.from({ length: 80 }, (_, row) => `(${start + i * 80 + row}, '${pad}')`);
    await sql(first, `insert into d.t values ${rows.join('')}`);
    const sizes = first.fs.list(wal).map((name) => first.fs.readFile(`${wal}/${name}`).length);
    walMib = Math.max(walMib, sizes.reduce((a, b) => a + b) / MIB);
  }
  expect(walMib).toBeLessThan(2 + 16);
  await expect(take(client, statements * 80)).rejects.toThrow(/rows were missed/);
});

test('topics come back with undrop and restore, and a restored table is read from its next row', async () => {
  const backups = temporaryFolder('backups');
  const first = await startDnode({ backupTarget: `file://${backups}` });
  await sql(first, 'create database d');
  await createMeters(first, 'd', 2);
  await sql(first, 'create topic t as stable d.meters');
  await insertRound(first, 2, 0);
  const before = await consumerOn(first);
  await take(before, 2);
  await before.commit();
  await before.unsubscribe();
  await insertRound(first, 2, 1);
  await sql(first, 'backup database d');
  await sql(first, 'drop database d');
  expect(await sql(first, 'show topics')).toEqual([]);
  await sql(first, 'undrop database d');
  const client = await consumerOn(first);
  expect((await take(client, 2)).map(({ values }) => values[1])).toEqual([1, 1]);
  await sql(first, 'restore table d.t0 as again');
  await sql(first, 'insert into d.again (ts, v) values (now, 7)');
  expect(await take(client, 1)).toMatchObject([{ table: 'again', values: [expect.anything(), 7] }]);
  await sql(first, 'drop database d');
  await expect(take(client, 1)).rejects.toThrow(/no topic|no database/);
  await sql(first, 'restore database d');
  await insertRound(first, 2, 2);
  expect((await take(await consumerOn(first), 2)).map(({ values }) => values[1])).toEqual([2, 2]);
});

test('a continuous query counts the rows of a restored child table', async () => {
  const backups = temporaryFolder('backups');
  const settings = { backupTarget: `file://${backups}`, maxFirstStreamCompDelay: 1000 };
  const first = await startDnode(settings);
  await sql(first, 'create database d');
  await createMeters(first, 'd', 2);
  await insertRound(first, 2, 1);
  await sql(first, 'backup database d');
  await sql(first, 'drop table d.t1');
  await sql(first, 'create table d.r as select count(*) as n from d.meters interval(1s)');
  const total = async (): Promise<unknown> => (await sql(first, 'select sum(n) from d.r'))[0]?.[0];
  await until(async () => (await total()) === 1);
  await sql(first, 'restore table d.t1');
  await until(async () => expect(await total()).toBe(2));
});
