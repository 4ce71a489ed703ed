/**
 * Two replicas and an arbitrator, which votes for one when the other is down, under host failures,
 * link cuts and arbitrator outages. Two hosts run taosd and one runs tarbitrator; the mnode has two
 * members, so it also depends on the arbitrator.
 *
 * Only an in-sync replica may serve, and no acknowledged row may be lost or duplicated. Pause
 * durations are printed but not asserted.
 */
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { until, sql, isFull, skipUnless } from '@tdnode/testkit';
import { afterAll, expect, test, type TestContext } from 'vitest';
import {
  Load,
  NO_RESPONSE,
  byRole,
  expectEqualLogs,
  expectRefused,
  formCluster,
  rowsOrNone,
  untilInSync,
} from './failover-load.ts';
import { Lab, hasLab, type LabHost } from './lab.ts';

const WHY = 'network namespaces need root and iproute2';
const NOT_SYNCED = 0x0511;
const here = path.dirname(fileURLToPath(import.meta.url));
const program = path.resolve(here, '../../../tarbitrator/bin/tarbitrator.mjs');

let lab: Lab | undefined;
let arbitrator: ChildProcess | undefined;
afterAll(() => lab?.dispose());

/**
 * Returns the lab's cluster, created on first use, with all processes running and all replicas in
 * sync.
 */
async function cluster(context: TestContext): Promise<readonly [LabHost, LabHost]> {
  skipUnless(context, hasLab, WHY);
  if (lab === undefined) {
    lab = new Lab('arb', 3, {});
    launchArbitrator();
    await createCluster(lab.hosts.slice(0, 2));
  }
  lab.run('heal');
  const hosts = lab.hosts.slice(0, 2) as [LabHost, LabHost];
  for (const host of hosts) {
    lab.run('rejoin', host.name);
    if (!host.isRunning) host.launch();
  }
  if (arbitrator === undefined) launchArbitrator();
  await untilInSync(hosts, 'd');
  await untilInSync(hosts, 'safe');
  for (const host of hosts) await untilArbitrator(host, 'ready');
  return hosts;
}

function launchArbitrator(): void {
  const host = lab!.hosts[2]!;
  const folder = path.dirname(host.dataDir);
  const words = ['-g', host.logDir, '-D', `${folder}/votes`, '-c', `${folder}/cfg`];
  arbitrator = host.start(program, ...words);
}

async function killArbitrator(): Promise<void> {
  const child = arbitrator!;
  arbitrator = undefined;
  const ended = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await ended;
}

/**
 * Creates two databases: `d` goes on with one replica, and `safe` needs both.
 */
async function createCluster(hosts: readonly LabHost[]): Promise<void> {
  const [first] = hosts;
  await formCluster(hosts);
  // The running mnodes must take the arbitrator up, and restarted dnodes must remember it.
  await sql(first!, "alter cluster arbitrator 'hadoop3:6042'");
  for (const host of hosts) await untilArbitrator(host, 'ready');
  for (const [db, quorum] of [
    ['d', 1],
    ['safe', 2],
  ]) {
    await sql(first!, `create database ${db} replica 2 quorum ${quorum}`);
    await sql(first!, `create table ${db}.begin (ts timestamp, v int)`);
  }
}

async function untilArbitrator(host: LabHost, status: string): Promise<void> {
  await until(async () => {
    const rows = await rowsOrNone(host, 'show dnodes');
    return rows.some((row) => row[1] === 'hadoop3:6042' && row[4] === status && row[5] === 'arb');
  });
}

for (const [db, quorum] of [...(isFull ? [['d', 1] as const] : []), ['safe', 2] as const]) {
  test(`kill -9 of the leader, quorum ${quorum}`, async (context) => {
    const hosts = await cluster(context);
    const [leader, follower] = (await byRole(hosts, db)) as [LabHost, LabHost];
    const load = await Load.start(`${db}.killed`, [follower]);
    await killArbitrator();
    launchArbitrator(); // the arbitrator has the in-sync set
    for (const host of hosts) await untilArbitrator(host, 'ready');
    await leader.stop('SIGKILL');
    if (quorum === 1) {
      await load.untilProgress();
    } else {
      // The survivor has the only copy, so it serves reads and refuses writes.
      await until(
        async () => (await rowsOrNone(follower, `select * from ${db}.killed`)).length > 0,
      );
      await expectRefused(follower, `insert into ${db}.begin values (now, 1)`, NOT_SYNCED);
    }
    leader.launch();
    await untilInSync(hosts, db);
    await load.untilProgress();
    await load.end(`replica 2 and arbitrator, quorum ${quorum}, kill -9 of the master`, hosts);
    await expectEqualLogs(hosts, db);
  });
}

test("the leader's link is cut and restored", async (context) => {
  const hosts = await cluster(context);
  const [leader, follower] = (await byRole(hosts)) as [LabHost, LabHost];
  const load = await Load.start('d.unplugged', [follower]);
  lab!.run('isolate', leader.name);
  await load.untilProgress();
  lab!.run('rejoin', leader.name);
  await untilInSync(hosts, 'd');
  await load.end("replica 2 and arbitrator, the master's cable pulled", hosts);
  await expectEqualLogs(hosts);
});

test('both replicas serve without the arbitrator, but failover waits until it is back', async (context) => {
  const hosts = await cluster(context);
  const [leader, follower] = (await byRole(hosts)) as [LabHost, LabHost];
  const load = await Load.start('d.alone', [follower]);
  await killArbitrator();
  for (const host of hosts) await untilArbitrator(host, 'offline');
  await load.untilProgress();
  await leader.stop('SIGKILL');
  await expectRefused(follower, 'insert into d.begin values (now, 1)');
  launchArbitrator();
  await load.untilProgress();
  leader.launch();
  await untilInSync(hosts, 'd');
  await load.end(
    'replica 2, the arbitrator killed, then the master, then the arbitrator back',
    hosts,
  );
  await expectEqualLogs(hosts);
});

test('an out-of-sync replica is not elected, even with the arbitrator available', async (context) => {
  const hosts = await cluster(context);
  const [leader, follower] = (await byRole(hosts)) as [LabHost, LabHost];
  const load = await Load.start('d.behind', [leader]);
  await follower.stop('SIGKILL');
  await load.untilProgress();
  const ended = load.end('replica 2 and arbitrator, the other one away', [leader]);
  const { end } = await ended;
  await leader.stop('SIGKILL');
  follower.launch();
  // Until the process listens, the connection fails. No response may have rows.
  await until(async () => {
    const response = await follower.sql('select count(*) from d.behind');
    if (response.status !== 'error')
      throw new Error(`it has answered: ${JSON.stringify(response)}`);
    return response.code !== NO_RESPONSE;
  });
  leader.launch();
  await untilInSync(hosts, 'd');
  for (const host of hosts)
    expect(await sql(host, 'select count(*) from d.behind')).toEqual([[end]]);
  await expectEqualLogs(hosts);
});

test('rolling restart', async (context) => {
  const hosts = await cluster(context);
  const load = await Load.start('d.rolling', hosts);
  for (const host of hosts) {
    await host.stop('SIGTERM');
    host.launch();
    await untilInSync(hosts, 'd');
  }
  const { writer, reader } = await load.end('replica 2 and arbitrator, rolling restart', hosts);
  expect([writer.failures, reader.failures]).toEqual([{}, {}]);
  await expectEqualLogs(hosts);
});
