import type { Precision } from './schema.ts';

/** The options of `create database`, as the mnode stores them and vnodes apply them. */
export interface DbOptions {
  readonly replica: number;
  readonly quorum: number;
  /** Days of data in one file partition. */
  readonly days: number;
  /** keep0 ≤ keep1 ≤ keep2, in days. The community build of TDengine 2.1.2 uses the last. */
  readonly keep: readonly [number, number, number];
  /** Size of one memory block, MiB; `cache` × `blocks` is a vnode's write memory. */
  readonly cache: number;
  readonly blocks: number;
  readonly minRows: number;
  readonly maxRows: number;
  /**
   * 0: nothing that is costly to decode; 1: column encodings; 2: also general-purpose compression
   * where it helps.
   */
  readonly comp: number;
  /**
   * The WAL is synced every `fsync` ms. With `fsync` 0, level 2 syncs before each acknowledgement,
   * and level 1 every second.
   */
  readonly walLevel: number;
  readonly fsync: number;
  /**
   * Handling of duplicate timestamps. 0: the first row stays; 1: the last one replaces it; 2: their
   * non-NULL values are merged.
   */
  readonly update: number;
  readonly cacheLast: number;
  readonly precision: Precision;
  /** Days ahead of the clock that a timestamp may be, where that is more than `days`. Absent instead of 0. */
  readonly future?: number;
}

/** How many days ahead of the clock a database accepts rows. */
export function daysAhead({ days, future = 0 }: Pick<DbOptions, 'days' | 'future'>): number {
  return Math.max(days, future);
}
