/** Hashes uids for open addressing in tables whose size is a power of two. */

/**
 * Tables that are created together have consecutive uids. Each run of `RUN_UIDS` such uids gets
 * consecutive buckets, which share a cache line when the tables are loaded, rehashed or written to
 * in turn.
 */
const RUN_BITS = 4;
const RUN_UIDS = 1 << RUN_BITS;
/** A probe skips the rest of a run. The step is odd, so it reaches every bucket. */
export const PROBE_STEP = RUN_UIDS + 1;

/** Mixes both halves of a uid below 2⁵³, and adds its place in its run. */
export function hashUid(uid: number): number {
  const low = uid >>> 0;
  const high = (uid - low) / 4294967296;
  let hash = Math.imul((low >>> RUN_BITS) ^ Math.imul(high, 0x9e3779b1), 0x85ebca6b);
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0x2c1b3c6d);
  return ((hash ^ (hash >>> 13)) + (low & (RUN_UIDS - 1))) | 0;
}
