/**
 * Writes of a master that are in its log and wait until as many replicas have them as the database asks for.
 *
 * Invariant: versions ascend; a write that waits has neither answer nor error.
 */
import { CorruptionError, ErrorCode, TaosError } from '@tdnode/common';
import type { VnodeWrite } from '../vnode-write.ts';

/** See the head of this file. */
export class WaitingWrites {
  #writes: VnodeWrite[] = [];
  /** Those that also wait until a majority has synced them, and whether they are acknowledged already. */
  readonly #unsynced = new Map<VnodeWrite, boolean>();
  /** Those that got their answer after their flush was answered. */
  #settled: VnodeWrite[] = [];

  /** Takes a write that was logged. */
  add(write: VnodeWrite): void {
    write.isWaiting = true;
    this.#writes.push(write);
  }

  /** A write that was just added is answered only once it is final, too. */
  holdUntilFinal(write: VnodeWrite): void {
    this.#unsynced.set(write, false);
  }

  /** A majority has synced everything up to this version. */
  finalize(upTo: number): void {
    if (this.#unsynced.size === 0) return;
    for (const [write, isAcknowledged] of this.#unsynced) {
      if (write.version > upTo) return;
      this.#unsynced.delete(write);
      if (isAcknowledged) this.#settle(write);
    }
  }

  /** Everything up to this version is safe. */
  acknowledge(upTo: number): void {
    let count = 0;
    while (count < this.#writes.length && this.#writes[count]!.version <= upTo) {
      const write = this.#writes[count++]!;
      if (write.kind === 'change' && this.#unsynced.has(write)) this.#unsynced.set(write, true);
      else this.#settle(write);
    }
    if (count > 0) this.#writes = this.#writes.slice(count);
  }

  /** Nothing that waits will be answered. */
  reject(why: unknown): void {
    // Routers take a corruption error for a write that was not logged, and send it again.
    const error =
      why instanceof CorruptionError
        ? new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, { detail: why.message })
        : why;
    const writes = new Set([...this.#unsynced.keys(), ...this.#writes]);
    this.#unsynced.clear();
    this.#writes = [];
    for (const write of writes) {
      write.error = error;
      this.#settle(write);
    }
  }

  /** Those that were settled late, and are still to be answered. */
  takeSettled(): readonly VnodeWrite[] {
    const settled = this.#settled;
    if (settled.length > 0) this.#settled = [];
    return settled;
  }

  #settle(write: VnodeWrite): void {
    write.isWaiting = false;
    if (write.isPosted) this.#settled.push(write);
  }
}
