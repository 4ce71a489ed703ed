import {
  ErrorCode,
  TaosError,
  acknowledgesUncommitted,
  scaledTimeoutMs,
  type Clock,
  type VgId,
} from '@tdnode/common';
import type { Vnode } from '../vnode.ts';

/** How long a result waits for followers that respond but do not write. */
const MAX_WAIT_MS = 8000;

interface HeldResult {
  /** The state that was read. A rollback or a reopening replaces it. */
  readonly store: Vnode['store'];
  /** The last version that the result may contain. */
  readonly version: number;
  readonly deadline: number;
  readonly release: () => void;
  readonly fail: (error: TaosError) => void;
}

/**
 * Keeps uncommitted writes from readers, unless the database acknowledges such writes. A leader
 * applies a write before its followers have it, so a result is held back until everything that it
 * may contain is committed. The results of a vnode keep their order.
 */
export class CommitGate {
  readonly #clock: Clock;
  readonly #find: (vgId: VgId) => Vnode | undefined;
  readonly #maxWaitMs: number;
  readonly #held = new Map<VgId, HeldResult[]>();

  constructor(clock: Clock, find: (vgId: VgId) => Vnode | undefined, electionTimeoutMs?: number) {
    this.#maxWaitMs = scaledTimeoutMs(MAX_WAIT_MS, electionTimeoutMs);
    this.#clock = clock;
    this.#find = find;
  }

  /** Called directly after a result was read. Calls one of the two functions, now or later. */
  pass(vnode: Vnode, release: HeldResult['release'], fail: HeldResult['fail']): void {
    const { replica, store, lastWriteVersion: version, config } = vnode;
    const isSafe =
      replica.isAlone || version <= replica.commit || acknowledgesUncommitted(config.options);
    const queue = this.#held.get(config.vgId);
    if (isSafe && queue === undefined) return release();
    const deadline = this.#clock.monotonic() + this.#maxWaitMs;
    const held = { store, version, deadline, release, fail };
    if (queue === undefined) this.#held.set(config.vgId, [held]);
    else queue.push(held);
  }

  /** Called after replicas have received frames or ticks, and after a vnode was closed. */
  settle(): void {
    for (const [vgId, queue] of this.#held) {
      const vnode = this.#find(vgId);
      while (queue.length > 0 && isCommitted(queue[0]!, vnode)) queue.shift()!.release();
      if (queue.length > 0 && this.#mayStillCommit(queue[0]!, vnode)) continue;
      this.#held.delete(vgId);
      for (const { fail } of queue) fail(uncommitted(vgId));
    }
  }

  /** A deposed leader gives up at once, because its successor can serve the read. */
  #mayStillCommit({ store, deadline }: HeldResult, vnode: Vnode | undefined): boolean {
    if (vnode?.store !== store || vnode.replica.role !== 'master') return false;
    return this.#clock.monotonic() < deadline;
  }
}

function isCommitted({ store, version }: HeldResult, vnode: Vnode | undefined): boolean {
  return vnode?.store === store && version <= vnode.replica.commit;
}

function uncommitted(vgId: VgId): TaosError {
  return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
    detail: `vgroup ${vgId} has writes that too few of its replicas have stored, and that a result must not show`,
  });
}
