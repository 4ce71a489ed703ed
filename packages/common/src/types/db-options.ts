import type { Precision } from './schema.ts';

/** The options of `create database`, as the mnode stores them and vnodes apply them. */
export interface DbOptions {
  readonly replica: number;
  readonly quorum: number;
  /** Days of data in one file partition. */
  readonly days: number;
  /**
   * Three retention periods in days, in ascending order. Only the last takes effect, as in the
   * community build of TDengine 2.1.2.
   */
  readonly keep: readonly [number, number, number];
  /** Size of one memory block, in MiB. `cache` × `blocks` limits the memtables of a vnode. */
  readonly cache: number;
  readonly blocks: number;
  readonly minRows: number;
  readonly maxRows: number;
  /**
   * Compression of segment files. 0: only trivial encodings, such as for evenly spaced values; 1:
   * all column encodings; 2: also general-purpose compression where it helps.
   */
  readonly comp: number;
  /**
   * The WAL is synced every `fsync` ms. With `fsync` 0, `walLevel` 2 syncs before each
   * acknowledgement, and `walLevel` 1 every second.
   */
  readonly walLevel: number;
  readonly fsync: number;
  /**
   * Handling of duplicate timestamps. 0: the first row stays; 1: the last one replaces it; 2: their
   * non-NULL values are merged. It is the value at creation, by which stores resolve their rows for
   * good. Writers use `updateOf`.
   */
  readonly update: number;
  /** What `alter database` has set `update` to. Absent while the two are equal. */
  readonly alteredUpdate?: number;
  readonly cacheLast: number;
  readonly precision: Precision;
  /**
   * How many days ahead of the clock a timestamp may be. It takes effect only if it exceeds `days`,
   * which is the limit otherwise. A value of 0 is stored as an absent field.
   */
  readonly future?: number;
  /** New tables are spread evenly over this many vgroups. Only the mnode uses it; 0 is stored as an absent field. */
  readonly vgroups?: number;
  /** `max_size` in bytes: above it, the oldest rows are removed. 0 is stored as an absent field. */
  readonly maxSize?: number;
  /** Only in a vnode's configuration: `maxSize` divided by the number of vgroups. It sizes files, and removes nothing. */
  readonly sizeShare?: number;
  /** Not an option of SQL: since the database's creation, its vnodes have recorded what `keep` removed. */
  readonly tracksRemovals?: boolean;
}

/** How many days ahead of the clock a database accepts rows. */
export function daysAhead({ days, future = 0 }: Pick<DbOptions, 'days' | 'future'>): number {
  return Math.max(days, future);
}

/** The `update` that applies to new writes, and that users see. */
export function updateOf(options: Pick<DbOptions, 'update' | 'alteredUpdate'>): number {
  return options.alteredUpdate ?? options.update;
}

/** The options with which each write is synced before it is acknowledged. */
export const SYNCED_WAL = { walLevel: 2, fsync: 0 } as const;

/** TDengine's defaults, with which a power failure loses the writes of the last three seconds. */
export const UNSYNCED_WAL = { walLevel: 1, fsync: 3000 } as const;

/** The `fsync` that goes with a WAL level, unless someone has chosen another. */
export function usualFsync(walLevel: number): number {
  return walLevel === SYNCED_WAL.walLevel ? SYNCED_WAL.fsync : UNSYNCED_WAL.fsync;
}

/** The sync interval of `fsync 0` without `walLevel 2`. */
const BACKGROUND_SYNC_MS = 1000;

/** Returns how long a write to the WAL may wait for a sync in the background. */
export function syncIntervalMs({ fsync }: Pick<DbOptions, 'fsync'>): number {
  return fsync || BACKGROUND_SYNC_MS;
}

/** Whether each write is synced before it is acknowledged. */
export function syncsEachWrite({
  walLevel,
  fsync,
}: Pick<DbOptions, 'walLevel' | 'fsync'>): boolean {
  return walLevel === SYNCED_WAL.walLevel && fsync === SYNCED_WAL.fsync;
}

/** The fewest replicas of which a majority remains if one fails. */
export const SAFE_REPLICA = 3;

/** The quorum with which `SAFE_REPLICA` replicas lose neither rows nor service with any one host. */
export const SAFE_QUORUM = 2;

/**
 * Whether a leader may acknowledge a write before it is committed, so that a failover can lose it.
 *
 * Fewer than three replicas have `quorum 1` in order to go on with one. That is no consent to a loss,
 * and their commit needs only one replica too, once the other has failed. So if they sync each write,
 * they wait for the commit.
 */
export function acknowledgesUncommitted(
  options: Pick<DbOptions, 'replica' | 'quorum' | 'walLevel' | 'fsync'>,
): boolean {
  if (options.quorum > 1) return false;
  return options.replica >= SAFE_REPLICA || !syncsEachWrite(options);
}
