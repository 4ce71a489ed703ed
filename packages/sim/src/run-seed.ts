/**
 * Runs one seed: first with faults, then without. In the end, every replica must have each
 * acknowledged write exactly once.
 */
import { CUT_TAIL_WAIT_MS, replicas, votersAndStandby, type Config } from '@tdnode/sync';
import { Cluster, type SeedOptions } from './cluster.ts';
import { TICK_MS } from './process.ts';
import { CheckError } from './check-error.ts';
import { Faults } from './faults.ts';
import { SNAPSHOT_KINDS } from './file-damage.ts';
import type { Operation } from './history.ts';
import { checkLateResponses } from './late-responses.ts';
import type { SimNode } from './node.ts';
import type { MachineKind } from './process.ts';

/** The number of events in the phase with faults. */
const EVENTS = 2500;
/** The number of events between full reads on the leader, and between follower reads. */
const READ_EVENTS = 250;
const FOLLOWER_READ_EVENTS = 25;
const CONVERGE_MS = 20_000;
/** The maximum time that a write may wait for its response without faults. */
const RESPONSE_TIMEOUT_MS = 1000;
/** After this long a leader keeps no log for a follower that is down. */
const OFFLINE_MS = 12 * TICK_MS;
const ISOLATED_MS = 45 * TICK_MS;
const SURVIVED_MS = 120 * TICK_MS;

/** The statistics of one run. */
export interface SeedReport {
  readonly seed: number;
  readonly machine: MachineKind;
  readonly events: number;
  readonly failOvers: number;
  readonly crashes: number;
  readonly acknowledged: number;
  /** Snapshot installs. The next three count rollbacks, membership changes and follower reads. */
  readonly installs: number;
  readonly rollbacks: number;
  readonly changes: number;
  readonly followerReads: number;
  /** Power failures of all hosts. `lost` counts the replicas that had to be replaced. */
  readonly blackouts: number;
  readonly lost: number;
  /** Files that `FileDamage` has damaged. */
  readonly damagedFiles: number;
  /** WALs whose synced end was zeroed. */
  readonly zeroedLogs: number;
  /** The initial number of voters. */
  readonly replicas: number;
  /** Whether the run had an arbitrator host. */
  readonly hasArbitrator: boolean;
  readonly quorum: number | 'majority';
}

/** A failed seed, with the command that reproduces it. */
export class SeedError extends Error {
  override readonly name = 'SeedError';
  readonly seed: number;

  constructor(seed: number, cause: unknown) {
    const what = cause instanceof Error ? cause.message : String(cause);
    super(
      `seed ${seed}: ${what}\n  again: node scripts/sim.mjs ${seed} 1 (append trace for a full trace)`,
      { cause },
    );
    this.seed = seed;
  }
}

/** Runs one seed; throws SeedError. */
export async function runSeed(seed: number, options: SeedOptions = {}): Promise<SeedReport> {
  try {
    const cluster = new Cluster(seed, options);
    await withFaults(cluster);
    await checkHealed(cluster, await converge(cluster));
    await checkRestarted(cluster);
    const members = await converge(cluster);
    if (cluster.random.next() < 0.5) {
      await checkUndisturbed(cluster, members);
      await checkLateResponses(cluster);
    } else {
      await checkSurvived(cluster, members);
    }
    return reportOf(seed, cluster);
  } catch (error) {
    throw new SeedError(seed, error);
  }
}

function reportOf(seed: number, { queue, history, group, arbitrator }: Cluster): SeedReport {
  return {
    seed,
    machine: group.kind,
    events: queue.count,
    failOvers: history.failOvers,
    ...history.counts,
    acknowledged: history.operations.filter(({ state }) => state === 'acknowledged').length,
    replicas: group.config.voters.length,
    hasArbitrator: arbitrator !== undefined,
    quorum: group.style.quorum,
  };
}

/** Runs `EVENTS` events with faults and periodic reads. */
async function withFaults(cluster: Cluster): Promise<void> {
  const faults = new Faults(cluster);
  const { queue } = cluster;
  while (queue.count < EVENTS) {
    await cluster.step();
    if (queue.count % READ_EVENTS === 0 && cluster.leader !== undefined)
      cluster.checkers.checkLeader(cluster.leader);
    if (queue.count % FOLLOWER_READ_EVENTS === 0) cluster.readAnywhere();
  }
  faults.stop();
}

