import { optionsHash, type RemovalOrder } from '@tdnode/contracts';
import type { RetentionHost } from './retention.ts';

const INTERVAL_MS = 60_000;

/**
 * Below `Level.retentionCutoff` the mnode orders no removals, so a vnode gives itself orders,
 * without a grace period or holds.
 */
export class OwnOrders {
  readonly #vnode: RetentionHost;
  #dueAt = -Infinity;
  /** The value of `optionConfirmations` when the order became due. */
  #dueAtCount: number | undefined;

  constructor(vnode: RetentionHost) {
    this.#vnode = vnode;
  }

  makeDue(): void {
    this.#dueAt = -Infinity;
  }

  /** Returns the order that is due, if any. */
  take(): RemovalOrder | undefined {
    const { clock, config } = this.#vnode;
    if (clock.monotonic() < this.#dueAt || !this.#areOptionsConfirmed()) return undefined;
    this.#dueAt = clock.monotonic() + INTERVAL_MS;
    this.#dueAtCount = undefined;
    const hash = optionsHash(config.options, config.stableKeeps, config.feedKeep);
    return { vgId: config.vgId, optionsHash: hash, nowMs: clock.now(), graceMs: 0, holds: [] };
  }

  /**
   * Whether the mnode has confirmed the options since the order became due. Two confirmations are
   * needed, because the first may answer a status report that this dnode sent earlier.
   */
  #areOptionsConfirmed(): boolean {
    const { optionConfirmations: confirmations } = this.#vnode;
    if (confirmations === undefined) return true;
    this.#dueAtCount ??= confirmations;
    return ((confirmations - this.#dueAtCount) & 0xff) >= 2;
  }
}
