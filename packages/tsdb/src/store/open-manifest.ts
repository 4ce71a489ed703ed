/** What a store does with its folder before it reads anything: the manifest, and files that it does not name. */
import { checkNamed, readManifest, removeOrphans } from '../manifest/manifest-file.ts';
import { segmentName, type Manifest } from '../manifest/manifest.ts';
import { removedFiles } from '../retention/removed-files.ts';
import { returnFolder, takeReturned } from '../retention/returned-files.ts';
import type { StoreOptions } from './options.ts';

/** The manifest of an existing folder whose files are all there, unless the options tolerate less. Throws CorruptionError. */
export function openManifest(options: StoreOptions): Manifest {
  const { fs, dir, logger } = options;
  // The process before may have been killed between the manifest's new name and the sync of it.
  fs.syncFolder(dir);
  const manifest = readManifest(fs, dir);
  const names = new Set(manifest.segments.map(({ partition, seq }) => segmentName(partition, seq)));
  if (options.toleratesMissing !== true) checkNamed(fs, dir, names);
  const partitions = new Set(manifest.segments.map(({ partition }) => partition));
  const trash = removedFiles(options);
  const isReturning = fs.exists(returnFolder(dir));
  const dispose = (path: string): void => {
    const name = path.slice(dir.length + 1);
    if (isReturning) fs.rename(path, `${returnFolder(dir)}/${name}`);
    // A kill came between a commit that let a whole partition go and the move of its files.
    else if (!partitions.has(Number.parseInt(name, 10))) trash.put(path);
    else fs.unlink(path);
  };
  for (const name of removeOrphans(fs, dir, names, dispose)) {
    logger.info('TDB', `${dir}: ${name} was never finished or is superseded, removed`);
  }
  return takeReturned(options, manifest);
}
