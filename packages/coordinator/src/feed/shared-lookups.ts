/**
 * Deduplicates the periodic lookups of all readers in a thread, so that many idle readers cost the
 * mnode no more than one.
 */
import type { Clock } from '@tdnode/common';
import type { MnodeService } from '@tdnode/contracts';

/**
 * How long a response is shared, counted from its request. A new reader must wait longer than this
 * before its first periodic lookup, or it could get a response from before it was opened.
 */
export const SHARED_MS = 400;

const lookups = new WeakMap<MnodeService, Map<string, Promise<unknown>>>();

/** Returns the result of `lookUp`, or of a recent call with the same key. */
export function sharedLookup<T>(
  { mnode, clock }: { readonly mnode: MnodeService; readonly clock: Clock },
  key: readonly string[],
  lookUp: () => Promise<T>,
): Promise<T> {
  const known = lookups.getOrInsertComputed(mnode, () => new Map<string, Promise<unknown>>());
  const text = JSON.stringify(key);
  if (!known.has(text)) {
    known.set(text, lookUp());
    clock.after(SHARED_MS, () => known.delete(text));
  }
  return known.get(text) as Promise<T>;
}
