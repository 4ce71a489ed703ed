import type { Log } from '@tdnode/wal';

/**
 * Tracks which versions may have been acknowledged to clients. With `quorum 1`, these include
 * versions that only the leader has.
 *
 * Invariant: no version above the end of the log counts as acknowledged; a truncation or snapshot
 * lowers the tracked versions.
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
   * Returns the highest version that may have been acknowledged, provided that a client's entry
   * lies above `commit` and at or below that version. Returns 0 otherwise; Raft's internal entries
   * do not count.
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