/**
 * Waits, without faults, until all members catch up under writes. Then stops the writes, and checks
 * that one last write is acknowledged and that all members agree. Returns the members.
 */
async function converge(cluster: Cluster): Promise<SimNode[]> {
  let end = cluster.queue.now + CONVERGE_MS;
  let hasWaitedForGone = false;
  cluster.isWriting = true;
  let last:
    | { readonly operation: Operation; readonly term: number; readonly at: number }
    | undefined;
  await cluster.run(10 * TICK_MS);
  for (;;) {
    await cluster.run(5 * TICK_MS);
    for (const node of cluster.nodes.values()) cluster.restart(node);
    cluster.arbitrator?.start();
    cluster.sweep();
    cluster.damage.scrub();
    if (cluster.queue.now > end && !hasWaitedForGone && mayWaitForGone(cluster)) {
      hasWaitedForGone = true;
      end += CUT_TAIL_WAIT_MS;
    }
    if (cluster.queue.now > end) throw new CheckError(`does not converge: ${describe(cluster)}`);
    if (cluster.isWriting && isCaughtUp(cluster)) cluster.isWriting = false;
    const members = cluster.isWriting ? undefined : settled(cluster);
    if (last?.operation.state === 'acknowledged' && members !== undefined) {
      cluster.checkers.checkEnd(members);
      return members;
    }
    const { leader } = cluster;
    if (leader === undefined || (last === undefined && members === undefined)) continue;
    const { term } = leader.replica!;
    // Retry after a leader change or a refusal, but wait for an accepted write.
    const isOpen = last?.term === term && last.operation.state === 'unknown';
    if (!isOpen) last = { operation: cluster.write(leader, 1)[0]!, term, at: cluster.queue.now };
    else if (cluster.queue.now - last!.at > RESPONSE_TIMEOUT_MS)
      throw new CheckError(
        `a write is not answered while nothing follows it: ${describe(cluster)}`,
      );
  }
}

/** Whether the group has no leader, and a replica with a cut tail may be waiting for one that is gone. */
function mayWaitForGone({ leader, nodes }: Cluster): boolean {
  const known = [...nodes.values()].flatMap(({ replica }) =>
    replica === undefined ? [] : replicas(replica.config.config),
  );
  return leader === undefined && known.some((id) => nodes.get(id)?.isUp !== true);
}

/** Whether all members are streaming from the leader. */
function isCaughtUp({ leader, nodes }: Cluster): boolean {
  const replica = leader?.replica;
  if (replica === undefined) return false;
  const { config } = replica.config;
  const others = votersAndStandby(config).filter((id) => id !== leader!.id);
  return (
    !config.learners.some((id) => nodes.get(id)?.isUp === true) &&
    others.every((id) => replica.peers.find((peer) => peer.id === id)?.role === 'slave')
  );
}

/** Returns the members once all have committed and applied the same log. */
function settled(cluster: Cluster): SimNode[] | undefined {
  const { leader } = cluster;
  if (leader === undefined || cluster.damage.isOpen) return undefined;
  const { lastVersion, config, commit } = leader.replica!;
  const voters = votersAndStandby(config.config);
  const { learners, arbitrator } = config.config;
  if (learners.some((id) => cluster.nodes.get(id)?.isUp === true)) return undefined;
  if (voters.length === 2 && arbitrator !== cluster.hasArbitrator) return undefined;
  const members = voters.map((id) => cluster.nodes.get(id)!);
  const isSettled = (node: SimNode): boolean =>
    node.replica !== undefined &&
    node.replica.lastVersion === lastVersion &&
    node.replica.commit === commit &&
    node.replica.applied === lastVersion &&
    commit === lastVersion;
  return members.every(isSettled) ? members : undefined;
}

