/**
 * The identity of this TDnode build. The TDengine version that it is compatible with is the
 * parameter `version`.
 */

/** The identity of a build. */
export interface Release {
  /** The version in package.json. */
  readonly version: string;
  /** The abbreviated git commit; `-dirty` follows if tracked files differed from it. */
  readonly commit: string;
  /** UTC, `YYYY-MM-DD hh:mm:ss`. */
  readonly builtAt: string;
}

/** Replaced by scripts/bundle.mjs; not defined where the packages run unbundled. */
declare const TDNODE_RELEASE: Release | undefined;

/** This build. */
export const release: Release =
  typeof TDNODE_RELEASE === 'undefined'
    ? { version: 'development', commit: 'unknown', builtAt: 'unknown' }
    : TDNODE_RELEASE;

/** This build's display name, such as `TDnode 0.2.0 (commit 0123abcd)`. */
export const releaseName = `TDnode ${release.version} (commit ${release.commit})`;
