/**
 * A client's view of host failures, link cuts and restarts, with three hosts, replica 3, quorum 2,
 * one retrying single-row writer and one reader.
 *
 * No acknowledged row may be lost or duplicated, no read may miss an earlier acknowledged write,
 * and all replicas must end with the same WAL. Pause durations depend on the machine, so they are
 * printed but not asserted.
 */
import { until, sql, isFull, skipUnless } from '@tdnode/testkit';
import { afterAll, expect, test, type TestContext } from 'vitest';
import {
  Load,
  byRole,
  expectEqualLogs,
  expectRefused,
  formCluster,
  rowsOrNone,
  untilInSync,
} from './failover-load.ts';
import { Lab, hasLab, type LabHost } from './lab.ts';

const WHY = 'network namespaces need root and iproute2';
const ROWS_MISSED = isFull ? 1_000_000 : 100_000;
const ROWS_PER_STATEMENT = 5000;

let lab: Lab | undefined;
afterAll(() => lab?.dispose());

/**
 * Returns the lab's cluster, created on first use, with all processes running and all replicas in
 * sync.
 */
async function cluster(context: TestContext): Promise<readonly [LabHost, LabHost, LabHost]> {
  skipUnless(context, hasLab, WHY);
  if (lab === undefined) {
    lab = new Lab('over', 3);
    await createCluster(lab.hosts);
  }
  lab.run('heal');
  for (const host of lab.hosts) {
    lab.run('rejoin', host.name);
    if (!host.isRunning) host.launch();
  }
  await untilInSync(lab.hosts, 'd');
  return lab.hosts as [LabHost, LabHost, LabHost];
}

async function createCluster(hosts: readonly LabHost[]): Promise<void> {
  const [first] = hosts as [LabHost];
  await formCluster(hosts);
  // A small memtable, so that a long-absent replica needs a snapshot instead of the WAL.
  await sql(first, 'create database d replica 3 quorum 2 cache 1 blocks 3');
  await sql(first, 'create table d.begin (ts timestamp, v int)');
}

test('kill -9 of the leader', async (context) => {
  const hosts = await cluster(context);
  const [leader, ...followers] = await byRole(hosts);
  const load = await Load.start('d.killed', followers);
  await leader!.stop('SIGKILL');
  await load.untilProgress();
  leader!.launch();
  await untilInSync(hosts, 'd');
  await load.end('kill -9 of the master', hosts);
  await expectEqualLogs(hosts);
});

test("the leader's link is cut and restored", async (context) => {
  const hosts = await cluster(context);
  const [leader, ...followers] = await byRole(hosts);
  const load = await Load.start('d.unplugged', followers);
  lab!.run('isolate', leader!.name);
  await load.untilProgress();
  lab!.run('rejoin', leader!.name);
  await untilInSync(hosts, 'd');
  await load.end("the master's cable pulled", hosts);
  await expectEqualLogs(hosts);
});

// The model of a cluster's life has such links in every run.
if (isFull)
  test("a one-way partition drops the leader's outgoing packets", async (context) => {
    const hosts = await cluster(context);
    const [leader, ...followers] = await byRole(hosts);
    const load = await Load.start('d.mute', followers);
    for (const { name } of followers) lab!.run('cut1', leader!.name, name);
    await load.untilProgress();
    lab!.run('heal');
    await untilInSync(hosts, 'd');
    await load.end('what the master sends vanishes', hosts);
    await expectEqualLogs(hosts);
  });

test('all killed at once, two restarted', async (context) => {
  const hosts = await cluster(context);
  const [leader, ...followers] = await byRole(hosts);
  const load = await Load.start('d.dark', followers);
  await Promise.all(hosts.map((host) => host.stop('SIGKILL')));
  for (const host of followers) host.launch();
  await load.untilProgress();
  leader!.launch();
  await untilInSync(hosts, 'd');
  await load.end('all killed, two restarted', hosts);
  await expectEqualLogs(hosts);
});

// The rolling upgrade restarts real processes in every run.
if (isFull)
  test('rolling restart', async (context) => {
    const hosts = await cluster(context);
    const load = await Load.start('d.rolling', hosts);
    for (const host of hosts) {
      await host.stop('SIGTERM');
      host.launch();
      await untilInSync(hosts, 'd');
    }
    const { writer, reader } = await load.end('rolling restart', hosts);
    expect([writer.failures, reader.failures]).toEqual([{}, {}]);
    await expectEqualLogs(hosts);
  });

test('a follower that was offline catches up while writes continue', async (context) => {
  const hosts = await cluster(context);
  const [leader, follower] = (await byRole(hosts)) as [LabHost, LabHost];
  const load = await Load.start(
    'd.away',
    hosts.filter((host) => host !== follower),
  );
  await follower.stop('SIGKILL');
  await sql(leader, 'create table d.bulk (ts timestamp, v int)');
  const ends = Array.from({ length: ROWS_MISSED / ROWS_PER_STATEMENT }, (_, i) => i);
  for (const i of ends) await sql(leader, bulkInsert(i * ROWS_PER_STATEMENT));
  const begin = performance.now();
  follower.launch();
  await untilInSync(hosts, 'd');
  const caughtUp = Math.round(performance.now() - begin);
  await load.untilProgress();
  await load.end(`a slave away for ${ROWS_MISSED} rows, in sync again after ${caughtUp} ms`, hosts);
  await expectEqualLogs(hosts);
  await leader.stop('SIGKILL');
  const sum = (ROWS_MISSED * (ROWS_MISSED - 1)) / 2;
  const total = 'select count(*), sum(v) from d.bulk';
  await until(async () => expect(await rowsOrNone(follower, total)).toEqual([[ROWS_MISSED, sum]]));
});

test('replica 2 without an arbitrator: the leader serves without its follower, but the follower waits for its leader', async (context) => {
  const hosts = await cluster(context);
  await sql(hosts[0], 'create database two replica 2 quorum 1');
  await sql(hosts[0], 'create table two.begin (ts timestamp, v int)');
  await untilInSync(hosts, 'two', 2);
  const [leader, follower] = (await byRole(hosts, 'two')) as [LabHost, LabHost];
  const others = hosts.filter((host) => host !== leader);
  const load = await Load.start('two.s', others);
  await leader.stop('SIGKILL');
  await expectRefused(follower, 'insert into two.begin values (now, 1)');
  leader.launch();
  await load.untilProgress();
  await untilInSync(hosts, 'two', 2);
  const [first, second] = (await byRole(hosts, 'two')) as [LabHost, LabHost];
  await second.stop('SIGKILL');
  expect(await first.sql('insert into two.begin values (now, 2)')).toMatchObject({ code: 0 });
  second.launch();
  await load.untilProgress();
  await untilInSync(hosts, 'two', 2);
  await load.end('replica 2, the master killed and back, then the slave', hosts);
  await expectEqualLogs([leader, follower], 'two');
});

function bulkInsert(from: number): string {
  const rows = Array.from({ length: ROWS_PER_STATEMENT }, (_, i) => from + i);
  return `insert into d.bulk values ${rows.map((v) => `(${1_500_000_000_000 + v},${v})`).join('')}`;
}
