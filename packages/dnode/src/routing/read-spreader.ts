import type { VgId } from '@tdnode/common';

/**
 * After a fragment of this length, the next read surveys the replicas. The survey waits this long
 * for their answers.
 */
const LONG_FRAGMENT_MS = 50;

/**
 * Decides which reads may go to a follower (`slaveQuery`). Such a read must first survey the
 * replicas, which costs more than a short fragment. So a read is spread only if the vgroup's last
 * fragment was long.
 */
export class ReadSpreader {
  /** The vgroups whose last fragment was long. */
  readonly #busy = new Set<VgId>();
  readonly #surveying = new Set<VgId>();

  noteDuration(vgId: VgId, fragmentMs: number): void {
    if (fragmentMs >= LONG_FRAGMENT_MS) this.#busy.add(vgId);
    else this.#busy.delete(vgId);
  }

  /** Runs `chooseReplica` and returns its promise, or undefined if the read goes to the leader. */
  spread(vgId: VgId, chooseReplica: (waitMs: number) => Promise<void>): Promise<void> | undefined {
    // One at a time: under overload every fragment is long, and a survey for each would add to it.
    if (!this.#busy.has(vgId) || this.#surveying.has(vgId)) return undefined;
    this.#surveying.add(vgId);
    return chooseReplica(LONG_FRAGMENT_MS).finally(() => this.#surveying.delete(vgId));
  }
}
