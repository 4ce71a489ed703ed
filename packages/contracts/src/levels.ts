/**
 * Feature levels. A record, change, call, fragment or field declares the level that introduced it,
 * and is used only once all dnodes support that level and the cluster has reached it. Anything
 * without a level exists since `Level.base`. See docs/protocol/levels.md.
 */

/**
 * The named levels. The numbers ascend, and are unrelated to record kinds. A level does not change
 * after its release.
 */
export const Level = {
  /** Release 0.2.0, the first that can run in a cluster with a later one. */
  base: 35,
  /** Release 0.3.0: a call for each operation, and fragments in binary. */
  declaredCalls: 36,
} as const;

/** The highest level that this build supports. */
export const BUILD_LEVEL: number = Math.max(...Object.values(Level));

/**
 * Returns the `version` of a status report, such as `2.1.2.0+36`, which ends with the highest level
 * that the dnode accepts.
 */
export function versionWithLevel(version: string, maxLevel = BUILD_LEVEL): string {
  return `${version}+${Math.max(Level.base, Math.min(BUILD_LEVEL, maxLevel))}`;
}

/**
 * Returns the level in a reported version. Every release that speaks this protocol supports the
 * base level, even if it is configured to report 34.
 */
export function levelOfVersion(reported: string): number {
  return Math.max(Level.base, Number(/\+(\d+)$/.exec(reported)?.[1] ?? 0));
}

/** Reads the cluster's level from the byte in which a dnode publishes it to all its threads. */
export function sharedLevel(buffer: SharedArrayBuffer): () => number {
  const cell = new Uint8Array(buffer);
  return () => Math.max(Level.base, Atomics.load(cell, 0));
}
