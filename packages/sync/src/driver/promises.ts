import type { Log } from '@tdnode/wal';

/**
 * Tracks which versions may have been acknowledged to clients. With `quorum 1`, these include
 * versions that only the leader has.
 *
 * Invariant: no version above the end of the log counts as acknowledged; a truncation or snapshot
 * lowers the mark.
 */
export class Promises {
  /** Clients that wait for versions up to this one may get their response. */
  acknowledged = 0;
  /**
   * The last version at startup. Any entry up to it may have been acknowledged before the restart.
   */
  #found: number;

  constructor(lastVersion: number) {
    this.#found = lastVersion;
  }

  /** Called when the entries above `version` are discarded. */
  cutAfter(version: number): void {
    this.acknowledged = Math.min(this.acknowledged, version);
    this.#found = Math.min(this.#found, version);
  }

  /**
   * The highest possibly acknowledged version if client entries up to it are above `commit`, or
   * else 0.
   */
  owedAbove(commit: number, log: Pick<Log, 'ownedVersions'>): number {
    const last = Math.max(this.acknowledged, this.#found);
    if (last <= commit) return 0;
    const own = log.ownedVersions().filter((version) => version > commit && version <= last);
    return own.length < last - commit ? last : 0;
  }
}
