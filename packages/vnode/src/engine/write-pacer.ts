import type { VgId } from '@tdnode/common';

/** Idle threads need a fraction of this for a turn, so a longer one has waited for CPU time. */
const BUSY_TURN_MS = 1;
/**
 * Among busy threads a batch takes two to three turns. One that takes more than this many has
 * mostly waited for disks or the network.
 */
const MAX_TURNS_PER_BATCH = 5;
/** The weight of the latest time in an average. */
const LATEST_WEIGHT = 1 / 16;
/** A vgroup without writes for this long is forgotten. It may have been dropped or moved. */
const FORGET_MS = 60_000;

/** When a batch was sent, and when the engine responded to it, in monotonic ms. */
export interface Turn {
  readonly sentAt: number;
  readonly respondedAt: number;
}

interface Pace {
  /** The writes that wait for other replicas. */
  waitingCount: number;
  /** The average time from the sending of a batch to the engine's response. */
  turnMs: number;
  /** The average time from the sending of a batch to its results. */
  batchMs: number;
  /** The batch that was measured last. */
  latest: Turn | undefined;
  usedAt: number;
}

/**
 * Decides when a replicated vgroup's new writes wait for the results of its earlier ones, and then
 * go as one batch. Each batch costs a WAL write, a sync and several messages on every replica,
 * whatever its size, so larger ones save CPU time.
 *
 * That pays only while the hosts lack CPU time. Where a write mostly waits for disks or the network,
 * holding would double its time, so batches then overlap. The two cases differ in the *turn*: the
 * time until the engine responds to a batch, in which nothing is synced or sent.
 */
export class WritePacer {
  readonly #paces = new Map<VgId, Pace>();

  /** Whether new writes to the vgroup should wait. */
  holds(vgId: VgId): boolean {
    const pace = this.#paces.get(vgId);
    if (pace === undefined || pace.waitingCount === 0) return false;
    return pace.turnMs >= BUSY_TURN_MS && pace.batchMs <= MAX_TURNS_PER_BATCH * pace.turnMs;
  }

  /** A write of this turn has begun to wait for other replicas. */
  onWaiting(vgId: VgId, { respondedAt }: Turn): void {
    const pace = this.#paces.get(vgId) ?? this.#addPace(vgId, respondedAt);
    pace.waitingCount++;
    pace.usedAt = respondedAt;
  }

  /** Such a write has its result, at the monotonic time `now`. */
  onSettled(vgId: VgId, turn: Turn, now: number): void {
    const pace = this.#paces.get(vgId)!;
    pace.waitingCount--;
    if (turn === pace.latest) return; // a batch counts once, however many writes it has
    pace.latest = turn;
    pace.turnMs += LATEST_WEIGHT * (turn.respondedAt - turn.sentAt - pace.turnMs);
    pace.batchMs += LATEST_WEIGHT * (now - turn.sentAt - pace.batchMs);
  }

  /** Forgets everything, because the engine has exited. */
  clear(): void {
    this.#paces.clear();
  }

  #addPace(vgId: VgId, now: number): Pace {
    for (const [other, { waitingCount, usedAt }] of this.#paces)
      if (waitingCount === 0 && now - usedAt >= FORGET_MS) this.#paces.delete(other);
    const pace = { waitingCount: 0, turnMs: 0, batchMs: 0, latest: undefined, usedAt: now };
    this.#paces.set(vgId, pace);
    return pace;
  }
}
