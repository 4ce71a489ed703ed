/** The cluster's feature level as this dnode knows it. */
import { errorMessageOf, type Logger } from '@tdnode/common';
import { sharedLevel } from '@tdnode/contracts';
import type { IdentityFiles } from './identity.ts';

type LevelFile = Pick<IdentityFiles, 'readFeatureLevel' | 'writeFeatureLevel'>;

/**
 * The level only rises, and may lag behind the mnode's by a status report. It is saved, so that a restarted dnode uses it at once and
 * is not refused for a lower `maxFeatureLevel`.
 */
export class FeatureLevel {
  /** Shares the level with other threads; see `sharedLevel`. */
  readonly shared = new SharedArrayBuffer(1);
  readonly current = sharedLevel(this.shared);
  readonly #cell = new Uint8Array(this.shared);
  readonly #file: LevelFile;
  readonly #logger: Logger;

  constructor(file: LevelFile, logger: Logger) {
    this.#file = file;
    this.#logger = logger;
    try {
      Atomics.store(this.#cell, 0, file.readFeatureLevel());
    } catch (error) {
      logger.warn(
        'DND',
        `the feature level is unknown until the mnode responds: ${errorMessageOf(error)}`,
      );
    }
  }

  /** Applies the level from a status response. */
  raise(level: number): void {
    if (level <= Atomics.load(this.#cell, 0)) return;
    Atomics.store(this.#cell, 0, level);
    try {
      this.#file.writeFeatureLevel(level);
    } catch (error) {
      this.#logger.warn('DND', `feature level ${level} was not saved: ${errorMessageOf(error)}`);
    }
  }
}
