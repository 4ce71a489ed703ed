/**
 * Recovers a store's folder at startup: reads the manifest and cleans up the files that it does not
 * list.
 */
import { checkSegmentsExist, readManifest, removeOrphans } from '../manifest/manifest-file.ts';
import { segmentName, type Manifest } from '../manifest/manifest.ts';
import { removedFiles } from '../retention/removed-files.ts';
import { restoreFolder, restoreExpiredFiles } from '../retention/restore-expired.ts';
import type { StoreOptions } from './options.ts';

/**
 * Returns the manifest of an existing folder. Throws CorruptionError if it is corrupt, or if a
 * segment is missing and `toleratesMissing` is not set.
 */
export function openManifest(options: StoreOptions): Manifest {
  const { fs, dir, logger } = options;
  // The previous process may have been killed between renaming the manifest and syncing the folder.
  fs.syncFolder(dir);
  const manifest = readManifest(fs, dir);
  const names = new Set(manifest.segments.map(({ partition, seq }) => segmentName(partition, seq)));
  if (options.toleratesMissing !== true) checkSegmentsExist(fs, dir, names);
  const partitions = new Set(manifest.segments.map(({ partition }) => partition));
  const trash = removedFiles(options, () => options.options.sizeShare !== undefined);
  const isRestoring = fs.exists(restoreFolder(dir));
  const dispose = (path: string): void => {
    const name = path.slice(dir.length + 1);
    if (isRestoring) fs.rename(path, `${restoreFolder(dir)}/${name}`);
    // The process was killed after a manifest dropped this partition, but before its files moved to
    // the trash.
    else if (!partitions.has(Number.parseInt(name, 10))) trash.put(path);
    else fs.unlink(path);
  };
  for (const name of removeOrphans(fs, dir, names, dispose)) {
    logger.info('TDB', `${dir}: ${name} was never finished or is superseded, removed`);
  }
  return restoreExpiredFiles(options, manifest);
}
