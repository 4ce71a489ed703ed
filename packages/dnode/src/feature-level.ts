/**
 * The cluster's feature level as this dnode knows it, which decides the segment format of its vnodes. It is saved, so that a
 * restarted dnode does not write the old format until the mnode responds. Losing the file costs no more than that.
 */
import { sentenceOf, type Logger } from '@tdnode/common';
import { SEGMENT_FORMAT_2_LEVEL } from '@tdnode/mnode';
import type { IdentityFiles } from './identity.ts';

type LevelFile = Pick<IdentityFiles, 'readFeatureLevel' | 'writeFeatureLevel'>;

/** The level only rises. */
export class FeatureLevel {
  readonly #file: LevelFile;
  readonly #logger: Logger;
  readonly #onSegmentFormat: (format: 1 | 2) => void;
  #level = 0;

  /** `onSegmentFormat` is called at once, and whenever the level rises. */
  constructor(file: LevelFile, logger: Logger, onSegmentFormat: (format: 1 | 2) => void) {
    this.#file = file;
    this.#logger = logger;
    this.#onSegmentFormat = onSegmentFormat;
    try {
      this.#level = file.readFeatureLevel();
    } catch (error) {
      logger.warn(
        'DND',
        `the feature level is unknown until the mnode responds: ${sentenceOf(error)}`,
      );
    }
    this.#announce();
  }

  /** 0: not known, or the cluster has none yet. */
  get level(): number {
    return this.#level;
  }

  /** Takes the level of a status response. */
  raise(level: number): void {
    if (level <= this.#level) return;
    this.#level = level;
    this.#announce();
    try {
      this.#file.writeFeatureLevel(level);
    } catch (error) {
      this.#logger.warn('DND', `feature level ${level} was not saved: ${sentenceOf(error)}`);
    }
  }

  #announce(): void {
    this.#onSegmentFormat(this.#level >= SEGMENT_FORMAT_2_LEVEL ? 2 : 1);
  }
}
