/** The disk space that a split needs. Forecasts and the job that splits ask here. */
import type { BalanceVgroup } from './input.ts';
import { roomText, type Purpose } from './space.ts';

const MIB = 2 ** 20;

/**
 * The most extra space that rewriting the old vgroup needs. It is rewritten one file at a time, and
 * no compaction makes a file larger than this.
 */
const MAX_REWRITE_BYTES = 8192 * MIB;

/** By dnode, the space that new vgroups must leave for rewriting the old ones without the moved tables. */
export type Rewrites = ReadonlyMap<number, number>;

/** `bytes` is what each old vgroup keeps. Rewrites on one dnode can take turns, so the largest counts. */
export function rewritesOf(kept: readonly Pick<BalanceVgroup, 'replicas' | 'bytes'>[]): Rewrites {
  const rewrites = new Map<number, number>();
  for (const { replicas, bytes } of kept) {
    const needed = Math.min(bytes, MAX_REWRITE_BYTES);
    for (const id of replicas) rewrites.set(id, Math.max(needed, rewrites.get(id) ?? 0));
  }
  return rewrites;
}

/** Like `roomText`, for new vgroups that must leave room for a rewrite. */
export function splitRoomText(copyBytes: number, rewriteBytes: number, purpose: Purpose): string {
  const forCopy = roomText(copyBytes, purpose);
  if (rewriteBytes === 0) return forCopy;
  return `${forCopy}, and ${Math.ceil(rewriteBytes / MIB)} MiB more to compact the old vgroup`;
}
