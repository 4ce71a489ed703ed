import {
  CorruptionError,
  ErrorCode,
  TaosError,
  errorMessageOf,
  scaledTimeoutMs,
} from '@tdnode/common';
import type { VnodeWrite } from '../vnode-write.ts';

/** Shorter than the 30 s after which another dnode abandons a forwarded write without a reason. */
const MAX_WAIT_MS = 20_000;
const UNLOGGED: ReadonlySet<number> = new Set([
  ErrorCode.TDB_FILE_CORRUPTED,
  ErrorCode.VND_NO_DISKSPACE,
]);

/**
 * A leader's writes that are in its WAL and wait for the database's `quorum`: the number of
 * replicas that must have persisted a write before it is acknowledged.
 *
 * Invariants: versions ascend, and a waiting write has neither a response nor an error.
 */
export class WaitingWrites {
  #writes: VnodeWrite[] = [];
  /** Writes that also wait to become final, and whether each has reached its quorum. */
  readonly #unsynced = new Map<VnodeWrite, boolean>();
  #wantedFinal = 0;
  /**
   * Writes that settled after their batch was answered (`isPosted`). That answer said `LATER` for
   * them, so each needs a response of its own.
   */
  #settled: VnodeWrite[] = [];
  /** The oldest waiting write at the last `expire`, and since when it has been the oldest. */
  #oldest: VnodeWrite | undefined;
  #oldestSince = 0;

  /** Adds a write that was appended to the WAL. */
  add(write: VnodeWrite): void {
    write.isWaiting = true;
    this.#writes.push(write);
  }

  /** Makes a write that was just added also wait until it is final. */
  holdUntilFinal(write: VnodeWrite): void {
    this.#unsynced.set(write, false);
    this.#wantedFinal = write.version;
  }

  /** The last version that `holdUntilFinal` has got since the previous call, or 0. */
  takeWantedFinal(): number {
    const version = this.#wantedFinal;
    this.#wantedFinal = 0;
    return version;
  }

  /** Called when a majority has synced all versions up to `upTo`. */
  finalize(upTo: number): void {
    if (this.#unsynced.size === 0) return;
    for (const [write, isAcknowledged] of this.#unsynced) {
      if (write.version > upTo) return;
      this.#unsynced.delete(write);
      if (isAcknowledged) this.#settle(write);
    }
  }

  /** Called when all versions up to `upTo` have reached their quorum. */
  acknowledge(upTo: number): void {
    let count = 0;
    while (count < this.#writes.length && this.#writes[count]!.version <= upTo) {
      const write = this.#writes[count++]!;
      if (this.#unsynced.size > 0 && this.#unsynced.has(write)) this.#unsynced.set(write, true);
      else this.#settle(write);
    }
    if (count > 0) this.#writes = this.#writes.slice(count);
  }

  /** Fails the writes if none has succeeded for `MAX_WAIT_MS`: followers respond, but do not write. */
  expire(now: number, electionTimeoutMs?: number): void {
    const oldest = this.#writes[0];
    if (oldest !== this.#oldest) this.#oldestSince = now;
    this.#oldest = oldest;
    if (oldest === undefined) return;
    const maxWaitMs = scaledTimeoutMs(MAX_WAIT_MS, electionTimeoutMs);
    if (now - this.#oldestSince < maxWaitMs) return;
    const detail = `too few replicas have stored the write within ${maxWaitMs / 1000} s: it may or may not survive`;
    this.reject(new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, { detail }));
  }

  /** Fails all waiting writes. Their outcome is unknown. */
  reject(why: unknown): void {
    // The caller that routes a write treats corruption or a full disk as proof that the write was
    // not logged, and would resend it. These writes were logged, so report another error.
    const isMisleading =
      why instanceof CorruptionError || (why instanceof TaosError && UNLOGGED.has(why.code));
    const error = isMisleading
      ? new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, { detail: errorMessageOf(why) })
      : why;
    const writes = new Set([...this.#unsynced.keys(), ...this.#writes]);
    this.#unsynced.clear();
    this.#writes = [];
    for (const write of writes) {
      write.error = error;
      this.#settle(write);
    }
  }

  /** Whether `takeSettled` would return any write. */
  get hasSettled(): boolean {
    return this.#settled.length > 0;
  }

  /** Removes and returns the settled writes that need a late response. */
  takeSettled(): readonly VnodeWrite[] {
    const settled = this.#settled;
    if (settled.length > 0) this.#settled = [];
    return settled;
  }

  #settle(write: VnodeWrite): void {
    write.isWaiting = false;
    if (write.isPosted) this.#settled.push(write);
    else write.onSettled?.();
  }
}
