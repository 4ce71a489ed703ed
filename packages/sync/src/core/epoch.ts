/**
 * A new epoch begins with each forced takeover (`taosd --take-over`), in which an operator makes
 * one replica authoritative because the leader's host is permanently lost. The epoch is the high
 * part of the Raft term, so everything that carries a term carries the epoch too. Every term of a
 * later epoch exceeds all terms of an earlier one, however many elections the earlier epoch had.
 */

/** Enough for one election per second for two years. Terms are u32, which leaves 64 epochs. */
const TERMS_PER_EPOCH = 2 ** 26;

/** The epoch that a term belongs to; 0 for a vgroup that was never taken over. */
export function epochOf(term: number): number {
  return Math.floor(term / TERMS_PER_EPOCH);
}

/** The first term of the epoch after that of `term`. */
export function firstTermOfNextEpoch(term: number): number {
  return (epochOf(term) + 1) * TERMS_PER_EPOCH;
}
