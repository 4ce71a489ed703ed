/**
 * A planned stop: the replicas of an engine leave their vgroups, and take nothing along that only they have.
 *
 * With `quorum 1` a master acknowledges what it alone holds yet. So it hands over to a slave that has everything, and
 * leaves when the vgroup has agreed upon all that was acknowledged here. While another replica answers that is not in
 * sync yet (it was started a moment ago), the stop waits for it, says so, and gives up after `LEAVE_MS`. Where nobody
 * answers and nothing is owed there is nobody to wait for: a whole cluster stops at once.
 *
 * Of several that could lead the one that was placed first does, as in 2.1.2: people read `show vgroups` so.
 */
import { dnodeOf, type Clock, type Logger } from '@tdnode/common';
import { NOBODY, holders, type PeerView, type Replica, type ReplicaId } from '@tdnode/sync';

/** How long a stop waits for other replicas, ms: a restarted host is back in sync by then. */
const LEAVE_MS = 15_000;
/** After this long the log says for whom a stop waits; a successor that is silent for so long did not take over, ms. */
const PATIENCE_MS = 1000;

/** A replica as far as its stop needs it. */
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

/** A replica on its way out. */
interface Leaving {
  readonly vgId: number;
  readonly replica: LeavingReplica;
  /** Dnodes of the replicas as they were placed; left out: it does not matter who leads. */
  readonly placed?: readonly number[];
  /** The commit when the stop began. Once that is final, closing flushes it, and the next start has little to replay. */
  readonly toFlush: number;
  /** When it was master last, monotonic ms. */
  ledAt: number;
  isReported: boolean;
}

interface Stop {
  readonly leaving: Leaving[];
  readonly beganAt: number;
  readonly done: () => void;
}

/** What the stop stands on. */
export interface HandoverServices {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** See the head of this file. */
export class Handovers {
  readonly #services: HandoverServices;
  #stops: Stop[] = [];

  constructor(services: HandoverServices) {
    this.#services = services;
  }

  /** Has each replica leave; `done` is called by `settle`. */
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

  /** To be called at the end of each turn, and when time has passed. */
  settle(): void {
    if (this.#stops.length === 0) return;
    const now = this.#services.clock.monotonic();
    const ended = this.#stops.filter(({ leaving, beganAt }) => {
      // All are asked, each time: they leave side by side.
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

/** Whether a replica may go now; a master is made to hand over. */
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

/** A disk that fails now ends this replica, not the stop of the others. */
function handOver(replica: LeavingReplica, heir: ReplicaId): void {
  try {
    replica.transfer(heir);
  } catch (error) {
    if (replica.failure === undefined) throw error;
  }
}

/** The first placed of those that have all that is agreed upon; where none has it, whoever has most. */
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

/** The other replicas, with what each lacks. */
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
