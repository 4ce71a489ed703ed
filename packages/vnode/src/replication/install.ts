/**
 * Atomically replaces a vnode's metadata and store with files from another replica. The files are
 * collected in `restore.new`, and renaming that folder to `restore.switch` is the commit point. The
 * remaining steps are repeated after a crash.
 */
import { assert, type FileSystem } from '@tdnode/common';
import type { StagedFile } from '@tdnode/sync';

const GATHERED = 'restore.new';
const SWITCHING = 'restore.switch';

/** The subfolders that a snapshot can replace. */
const FOLDERS = ['meta', 'tsdb', 'undo'] as const;

/** Returns the folder in which files from another replica are staged until all have arrived. */
export function stagingFolder(folder: string): string {
  return `${folder}/restore`;
}

/** Replaces the `parts` of `folder` with the staged files. No file in them may be open. */
export function installFiles(
  fs: FileSystem,
  folder: string,
  files: readonly StagedFile[],
  parts: readonly (typeof FOLDERS)[number][] = FOLDERS,
): void {
  const gathered = `${folder}/${GATHERED}`;
  fs.removeFolder(gathered);
  for (const name of parts) fs.makeFolder(`${gathered}/${name}`);
  for (const { name, path } of files) {
    const isKnown = parts.some((known) => name.startsWith(`${known}/`));
    assert(isKnown && name.split('/').length === 2, `${name} must be a vnode file`);
    fs.rename(path, `${gathered}/${name}`);
  }
  for (const name of parts) fs.syncFolder(`${gathered}/${name}`);
  fs.syncFolder(gathered);
  fs.rename(gathered, `${folder}/${SWITCHING}`);
  fs.syncFolder(folder);
  finishInstall(fs, folder);
}

/**
 * Completes or discards an installation that a crash interrupted. Must be called before a vnode's
 * files are opened.
 */
export function finishInstall(fs: FileSystem, folder: string): void {
  if (fs.exists(`${folder}/${GATHERED}`)) fs.removeFolder(`${folder}/${GATHERED}`);
  const switching = `${folder}/${SWITCHING}`;
  if (!fs.exists(switching)) return;
  for (const name of FOLDERS) {
    if (!fs.exists(`${switching}/${name}`)) continue;
    fs.removeFolder(`${folder}/${name}`);
    fs.rename(`${switching}/${name}`, `${folder}/${name}`);
  }
  fs.syncFolder(folder);
  fs.removeFolder(switching);
  fs.syncFolder(folder);
}
