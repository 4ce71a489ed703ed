/**
 * Feature levels. A record, change, call, fragment or field declares the level that introduced it,
 * and is used only once all dnodes support that level and the cluster has reached it. Anything
 * without a level exists since `Level.base`. See docs/internals/protocols/levels.md.
 */

/**
 * The features that a running cluster may lack. Those of one release share a number, which does not
 * change after the release. A declaration gives the levels up to `OLDEST_LEVEL` as numbers.
 */
export const Level = {
  /** The level of whatever is declared without one. */
  base: 35,

  // Release 0.8.0
  /** A cut of `max_size` spares the windows that are being loaded, and pipes can ask what it has taken. */
  measuredCuts: 41,
  /** A backup has a `serial`, so its order does not depend on clocks. */
  backupSerials: 41,
  /** The merge of a successor can take its copies back, and moves the states of rollups too. */
  exactMerges: 41,
  /** Vnodes compute `label_value`. */
  labelValues: 41,
  /**
   * A cluster setting that nobody has set is stored as such, so it follows its default. There are
   * the settings `driverDialect` and `defaultPasswordFrom`.
   */
  unsetSettings: 41,
  /** A submit's mark can have a write id, by which a vnode recognizes a retry. */
  writeIds: 41,
  /** Vnodes compute `as double`. */
  integersAsDoubles: 41,
  /** Vnodes compute `irate` for each series of a group. */
  seriesInstantRates: 41,
  /** Vnodes compute `stored as`. */
  storedCasts: 41,
  /** The states of `rate`, `irate` and variances have all digits of 64-bit integers. */
  wideStates: 41,
  /** A query can start a watch on a vnode's tables, or rely on one. */
  tableWatches: 41,
  /** A vnode can hold the creation of tables until their rows arrive, so that both share a sync. */
  heldChanges: 41,
  /** Stored statements, sources and grants have been migrated, and no leader stores older forms. */
  migratedForms: 41,
  /** Dnodes keep their newest writes in journals, which the last release would not replay. */
  journals: 41,
} as const;

/**
 * The lowest level at which this build runs, which is that of the last release. Older state is
 * migrated to it before anything is served, so no code needs to check for it.
 */
export const OLDEST_LEVEL = 40;

/** The release that introduced `OLDEST_LEVEL`, for messages that ask for an upgrade. */
export const OLDEST_RELEASE = '0.7.0';

/** The highest level that this build supports. */
export const BUILD_LEVEL: number = Math.max(...Object.values(Level));

/**
 * Returns the `version` of a status report, such as `2.1.2.0+41`, which ends with the highest level
 * that the dnode accepts.
 */
export function versionWithLevel(version: string, maxLevel = BUILD_LEVEL): string {
  return `${version}+${Math.min(BUILD_LEVEL, maxLevel)}`;
}

/** Returns the level in a reported version. That of a release before 0.8.0 has none in a greeting. */
export function levelOfVersion(reported: string): number {
  return Number(/\+(\d+)$/.exec(reported)?.[1] ?? 0);
}

/** What an operator can do with a cluster below `OLDEST_LEVEL`. */
export const WAYS_TO_UPGRADE = `either upgrade to ${OLDEST_RELEASE} first, until the metric tdnode_feature_level is ${OLDEST_LEVEL}, or stop all dnodes and then start them with this release`;

/** Reads the cluster's level from the byte in which a dnode publishes it to all its threads. */
export function sharedLevel(buffer: SharedArrayBuffer): () => number {
  const cell = new Uint8Array(buffer);
  return () => Math.max(OLDEST_LEVEL, Atomics.load(cell, 0));
}
