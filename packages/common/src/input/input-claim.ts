import type { Account } from '../accounts/account.ts';
import type { Claim } from '../accounts/claim.ts';
import { PAGE_BYTES } from '../accounts/resource-pool.ts';

/** How long the handling of a message may keep others waiting. */
const USE_MS = 3000;
/** The garbage of oversized work that a thread may keep, as a multiple of all `input`. */
const MAX_GARBAGE = 4;

let garbageBytes = 0;

/**
 * A place in the resource `input`, for a message or for what is decoded from it. What stays in
 * memory without a place is set aside: it counts as buffers.
 */
export class InputClaim {
  readonly #account: Account;
  readonly #place: Claim;
  readonly #aside: Claim;
  #timer: NodeJS.Timeout | undefined;

  constructor(account: Account) {
    this.#account = account;
    this.#place = account.claim('input');
    this.#aside = account.claim();
  }

  get bytes(): number {
    return this.#place.bytes;
  }

  /** Resizes the place, if that needs no wait. */
  trySet(bytes: number): boolean {
    if (!this.#place.trySet(bytes)) return false;
    this.#aside.set(0);
    return true;
  }

  /** Gives up the place and waits for a new one, with `keptBytes` set aside. Rejects with TaosError. */
  async wait(bytes: number, keptBytes = 0): Promise<void> {
    this.#aside.set(keptBytes);
    this.#leave();
    await this.#place.wait(bytes);
    this.#aside.set(0);
  }

  /** Runs `work` when there is a place for the memory that it takes. */
  async run<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    try {
      if (!this.trySet(bytes)) await this.wait(bytes);
      this.beginUse();
      return await work();
    } finally {
      this.release();
      this.#collectAfter(bytes);
    }
  }

  /** From now on, the memory is set aside if its use takes long. */
  beginUse(): void {
    const { bytes } = this;
    if (bytes >= PAGE_BYTES)
      this.#timer ??= setInterval(() => this.setAside(bytes), USE_MS).unref();
  }

  /** Leaves the place if buffers are plentiful, so that messages cannot crowd out the work that handles them. */
  setAside(keptBytes: number): void {
    if (this.#account.hasSpareMemory && this.#aside.trySet(keptBytes)) this.#leave();
  }

  release(): void {
    this.#aside.set(0);
    this.#leave();
  }

  [Symbol.dispose](): void {
    this.release();
  }

  /**
   * On a small dnode, the objects of one message can exceed all `input`. They reach the old
   * generation, and would double the process before its memory is next measured.
   */
  #collectAfter(bytes: number): void {
    const capBytes = this.#account.capBytes('input');
    if (bytes <= capBytes) return;
    garbageBytes += bytes;
    if (garbageBytes < capBytes * MAX_GARBAGE) return;
    garbageBytes = 0;
    globalThis.gc?.();
  }

  #leave(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#place.set(0);
  }
}
