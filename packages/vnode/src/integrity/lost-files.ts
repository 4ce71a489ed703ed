/**
 * Detects missing files that would otherwise go unnoticed. A store without a manifest, or a WAL
 * without files, looks like that of a new vnode; only comparing the store with the WAL reveals the
 * loss.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { firstLogVersion } from '@tdnode/wal';

/**
 * Returns an error if the manifest is missing although the store has flushed: the WAL starts after
 * version 1, or the WAL is empty while segment files exist. Those segments would be mistaken for
 * leftovers of an unfinished flush.
 */
export function lostManifestError(fs: FileSystem, folder: string): CorruptionError | undefined {
  const dir = `${folder}/tsdb`;
  if (!fs.exists(dir) || fs.exists(`${dir}/manifest`)) return undefined;
  const first = fs.exists(`${folder}/wal`) ? firstLogVersion(fs, `${folder}/wal`) : undefined;
  const isLost =
    first === undefined ? fs.list(dir).some((name) => name.endsWith('.seg')) : first > 1;
  return isLost ? new CorruptionError(`${dir}/manifest`, 0, 'the manifest is missing') : undefined;
}

/**
 * Returns an error if the WAL is missing. Once the store has flushed, there is always a WAL file,
 * or in its place the `.cut` file in which recovery saved a torn tail.
 */
export function lostLogError(
  fs: FileSystem,
  folder: string,
  flushedVersion: number,
): CorruptionError | undefined {
  if (flushedVersion === 0) return undefined;
  const dir = `${folder}/wal`;
  const isLost =
    !fs.exists(dir) ||
    !fs.list(dir).some((name) => name.endsWith('.log') || name.endsWith('.log.cut'));
  return isLost
    ? new CorruptionError(dir, 0, `the WAL after version ${flushedVersion} is missing`)
    : undefined;
}
