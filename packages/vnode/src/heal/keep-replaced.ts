/**
 * A hole is a range of tables and times whose rows were lost with a corrupt segment. A snapshot
 * with holes may replace files and a WAL that still have rows in those holes. Such rows could not
 * be merged into the leader's copy, so the old files are kept in `replaced-<snapshot version>/`
 * until an operator removes them.
 */
import { copyFile, tryLink, type FileSystem } from '@tdnode/common';
import type { StagedFile } from '@tdnode/sync';
import { contains, decodeManifest, type Hole } from '@tdnode/tsdb';

const FOLDERS = ['meta', 'tsdb', 'wal'] as const;

/**
 * Whether the snapshot has a hole that is not within one of `own`, the holes of the files that it
 * replaces.
 */
export function hasOtherHoles(
  fs: FileSystem,
  snapshot: readonly StagedFile[],
  own: readonly Hole[],
): boolean {
  const path = snapshot.find(({ name }) => name === 'tsdb/manifest')?.path;
  if (path === undefined) return false;
  const { holes = [] } = decodeManifest(fs.readFile(path), path);
  return holes.some((hole) => !own.some((one) => contains(one, hole)));
}

/**
 * Durably copies the vnode's metadata, store and WAL before the snapshot of `version` replaces
 * them, and returns the copy's folder. Segments are hard-linked if the file system supports it.
 */
export function keepReplaced(fs: FileSystem, folder: string, version: number): string {
  const kept = `${folder}/replaced-${version}`;
  if (fs.exists(kept)) return kept;
  const unfinished = `${folder}/replaced.new`;
  fs.removeFolder(unfinished);
  for (const part of FOLDERS) {
    fs.makeFolder(`${unfinished}/${part}`);
    for (const name of fs.list(`${folder}/${part}`)) {
      const [from, to] = [`${folder}/${part}/${name}`, `${unfinished}/${part}/${name}`];
      if (name.includes('.seg')) linkOrCopy(fs, from, to);
      else if (name === 'manifest' || name.endsWith('.log')) copyFile(fs, from, to);
    }
    fs.syncFolder(`${unfinished}/${part}`);
  }
  fs.syncFolder(unfinished);
  fs.rename(unfinished, kept);
  fs.syncFolder(folder);
  return kept;
}

function linkOrCopy(fs: FileSystem, from: string, to: string): void {
  if (!tryLink(fs, from, to)) copyFile(fs, from, to);
}
