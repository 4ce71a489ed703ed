import { Trash, diskAccountOf } from '@tdnode/common';
import type { StoreOptions } from '../store/options.ts';

/** The folder for expired files, relative to the store's. */
const REMOVED = 'removed';
const KEEP_MS = 86_400_000;

/**
 * Creates the trash for the files of expired partitions. They stay in `removed/` for a day of
 * uptime, or less if the disk is short of space, so that an expiry caused by a wrong clock can be
 * undone (docs/operate/recovery.md). A database with a size limit keeps none, since they would exceed it.
 */
export function removedFiles(options: StoreOptions, hasSizeLimit: () => boolean): Trash {
  const { fs, clock, logger, dir } = options;
  return new Trash({
    fs,
    clock,
    logger,
    folder: `${dir}/${REMOVED}`,
    keepMs: KEEP_MS,
    // These rows are past `keep` and its grace period, so in a shortage they are given up first.
    isSpaceNeeded: () => hasSizeLimit() || diskAccountOf(fs, dir).shortfall() > 0,
  });
}
