import type { Log } from '@tdnode/wal';

/**
 * Tracks which versions may have been acknowledged to clients. With `quorum 1`, these include
 * versions that only the leader has.
 *
 * Invariant: no version above the end of the log counts as acknowledged; a truncation or snapshot
 * lowers the mark.
 */
export class AckTracker {
  /** Clients that wait for versions up to this one may get their response. */
  acknowledged = 0;
  /**
   * The last version at startup. Any entry up to it may have been acknowledged before the restart.
   */
  #recoveredVersion: number;

  constructor(lastVersion: number) {
    this.#recoveredVersion = lastVersion;
  }

  /** Called when the entries above `version` are discarded. */
  truncateAfter(version: number): void {
    this.acknowledged = Math.min(this.acknowledged, version);
    this.#recoveredVersion = Math.min(this.#recoveredVersion, version);
  }

  /**
   * The highest possibly acknowledged version if client entries up to it are above `commit`, or
   * else 0.
   */
  acknowledgedAbove(commit: number, log: Pick<Log, 'internalVersions'>): number {
    const last = Math.max(this.acknowledged, this.#recoveredVersion);
    if (last <= commit) return 0;
    const internal = log
      .internalVersions()
      .filter((version) => version > commit && version <= last);
    return internal.length < last - commit ? last : 0;
  }
}
