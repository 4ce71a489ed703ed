import { dnodeOf, type Clock, type Logger } from '@tdnode/common';
import {
  NO_REPLICA,
  votersAndStandby,
  type PeerView,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';

/**
 * How long a shutdown waits for other replicas. It is enough for a replica on a host that has just
 * restarted to catch up.
 */
const HANDOVER_TIMEOUT_MS = 15_000;
/**
 * After this long, a shutdown logs which replicas it is waiting for, and stops waiting for
 * `toFlush` to become final. A former leader also waits this long at most to learn of its
 * successor.
 */
const GRACE_MS = 1000;

/** The part of a replica that a planned shutdown uses. */
export type LeavingReplica = Pick<
  Replica,
  | 'role'
  | 'leader'
  | 'failure'
  | 'config'
  | 'peers'
  | 'commit'
  | 'finalVersion'
  | 'requestFinal'
  | 'lastVersion'
  | 'uncommittedAckedVersion'
  | 'refusal'
  | 'transfer'
>;

/** A replica that is shutting down. */
interface Leaving {
  readonly vgId: number;
  readonly replica: LeavingReplica;
  /**
   * The replicas' dnodes in the order in which the mnode placed them. If omitted, no successor is
   * preferred.
   */
  readonly replicaDnodeIds?: readonly number[];
  /**
   * The commit index when the shutdown began. Once it is final, closing the vnode flushes up to it,
   * and the next start has little to replay.
   */
  readonly toFlush: number;
  /** When the replica was last seen as leader, monotonic ms. */
  lastLeaderAt: number;
  isReported: boolean;
}

interface Shutdown {
  readonly leaving: Leaving[];
  readonly beganAt: number;
  readonly done: () => void;
}

/** Dependencies of `Handovers`. */
export interface HandoverServices {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Planned shutdown: takes an engine's replicas out of service without losing writes that only they
 * have.
 *
 * With `quorum 1`, a leader acknowledges writes before they are replicated. It therefore transfers
 * leadership to an up-to-date follower, and stops once all writes that it acknowledged are
 * committed. If a reachable replica is not in sync yet, as after a restart, the shutdown waits for
 * it, logs that, and gives up after `HANDOVER_TIMEOUT_MS`. If no replica is reachable and no
 * acknowledged write is uncommitted, it does not wait, so a whole cluster stops at once.
 *
 * Among eligible followers, the first in placement order is chosen, as in TDengine 2.1.2, because
 * users expect that in `show vgroups`.
 */
export class Handovers {
  readonly #services: HandoverServices;
  #shutdowns: Shutdown[] = [];

  constructor(services: HandoverServices) {
    this.#services = services;
  }

  /** Starts the handover of each replica. A later `settle` calls `done`. */
  begin(
    replicas: Iterable<Pick<Leaving, 'vgId' | 'replica' | 'replicaDnodeIds'>>,
    done: () => void,
  ): void {
    const leaving = Array.from(replicas, (one) => ({
      ...one,
      toFlush: one.replica.commit,
      lastLeaderAt: -Infinity,
      isReported: false,
    }));
    for (const { replica, toFlush } of leaving) replica.requestFinal(toFlush);
    this.#shutdowns.push({ leaving, beganAt: this.#services.clock.monotonic(), done });
  }

  /** Advances the handovers. Call it after each engine iteration and on timer ticks. */
  settle(): void {
    if (this.#shutdowns.length === 0) return;
    const now = this.#services.clock.monotonic();
    const ended = this.#shutdowns.filter(({ leaving, beganAt }) => {
      // Every replica is advanced on each call, so the handovers run concurrently.
      const staying = leaving.filter(
        (one) => !tryToLeave(one, now) || (now - beganAt < GRACE_MS && awaitsFinal(one)),
      );
      if (staying.length === 0) return true;
      if (now - beganAt >= GRACE_MS) for (const one of staying) this.#report(one);
      if (now - beganAt < HANDOVER_TIMEOUT_MS) return false;
      for (const one of staying) this.#giveUp(one);
      return true;
    });
    this.#shutdowns = this.#shutdowns.filter((one) => !ended.includes(one));
    for (const { done } of ended) done();
  }

  #report(leaving: Leaving): void {
    if (leaving.isReported) return;
    leaving.isReported = true;
    const { vgId, replica } = leaving;
    this.#services.logger.info(
      'SYN',
      `vgId:${vgId}, shutdown is waiting for ${waitedFor(replica)}`,
    );
  }

  #giveUp({ vgId, replica }: Leaving): void {
    const { logger } = this.#services;
    const { uncommittedAckedVersion } = replica;
    const message = `vgId:${vgId}, stopped without waiting longer for ${waitedFor(replica)}`;
    if (uncommittedAckedVersion === 0) logger.warn('SYN', message);
    else
      logger.error(
        'SYN',
        `${message}: restart this dnode before stopping others, it may have the only copy of versions ${replica.commit + 1} to ${uncommittedAckedVersion}`,
      );
  }
}

