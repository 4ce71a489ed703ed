/** What a new mnode leader waits for before it answers, once the last leader's host has died. */
import { READ_LEASE_MS } from '@tdnode/contracts';
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { GrantedLeases } from '../src/mnode/granted-leases.ts';

afterEach(() => void vi.restoreAllMocks());

const mnodeOf = ({ core }: LocalDnode) => core.dnode.mnode.local;

async function leaderAmong(dnodes: readonly LocalDnode[]): Promise<LocalDnode> {
  let leader: LocalDnode | undefined;
  await until(() => (leader = dnodes.find((one) => mnodeOf(one)?.hasLease)) !== undefined);
  return leader!;
}

/** Waits until three mnodes have been in sync for longer than a read lease. */
async function settledLeader(cluster: LocalCluster): Promise<LocalDnode> {
  await until(async () => {
    const roles = (await sql(cluster.first, 'show mnodes')).map((row) => String(row[2]));
    expect(roles.toSorted()).toEqual(['master', 'slave', 'slave']);
  });
  await cluster.advance(10 * READ_LEASE_MS);
  return leaderAmong(cluster.dnodes);
}

/** Returns whether the successor assumes that the leader's dnode has a read lease. */
async function isLeaseAssumed(end: (leader: LocalDnode) => Promise<void>): Promise<boolean> {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  for (;;) {
    const old = await settledLeader(cluster);
    const { dnodeId } = old.core.dnode;
    const { term } = mnodeOf(old)!.report();
    const grant = vi.spyOn(GrantedLeases.prototype, 'grant');
    await end(old);
    const successor = await leaderAmong(cluster.dnodes.filter((one) => one !== old));
    const holders = grant.mock.calls.map(([holder]) => holder);
    grant.mockRestore();
    await sql(successor, 'create database if not exists d');
    expect(holders).not.toEqual([]);
    if (mnodeOf(successor)?.report().term === term + 1) return holders.includes(dnodeId);
    // After a split vote, the successor cannot rule out another leader in between.
    await old.kill();
    await old.start();
  }
}

test("nothing waits for the read lease of a dead leader's host", async () => {
  expect(await isLeaseAssumed((leader) => leader.kill())).toBe(false);
});

test('it is recalled after a handover, which does not wait for pledges', async () => {
  expect(await isLeaseAssumed((leader) => mnodeOf(leader)!.handOver())).toBe(true);
});
