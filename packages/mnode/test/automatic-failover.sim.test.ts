/** With the defaults, a failover loses no acknowledged row, also with fewer than three replicas. */
import { SOUND_LINK, startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { USERS_DEFAULTS, objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { addArbitrator } from './local-arbitrator.ts';

const SILENT_LINK = { ...SOUND_LINK, isSilent: true };
/** Shorter than a leader goes on without its followers, and longer than a write takes. */
const CUT_OFF_MS = 300;
const SETTINGS = { ...USERS_DEFAULTS, numOfMnodes: 3, balance: 0, adjustMaster: 0 };

function insert(dnode: LocalDnode, value: number): string {
  const time = Math.floor(dnode.clock.now() / 1e6) * 1e6 + value;
  return `insert into d.t values (${time}, ${value})`;
}

async function valuesOf(dnode: LocalDnode): Promise<unknown[]> {
  return (await sql(dnode, 'select v from d.t order by ts')).flat();
}

/** Starts three dnodes and an arbitrator. The database ends up with two replicas, and has the row 1. */
async function startPair(statements: readonly string[]) {
  const cluster = await startCluster({ dnodes: 3, settings: SETTINGS });
  const { first } = cluster;
  await addArbitrator(cluster);
  const [create, ...alters] = statements;
  await sql(first, create!);
  await sql(first, 'create table d.t (ts timestamp, v int)');
  for (const alter of alters) await sql(first, alter);
  const vnodes = async () =>
    (await objectsOf(first, 'show cluster vnodes')).filter((row) => row['db'] === 'd');
  await until(async () =>
    expect((await vnodes()).map((row) => String(row['status'])).toSorted()).toEqual([
      'master',
      'slave',
    ]),
  );
  // The arbitrator learns that both replicas are in sync.
  await cluster.advance(2000);
  const master = (await vnodes()).find((row) => row['status'] === 'master')!;
  const leader = cluster.dnodes[Number(master['dnode']) - 1]!;
  await sql(leader, insert(leader, 1));
  expect(await valuesOf(leader)).toEqual([1]);
  return { cluster, leader, others: cluster.dnodes.filter((one) => one !== leader) };
}

/** Writes and reads the row 2 through a leader that no other dnode hears, and then kills that leader. */
async function loseLeader(cluster: LocalCluster, leader: LocalDnode) {
  for (const other of cluster.dnodes)
    if (other !== leader) cluster.setLink(leader, other, SILENT_LINK);
  const writing = leader.sql(insert(leader, 2)).then(({ status }) => status === 'succ');
  const reading = cluster.advance(CUT_OFF_MS / 3).then(() => valuesOf(leader));
  // The kill resets the requests that still wait.
  const outcomes = Promise.allSettled([writing, reading]);
  await cluster.advance(CUT_OFF_MS);
  await leader.kill();
  const [written, read] = await outcomes;
  return {
    isAcknowledged: written.status === 'fulfilled' && written.value,
    isSeen: read.status === 'fulfilled' && read.value.includes(2),
  };
}

test.each([
  ['created so', ['create database d replica 2']],
  ['grown from one', ['create database d replica 1', 'alter database d replica 2']],
  ['shrunk from three', ['create database d', 'alter database d replica 2']],
  ['mended', ['create database d replica 2 wal 1', 'alter database d wal 2']],
])(
  'two replicas, %s, show no row that a failover loses, and go on with one',
  async (_, statements) => {
    const { cluster, leader, others } = await startPair(statements);
    expect(await loseLeader(cluster, leader)).toEqual({ isAcknowledged: false, isSeen: false });
    const survivor = others[0]!;
    await until(() => sql(survivor, insert(survivor, 3)));
    expect(await valuesOf(survivor)).toEqual([1, 3]);
  },
);

test('with wal 1, the same failover loses an acknowledged row', async () => {
  const { cluster, leader, others } = await startPair(['create database d replica 2 wal 1']);
  expect(await loseLeader(cluster, leader)).toEqual({ isAcknowledged: true, isSeen: true });
  await until(async () => expect(await valuesOf(others[0]!)).toEqual([1]));
});
