/**
 * Hash tables with open addressing, for entries that are numbered from 0. A bucket is two elements:
 * the entry's hash, and its number + 1, or 0 if the bucket is free. The length is a power of two,
 * and at most half of the buckets are used.
 */
import { newInts } from '../short-arrays.ts';

export function firstBucket(table: Int32Array, hash: number): number {
  return (hash << 1) & (table.length - 1);
}

export function nextBucket(table: Int32Array, at: number): number {
  return (at + 2) & (table.length - 1);
}

/** Puts the newest entry in the free bucket `at`. Returns the table, or a larger one. */
export function withEntry(table: Int32Array, at: number, hash: number, entry: number): Int32Array {
  table[at] = hash;
  table[at + 1] = entry + 1;
  if ((entry + 1) * 4 <= table.length) return table;
  const larger = newInts(table.length * 2);
  for (let from = 0; from < table.length; from += 2) {
    if (table[from + 1] === 0) continue;
    let to = firstBucket(larger, table[from]!);
    while (larger[to + 1] !== 0) to = nextBucket(larger, to);
    larger[to] = table[from]!;
    larger[to + 1] = table[from + 1]!;
  }
  return larger;
}
