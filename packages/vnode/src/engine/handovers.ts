import { dnodeOf, type Clock, type Logger } from '@tdnode/common';
import { NOBODY, holders, type PeerView, type Replica, type ReplicaId } from '@tdnode/sync';

/** How long a shutdown waits for other replicas. A restarted host is back in sync by then. */
const LEAVE_MS = 15_000;
/**
 * After this long, a shutdown logs which replicas it is waiting for, and assumes that a silent
 * successor did not take over.
 */
const PATIENCE_MS = 1000;

/** The part of a replica that a planned shutdown uses. */
export type LeavingReplica = Pick<
  Replica,
  | 'role'
  | 'master'
  | 'failure'
  | 'config'
  | 'peers'
  | 'commit'
  | 'finalVersion'
  | 'requestFinal'
  | 'lastVersion'
  | 'owedVersion'
  | 'refusal'
  | 'transfer'
>;

/** A replica that is shutting down. */
interface Leaving {
  readonly vgId: number;
  readonly replica: LeavingReplica;
  /** The replicas' dnodes in placement order. If omitted, no successor is preferred. */
  readonly placed?: readonly number[];
  /**
   * The commit index when the shutdown began. Once it is final, closing flushes it, and the next
   * start has little to replay.
   */
  readonly toFlush: number;
  /** When the replica was last seen as leader, monotonic ms. */
  ledAt: number;
  isReported: boolean;
}

interface Stop {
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
  #stops: Stop[] = [];

  constructor(services: HandoverServices) {
    this.#services = services;
  }

  /** Starts the handover of each replica. A later `settle` calls `done`. */
  begin(replicas: Iterable<Pick<Leaving, 'vgId' | 'replica' | 'placed'>>, done: () => void): void {
    const leaving = Array.from(replicas, (one) => ({
      ...one,
      toFlush: one.replica.commit,
      ledAt: -Infinity,
      isReported: false,
    }));
    for (const { replica, toFlush } of leaving) replica.requestFinal(toFlush);
    this.#stops.push({ leaving, beganAt: this.#services.clock.monotonic(), done });
  }

  /** Advances the handovers. Call it after each engine iteration and on timer ticks. */
  settle(): void {
    if (this.#stops.length === 0) return;
    const now = this.#services.clock.monotonic();
    const ended = this.#stops.filter(({ leaving, beganAt }) => {
      // Every replica is advanced on each call, so the handovers run concurrently.
      const staying = leaving.filter(
        (one) => !mayLeave(one, now) || (now - beganAt < PATIENCE_MS && awaitsFinal(one)),
      );
      if (staying.length === 0) return true;
      if (now - beganAt >= PATIENCE_MS) for (const one of staying) this.#report(one);
      if (now - beganAt < LEAVE_MS) return false;
      for (const one of staying) this.#giveUp(one);
      return true;
    });
    this.#stops = this.#stops.filter((one) => !ended.includes(one));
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
    const { owedVersion } = replica;
    const whom = `vgId:${vgId}, stopped without waiting longer for ${waitedFor(replica)}`;
    if (owedVersion === 0) logger.warn('SYN', whom);
    else
      logger.error(
        'SYN',
        `${whom}: restart this dnode before stopping others, it may have the only copy of versions ${replica.commit + 1} to ${owedVersion}`,
      );
  }
}

function awaitsFinal({ replica, toFlush }: Leaving): boolean {
  return (
    replica.failure === undefined && replica.master !== NOBODY && replica.finalVersion < toFlush
  );
}

/** Returns whether a replica may stop now. On a leader, it starts the leadership transfer. */
function mayLeave(leaving: Leaving, now: number): boolean {
  const { replica } = leaving;
  if (replica.failure !== undefined) return true;
  const isOwing = replica.owedVersion > 0;
  if (replica.role !== 'master') {
    const hasSuccessor = replica.master !== NOBODY || now - leaving.ledAt >= PATIENCE_MS;
    return hasSuccessor && !isOwing;
  }
  leaving.ledAt = now;
  const members = holders(replica.config.config);
  const others = replica.peers.filter(({ id, role }) => role !== 'offline' && members.includes(id));
  if (others.length === 0) return !isOwing;
  if (replica.refusal()?.reason === 'transferring') return false;
  const slaves = others.filter(({ role }) => role === 'slave');
  const heir = heirAmong(slaves, leaving);
  if (heir !== undefined) handOver(replica, heir);
  return false;
}

/** Starts a transfer. A disk failure here stops only this replica, not the other handovers. */
function handOver(replica: LeavingReplica, heir: ReplicaId): void {
  try {
    replica.transfer(heir);
  } catch (error) {
    if (replica.failure === undefined) throw error;
  }
}

/**
 * Picks the first follower in placement order that has all committed entries, or else the one with
 * the longest log.
 */
function heirAmong(
  slaves: readonly PeerView[],
  { replica, placed = [] }: Leaving,
): ReplicaId | undefined {
  const whole = slaves.filter(({ matched }) => matched >= replica.commit);
  const place = ({ id }: PeerView): number => placed.indexOf(dnodeOf(id));
  const [heir] =
    whole.length > 0
      ? whole.toSorted((a, b) => place(a) - place(b))
      : slaves.toSorted((a, b) => b.matched - a.matched);
  return heir?.id;
}

/** Describes the other replicas and their lag, for the log. */
function waitedFor(replica: LeavingReplica): string {
  const members = holders(replica.config.config);
  const others = replica.peers.filter(({ id }) => members.includes(id));
  if (others.length === 0) return 'a master of its vgroup';
  return others
    .map(({ id, role, matched }) => {
      const behind = replica.lastVersion - matched;
      return `replica ${id} (${role}${behind > 0 ? `, ${behind} versions behind` : ''})`;
    })
    .join(' or ');
}
