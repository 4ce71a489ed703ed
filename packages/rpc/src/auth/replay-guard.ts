import { MAX_CLOCK_SKEW_MS, MAX_SIGNERS, REPLAY_WINDOW } from '../limits/limits.ts';

interface Signer {
  highest: number;
  readonly seen: Uint8Array;
  lastSeenMs: number;
}

/** The outcome of a replay check. `replayed` means seen before, or too old to tell. */
export type ReplayVerdict = 'new' | 'replayed' | 'too many signers';

/**
 * Accepts each signed request once. A signer (one run of a calling process) numbers its requests
 * from 1. Per signer, the guard keeps the highest number seen and a bit for each of the last
 * `REPLAY_WINDOW` numbers, as IPsec does (RFC 4303, 3.4.3). Numbers below the window are refused. A
 * signer may be forgotten after twice `MAX_CLOCK_SKEW_MS` of idleness: a timestamp can be one skew
 * ahead on arrival, and `Authenticator` accepts it for one more.
 *
 * Invariant: only verified requests reach the guard, so unauthenticated clients use no memory.
 */
export class ReplayGuard {
  readonly #signers = new Map<string, Signer>();

  /** Records the sequence number if it is new. `nowMs` is monotonic time. */
  accept(signerId: string, sequence: number, nowMs: number): ReplayVerdict {
    let signer = this.#signers.get(signerId);
    if (signer === undefined) {
      if (this.#signers.size >= MAX_SIGNERS && !this.#forgetOld(nowMs)) return 'too many signers';
      signer = { highest: 0, seen: new Uint8Array(REPLAY_WINDOW / 8), lastSeenMs: nowMs };
      this.#signers.set(signerId, signer);
    }
    signer.lastSeenMs = nowMs;
    return recordIfNew(signer, sequence) ? 'new' : 'replayed';
  }

  /**
   * Evicts signers that have been idle for twice the allowed clock skew, whose requests are refused
   * as too old anyway. Returns whether there is room for another signer.
   */
  #forgetOld(nowMs: number): boolean {
    for (const [signerId, { lastSeenMs }] of this.#signers) {
      if (nowMs - lastSeenMs > 2 * MAX_CLOCK_SKEW_MS) this.#signers.delete(signerId);
    }
    return this.#signers.size < MAX_SIGNERS;
  }
}

function recordIfNew(signer: Signer, sequence: number): boolean {
  if (sequence + REPLAY_WINDOW <= signer.highest) return false;
  if (sequence > signer.highest) {
    clear(signer.seen, signer.highest + 1, sequence);
    signer.highest = sequence;
  }
  const slot = sequence % REPLAY_WINDOW;
  const bit = 1 << (slot & 7);
  const byte = signer.seen[slot >> 3]!;
  signer.seen[slot >> 3] = byte | bit;
  return (byte & bit) === 0;
}

/**
 * Clears the slots of `[from, to]` in the ring buffer `seen`, which still hold the bits of older
 * numbers.
 */
function clear(seen: Uint8Array, from: number, to: number): void {
  if (to - from + 1 >= REPLAY_WINDOW) {
    seen.fill(0);
    return;
  }
  for (let i = from; i <= to; i++) {
    const slot = i % REPLAY_WINDOW;
    seen[slot >> 3]! &= ~(1 << (slot & 7));
  }
}