function awaitsFinal({ replica, toFlush }: Leaving): boolean {
  return (
    replica.failure === undefined && replica.leader !== NO_REPLICA && replica.finalVersion < toFlush
  );
}

/** Returns whether a replica may stop now. On a leader, it also starts the leadership transfer. */
function tryToLeave(leaving: Leaving, now: number): boolean {
  const { replica } = leaving;
  if (replica.failure !== undefined) return true;
  const hasUncommittedAcks = replica.uncommittedAckedVersion > 0;
  if (replica.role !== 'master') {
    const hasSuccessor = replica.leader !== NO_REPLICA || now - leaving.lastLeaderAt >= GRACE_MS;
    return hasSuccessor && !hasUncommittedAcks;
  }
  leaving.lastLeaderAt = now;
  const members = votersAndStandby(replica.config.config);
  const others = replica.peers.filter(({ id, role }) => role !== 'offline' && members.includes(id));
  if (others.length === 0) return !hasUncommittedAcks;
  if (replica.refusal()?.reason === 'transferring') return false;
  const followers = others.filter(({ role }) => role === 'slave');
  const transferTarget = pickTransferTarget(followers, leaving);
  if (transferTarget !== undefined) handOver(replica, transferTarget);
  return false;
}

/** Starts a transfer. A disk failure here stops only this replica, not the other handovers. */
function handOver(replica: LeavingReplica, transferTarget: ReplicaId): void {
  try {
    replica.transfer(transferTarget);
  } catch (error) {
    if (replica.failure === undefined) throw error;
  }
}

/**
 * Picks the first follower in placement order that has all committed entries, or else the one with
 * the longest log.
 */
function pickTransferTarget(
  followers: readonly PeerView[],
  { replica, replicaDnodeIds = [] }: Leaving,
): ReplicaId | undefined {
  const upToDate = followers.filter(({ matched }) => matched >= replica.commit);
  const place = ({ id }: PeerView): number => replicaDnodeIds.indexOf(dnodeOf(id));
  const [transferTarget] =
    upToDate.length > 0
      ? upToDate.toSorted((a, b) => place(a) - place(b))
      : followers.toSorted((a, b) => b.matched - a.matched);
  return transferTarget?.id;
}

/** Describes the other replicas and their lag, for the log. */
function waitedFor(replica: LeavingReplica): string {
  const members = votersAndStandby(replica.config.config);
  const others = replica.peers.filter(({ id }) => members.includes(id));
  if (others.length === 0) return 'a master of its vgroup';
  return others
    .map(({ id, role, matched }) => {
      const behind = replica.lastVersion - matched;
      return `replica ${id} (${role}${behind > 0 ? `, ${behind} versions behind` : ''})`;
    })
    .join(' or ');
}
