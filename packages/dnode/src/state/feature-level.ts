import { errorMessageOf, type Logger } from '@tdnode/common';
import { OLDEST_LEVEL, sharedLevel } from '@tdnode/contracts';
import type { IdentityFiles } from './identity.ts';

/** Access to the file in which the level is saved. */
type LevelFile = Pick<IdentityFiles, 'readFeatureLevel' | 'writeFeatureLevel'>;

/**
 * The cluster's feature level as this dnode knows it. The level only rises, and may lag behind the
 * mnode's by one status report. It is saved, so that a restarted dnode uses it at once. The dnode
 * also reports at least the saved level, so the mnode does not refuse it if `maxFeatureLevel` in
 * its taos.cfg is lower.
 */
export class FeatureLevel {
  /** Shares the level with other threads; see `sharedLevel`. */
  readonly shared = new SharedArrayBuffer(1);
  readonly current = sharedLevel(this.shared);
  readonly #cell = new Uint8Array(this.shared);
  readonly #file: LevelFile;
  #isUnreadable = false;

  constructor(file: LevelFile, logger: Logger) {
    this.#file = file;
    try {
      Atomics.store(this.#cell, 0, file.readFeatureLevel());
    } catch (error) {
      this.#isUnreadable = true;
      logger.warn(
        'DND',
        `the feature level is unknown until the mnode responds: ${errorMessageOf(error)}`,
      );
    }
  }

  /**
   * False until this dnode knows that its cluster has at least `OLDEST_LEVEL`, as after an upgrade
   * from an older level. A damaged file counts as confirmed, or it would cut off a sound dnode.
   */
  get isConfirmed(): boolean {
    return this.#isUnreadable || Atomics.load(this.#cell, 0) >= OLDEST_LEVEL;
  }

  /** Adopts and saves the level from a status response, if it is higher. */
  raise(level: number): void {
    if (level <= Atomics.load(this.#cell, 0)) return;
    Atomics.store(this.#cell, 0, level);
    this.#file.writeFeatureLevel(level);
  }
}
