/**
 * The manifest on disk: read at open, replaced by write, fsync, rename, fsync of the folder.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { decodeManifest, encodeManifest } from './format.ts';
import { EMPTY_MANIFEST, type Manifest } from './manifest.ts';

/** The name of the manifest in the folder of a store. */
export const MANIFEST = 'manifest';
const MANIFEST_TMP = 'manifest.tmp';

/** Reads a folder's manifest, or returns an empty one if there is none. Throws CorruptionError. */
export function readManifest(fs: FileSystem, dir: string): Manifest {
  const path = `${dir}/${MANIFEST}`;
  if (!fs.exists(path)) return EMPTY_MANIFEST;
  return decodeManifest(fs.readFile(path), path);
}

/**
 * Writes and syncs the next manifest under a temporary name. Its segments must already be durable.
 */
export function prepareManifest(fs: FileSystem, dir: string, manifest: Manifest): void {
  using handle = fs.open(`${dir}/${MANIFEST_TMP}`, 'create');
  handle.write(encodeManifest(manifest), 0);
  handle.sync();
}

/**
 * Renames the prepared manifest into place. Until the folder is synced, a crash may leave either
 * manifest, so the files of both must be kept.
 */
export function replaceManifest(fs: FileSystem, dir: string): void {
  fs.rename(`${dir}/${MANIFEST_TMP}`, `${dir}/${MANIFEST}`);
}

/** Throws CorruptionError if a file that the manifest lists is missing. */
export function checkSegmentsExist(fs: FileSystem, dir: string, listed: ReadonlySet<string>): void {
  const present = new Set(fs.list(dir));
  for (const name of listed) {
    if (!present.has(name))
      throw new CorruptionError(`${dir}/${name}`, 0, 'segment file is missing');
  }
}

/**
 * Removes files that the manifest does not list: partial or superseded segments, which are passed
 * to `dispose`, and a temporary manifest.
 */
export function removeOrphans(
  fs: FileSystem,
  dir: string,
  listed: ReadonlySet<string>,
  dispose: (path: string) => void,
): string[] {
  const orphans = fs.list(dir).filter((name) => {
    if (name === MANIFEST_TMP) return true;
    return name.endsWith('.seg') && !listed.has(name);
  });
  for (const name of orphans) {
    if (name === MANIFEST_TMP) fs.unlink(`${dir}/${name}`);
    else dispose(`${dir}/${name}`);
  }
  return orphans;
}
