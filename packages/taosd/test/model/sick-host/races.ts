/**
 * Orders of events that random faults almost never produce. A busy machine can spoil the order,
 * but every order must be linearizable, so that fails no test.
 */
import { waitAtMost } from '@tdnode/common';
import { pause, until } from '@tdnode/testkit';
import { expect } from 'vitest';
import { setDisk } from '../../faulty-disk/faulty-disk.ts';
import type { Taosd } from '../../harness.ts';
import { History } from './history.ts';
import type { Site, Table } from './site.ts';

/** Peers close the connection to a silent dnode within 1.5 election timeouts. */
const TIMEOUTS_TO_DISCONNECT = 1.7;
/** Enough for a read that does not wait for a commit. */
const READ_MS = 500;
/** A call to another dnode times out after 30 s, whether or not the router has noticed its silence. */
const BEFORE_CALL_TIMEOUT_MS = 28_000;

/** Reads arrive while only the leader has a row, and then the other replicas go on without that row. */
export async function loseUncommittedRow(site: Site, table: Table): Promise<void> {
  const { history, leader, followers } = await prepare(site, table);
  for (const { dataDir } of followers) setDisk(dataDir, 'writes hang');
  const { response } = await untilLogged(leader, table, () => history.insert(leader));
  // One read for each replica, in case they take turns. A read that waits goes on after the failover.
  const reads = site.dnodes.map(() => history.read(leader));
  await pause(READ_MS);

  process.kill(leader.pid, 'SIGSTOP');
  // The followers have the row in memory, and would write it when their disks return.
  await Promise.all(followers.map((dnode) => dnode.stop('SIGKILL')));
  for (const { dataDir } of followers) setDisk(dataDir, 'sound');
  await Promise.all(followers.map((dnode) => dnode.start()));
  await until(() => history.read(followers[0]!));
  process.kill(leader.pid, 'SIGCONT');

  await Promise.all([response, ...reads]);
  await history.expectLinearizable();
}

/** A delete commits while its coordinator is cut off, and new rows arrive before the coordinator retries. */
export async function loseDeleteResponse(site: Site, table: Table): Promise<void> {
  const { history, leader, followers } = await prepare(site, table);
  const coordinator = followers[0]!;
  // This holds up the commit, and so the response, until the connection is gone.
  for (const { dataDir } of followers) setDisk(dataDir, 'writes hang');
  const { response } = await untilLogged(leader, table, () => history.delete(coordinator));
  process.kill(coordinator.pid, 'SIGSTOP');
  await pause(TIMEOUTS_TO_DISCONNECT * site.electionTimeoutMs);
  for (const { dataDir } of followers) setDisk(dataDir, 'sound');

  // The insert leaves out a row, whose absence shows the read that the delete has taken effect.
  await until(() => history.insert(leader, {}, [0]));
  await until(() => history.read(leader));
  process.kill(coordinator.pid, 'SIGCONT');

  await response;
  await history.expectLinearizable();
}

/** Without DDL, a hung disk blocks only an engine, so its dnode stays connected and says nothing. */
export async function silenceLeader(site: Site, table: Table): Promise<void> {
  const { history, leader, followers } = await prepare(site, table);
  setDisk(leader.dataDir, 'writes hang');
  const writeAndRead = async (): Promise<string> => {
    await until(() => history.insert(followers[0]!));
    await until(() => history.read(followers[1]!));
    return 'served';
  };
  expect(await waitAtMost(BEFORE_CALL_TIMEOUT_MS, writeAndRead())).toBe('served');
  setDisk(leader.dataDir, 'sound');
  await history.expectLinearizable();
}

/** Starts a history with rows. The reads fill each dnode's caches, so that the race needs no mnode. */
async function prepare(
  site: Site,
  table: Table,
): Promise<{ history: History; leader: Taosd; followers: Taosd[] }> {
  const { byVgroup } = await site.untilHealthy();
  const leader = byVgroup.get(table.vgId)!;
  const history = new History(site, table);
  await until(() => history.insert(leader));
  for (const dnode of site.dnodes) await until(() => history.read(dnode));
  return { history, leader, followers: site.others(leader) };
}

/** Starts a write, and waits until it is in the leader's WAL or has ended. */
async function untilLogged(
  leader: Taosd,
  { vgId }: Table,
  write: () => Promise<boolean>,
): Promise<{ response: Promise<boolean> }> {
  const metric = `tdnode_vnode_log_version{vgroup="${vgId}",db="d"}`;
  const logVersion = async (): Promise<number | undefined> => (await leader.metrics())[metric];
  const before = await logVersion();
  expect(before, metric).toBeDefined();
  let hasEnded = false;
  const response = write().finally(() => (hasEnded = true));
  await until(async () => hasEnded || (await logVersion()) !== before);
  return { response };
}