function describe(cluster: Cluster): string {
  const nodes = [...cluster.nodes.values()].map(({ id, replica }) =>
    replica === undefined
      ? `${id} down`
      : `${id} ${replica.role} term ${replica.term} log ${replica.firstVersion}..${replica.lastVersion} commit ${replica.commit} ` +
        `applied ${replica.applied} refusal ${JSON.stringify(replica.refusal())} config ${JSON.stringify(replica.config)}`,
  );
  return nodes.join('; ');
}

/** A follower falls so far behind that it needs a snapshot, and returns just as a file of the leader is damaged. */
async function checkHealed(cluster: Cluster, members: readonly SimNode[]): Promise<void> {
  const { leader } = cluster;
  if (members.length < 3 || leader?.process?.files === undefined) return;
  const follower = cluster.pick(members.filter((node) => node !== leader))!;
  cluster.crash(follower, Infinity, 'kill');
  await cluster.run(OFFLINE_MS);
  cluster.write(leader, 2);
  await cluster.run(5 * TICK_MS);
  for (let flushes = 0; flushes < 2; flushes++) {
    cluster.act(leader, () => leader.act((process) => process.flush(), true));
    await cluster.run(3 * TICK_MS);
  }
  cluster.damage.inject(leader, members, SNAPSHOT_KINDS);
  cluster.restart(follower);
  await converge(cluster);
}

/** Flushes all replicas, crashes them at once and restarts them from their disks. */
async function checkRestarted(cluster: Cluster): Promise<void> {
  for (const node of cluster.nodes.values())
    cluster.act(node, () => node.act((process) => process.flush(), true));
  await cluster.run(TICK_MS);
  for (const node of cluster.nodes.values()) cluster.crash(node, TICK_MS);
  await cluster.run(2 * TICK_MS);
}

/**
 * The number of responsive replicas that a write needs. With the arbitrator, one of two is a
 * majority.
 */
function quorumOf({ group }: Cluster, { voters, standby, arbitrator }: Config): number {
  const { quorum } = group.style;
  if (quorum !== 'majority')
    return Math.min(quorum, voters.length + (standby === undefined ? 0 : 1));
  return arbitrator && voters.length === 2 ? 1 : Math.floor(voters.length / 2) + 1;
}

/** Checks pre-vote: a replica that rejoins after a partition must not disrupt the leader. */
async function checkUndisturbed(cluster: Cluster, members: readonly SimNode[]): Promise<void> {
  const { leader, network } = cluster;
  const others = members.filter((node) => node !== leader);
  const victim = cluster.pick(others);
  if (members.length < 3 || leader === undefined || victim === undefined) return;
  const { term } = leader.replica!;
  for (const { id } of cluster.nodes.values()) {
    network.cut(id, victim.id);
    network.cut(victim.id, id);
  }
  await cluster.run(ISOLATED_MS);
  network.heal();
  await cluster.run(ISOLATED_MS);
  for (const node of members) {
    if (node.replica?.term !== term)
      throw new CheckError(
        `replica ${victim.id} was cut off, and replica ${node.id} went from term ${term} to ${node.replica?.term}`,
      );
  }
}

/**
 * Removes one host for good, and checks that the rest soon accept writes, or refuse them if too few
 * remain for the quorum. Of a voter and its standby, only the standby is removed.
 */
async function checkSurvived(cluster: Cluster, members: readonly SimNode[]): Promise<void> {
  if (members.length < 2) return;
  const { config } = cluster.leader!.replica!.config;
  const expendable =
    config.standby === undefined ? members : members.filter(({ id }) => id === config.standby);
  const victim = cluster.pick(expendable)!;
  cluster.crash(victim, Infinity);
  cluster.nodes.delete(victim.id);
  const isEnough = members.length - 1 >= quorumOf(cluster, config);
  const end = cluster.queue.now + SURVIVED_MS;
  while (cluster.queue.now < end) {
    const { leader } = cluster;
    if (leader !== undefined && isEnough) cluster.write(leader, 1);
    await cluster.run(10 * TICK_MS);
    if (isEnough && cluster.history.operations.at(-1)!.state === 'acknowledged') return;
    if (!isEnough && cluster.leader?.replica!.refusal()?.reason === 'noQuorum') return;
  }
  throw new CheckError(`the surviving replicas do not resume writes: ${describe(cluster)}`);
}
